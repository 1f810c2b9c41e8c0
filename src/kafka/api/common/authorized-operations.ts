import { CLUSTER_NAME, OPERATIONS, OPERATIONS_ON, type ResourceType } from '../../../wire/kafka/acl.ts';
import { may, mayOnCluster, type Requester } from '../../authorizer/access.ts';

/** The client did not ask. */
export const operationsNotRequested = -0x8000_0000;

/** What a client may do to a resource, as bits by operation code (KIP-430). */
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

/** Who may not describe the cluster is told of none. */
export function clusterOperations(requester: Requester, isRequested: boolean): number {
  if (!isRequested) return operationsNotRequested;
  return mayOnCluster(requester, 'DESCRIBE') ? authorizedOperations(requester, 'CLUSTER', CLUSTER_NAME) : 0;
}
