import { CLUSTER_NAME, OPERATIONS, OPERATIONS_ON, type ResourceType } from '../../../wire/kafka/acl.ts';
import { may, mayOnCluster, type Requester } from '../../authorizer/access.ts';

/** The value returned when the client did not request authorized operations. */
export const operationsNotRequested = -0x8000_0000;

/** Returns the operations allowed on a resource, as a bit set indexed by operation code (KIP-430). */
export function authorizedOperations(
  requester: Requester,
  type: ResourceType,
  name: string,
  operations = OPERATIONS_ON[type],
): number {
  let bits = 0;
  for (const operation of operations) {
    if (may(requester, operation, type, name, 'none')) bits |= 1 << OPERATIONS.indexOf(operation);
  }
  return bits;
}

/** A client that may not describe the cluster gets an empty set. */
export function clusterOperations(requester: Requester, isRequested: boolean): number {
  if (!isRequested) return operationsNotRequested;
  return mayOnCluster(requester, 'DESCRIBE') ? authorizedOperations(requester, 'CLUSTER', CLUSTER_NAME) : 0;
}
