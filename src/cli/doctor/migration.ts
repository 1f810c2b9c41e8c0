import type { Admin } from '../../clients/kafka/admin/admin.ts';
import { partitionKey } from '../../clients/kafka/admin/item-results.ts';
import { isKafkaError, KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import {
  DEAD_LETTER_TOPIC,
  describeAcl,
  hasHostRange,
  isConvertible,
  NEWER,
  REPLACE_HOST_RANGE,
  STOP_DEAD_LETTERS,
  supportsHostRanges,
} from '../../migration/kraft/features.ts';
import { ZERO_UUID } from '../../wire/kafka/schema/index.ts';
import { type Finding, shortList } from './finding.ts';

const UNCLEAN = 'unclean.leader.election.enable';
const TIERED = 'remote.storage.enable';

/** `migrate` refuses a cluster with an obstacle, unless `onlyWarns` is set. */
type Obstacle = readonly [what: string, names: readonly string[], remedy: string, onlyWarns?: boolean];

/**
 * Reports what a running cluster shows of its readiness for `streamkeeper migrate`. An obstacle is not a fault
 * of the cluster, so it never fails the command.
 */
export async function checkMigration(admin: Admin, brokerIds: readonly number[]): Promise<Finding[]> {
  try {
    const { finalized } = await admin.describeFeatures();
    const metadataVersion = finalized.get('metadata.version')?.max;
    const tooNew = [...finalized].flatMap(([name, { max }]) =>
      isConvertible(name, max) ? [] : `${name}=${max}`,
    );
    const features: Obstacle = ['unsupported feature levels', tooNew, NEWER];
    const command = `migrate ${metadataVersion === undefined ? 'to-kraft' : 'from-kraft'}`;
    const findings = [features, ...(await obstacles(admin, brokerIds, metadataVersion))]
      .filter(([, names]) => names.length > 0)
      .map(([what, names, remedy, onlyWarns]): Finding => {
        const outcome = onlyWarns ? `${command} will warn` : `not ready for ${command}`;
        const message = `${outcome}: ${what}: ${shortList(names.toSorted())}`;
        return { check: 'migration', verdict: 'warning', message, remedy };
      });
    if (findings.length > 0) return findings;
    const message = `ready for a dry run of ${command}, which also checks the files and settings`;
    return [{ check: 'migration', verdict: 'ok', message }];
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    return [
      { check: 'migration', verdict: 'unknown', message: `readiness was not checked: ${error.message}` },
    ];
  }
}

async function obstacles(
  admin: Admin,
  brokerIds: readonly number[],
  metadataVersion: number | undefined,
): Promise<Obstacle[]> {
  const topics = [...(await admin.listTopics({ includeInternal: true })).values()];
  const partitions = topics.flatMap(({ name, partitions }) =>
    partitions.map((one) => ({ topic: name, ...one })),
  );
  const reassigned = await admin.listPartitionReassignments();
  const directories = [...(await admin.describeLogDirs(brokerIds)).values()].flat();
  const configs = await admin.describeConfigs(
    topics.map(({ name }) => ({ type: 'TOPIC', name, keys: [UNCLEAN, TIERED] })),
  );
  const topicsWith = (key: string): string[] =>
    [...configs.values()]
      .filter(({ entries }) => entries.some(({ name, value }) => name === key && value === 'true'))
      .map(({ name }) => name);
  const replicated = new Set(
    partitions.filter(({ replicas }) => replicas.length > 1).map(({ topic }) => topic),
  );
  const groups = metadataVersion === undefined ? [] : await admin.listGroups();
  // Listing a group needs fewer permissions than reading its config.
  const shareGroups = groups.filter(({ type }) => type === 'Share').map(({ groupId }) => groupId);
  const outcomes = await admin
    .describeConfigs(shareGroups.map((name) => ({ type: 'GROUP', name, keys: [DEAD_LETTER_TOPIC] })))
    .settled();
  const shareConfigs = [...outcomes.values()].flatMap((each) => (each instanceof KafkaError ? [] : each));
  const readable = new Set(shareConfigs.map(({ name }) => name));
  const acls = await admin.describeAcls().catch((error: unknown) => {
    if (isKafkaError(error, 'SECURITY_DISABLED')) return [];
    throw error;
  });
  return [
    [
      'reassignments in progress',
      [...reassigned.keys()],
      'wait until kafka-reassign-partitions --list shows none, or cancel them with --cancel',
    ],
    [
      'replicas moving between log directories',
      directories.flatMap(({ replicas }) => replicas.filter(({ isFuture }) => isFuture).map(partitionKey)),
      'wait until kafka-log-dirs --describe shows no future replica',
    ],
    [
      'partitions with a replica that is offline or out of sync',
      partitions
        .filter(
          (one) =>
            !reassigned.has(partitionKey(one)) && (one.leader < 0 || one.isr.length < one.replicas.length),
        )
        .map(partitionKey),
      'start all brokers, and let their replicas catch up',
    ],
    [
      'topics without an id',
      topics.filter(({ topicId }) => topicId === ZERO_UUID).map(({ name }) => name),
      'restart the brokers with inter.broker.protocol.version 2.8 or later',
    ],
    [
      'replicated topics with unclean leader election',
      topicsWith(UNCLEAN).filter((name) => replicated.has(name)),
      `set ${UNCLEAN}=false until all brokers run after the migration`,
    ],
    [
      'topics with tiered storage',
      topicsWith(TIERED),
      `copy their records to topics without ${TIERED}, and delete them`,
    ],
    [
      'streams groups',
      groups.filter(({ type }) => type === 'Streams').map(({ groupId }) => groupId),
      'move these applications to group.protocol=classic, and delete the groups, which also deletes their committed offsets',
    ],
    [
      'share groups with a dead-letter topic',
      shareConfigs
        .filter(({ entries }) =>
          entries.some(({ name, value }) => name === DEAD_LETTER_TOPIC && value?.trim()),
        )
        .map(({ name }) => name),
      STOP_DEAD_LETTERS,
    ],
    [
      'share groups whose config could not be checked for a dead-letter topic',
      shareGroups.filter((name) => !readable.has(name)),
      'run this command as a user with DescribeConfigs on them',
    ],
    [
      'ACLs whose host is a CIDR range',
      acls.filter(hasHostRange).map(describeAcl),
      REPLACE_HOST_RANGE,
      !supportsHostRanges(metadataVersion),
    ],
  ];
}
