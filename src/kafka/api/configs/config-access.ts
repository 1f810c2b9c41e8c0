import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { may, mayOnCluster, type Requester } from '../../authorizer/access.ts';
import type { Resource } from './config-admin.ts';
import { ResourceType } from './config-rules.ts';

const OF_CLUSTER: readonly number[] = [
  ResourceType.broker,
  ResourceType.brokerLogger,
  ResourceType.clientMetrics,
];

/**
 * Returns the authorization error for a config operation, if any. Called before validation:
 * `ConfigAdminManager.preprocess` (3.9) validates broker settings for any client, opening the files that they
 * name.
 */
export function configDenial(
  requester: Requester,
  operation: 'DESCRIBE_CONFIGS' | 'ALTER_CONFIGS',
  { resourceType, resourceName }: Resource,
): ErrorCode | undefined {
  if (resourceType === ResourceType.topic)
    return may(requester, operation, 'TOPIC', resourceName)
      ? undefined
      : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  if (resourceType === ResourceType.group)
    return may(requester, operation, 'GROUP', resourceName)
      ? undefined
      : ErrorCode.GROUP_AUTHORIZATION_FAILED;
  // Other resource types are rejected later, for all clients.
  if (!OF_CLUSTER.includes(resourceType) || mayOnCluster(requester, operation)) return undefined;
  return ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
}
