import { isKafkaError, KafkaError } from '../common/kafka-error.ts';
import type { Admin } from './admin.ts';
import type { ConsumerGroupDescription, ShareGroupDescription } from './group-description.ts';

export type FoundGroup = ConsumerGroupDescription | (ShareGroupDescription & { readonly type: 'Share' });

const NO_SHARE_GROUP = ['GROUP_ID_NOT_FOUND', 'UNSUPPORTED', 'UNSUPPORTED_VERSION'];

/**
 * Describes groups of any type. A missing group is reported as `Dead` or GROUP_ID_NOT_FOUND, depending on the
 * broker.
 */
export async function findGroups(
  admin: Admin,
  groupIds: readonly string[],
  signal: AbortSignal,
): Promise<Map<string, FoundGroup | KafkaError>> {
  const found = new Map<string, FoundGroup | KafkaError>(
    await admin.describeConsumerGroups(groupIds, { signal }).settled(),
  );
  const others = [...found].filter(([, outcome]) => isMissing(outcome)).map(([groupId]) => groupId);
  for (const [groupId, outcome] of await admin.describeShareGroups(others, { signal }).settled()) {
    if (!(outcome instanceof KafkaError)) found.set(groupId, { type: 'Share', ...outcome });
    else if (!NO_SHARE_GROUP.includes(outcome.code)) found.set(groupId, outcome);
  }
  return found;
}

export function isMissing(outcome: FoundGroup | KafkaError): boolean {
  return outcome instanceof KafkaError
    ? isKafkaError(outcome, 'GROUP_ID_NOT_FOUND')
    : outcome.state === 'Dead';
}
