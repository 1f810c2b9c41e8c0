import { hashOrder, partitionHash, stringHashOrder } from '../../base/java-hash.ts';
import { partitionKey } from '../../clients/kafka/admin/item-results.ts';
import type { TopicPartition } from '../../clients/kafka/cluster/cluster-metadata.ts';
import { isKafkaError, KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import { illegalArgument, JavaError } from '../java/java-error.ts';
import { asJavaError } from '../java/kafka-failure.ts';
import type { OptionSpecs } from '../jopt/option-spec.ts';
import type { ShareGroupsOptions } from '../options/kafka-share-groups.ts';
import { ToolExit } from '../tool/tool.ts';
import { describeShareGroups } from './describe-share-groups.ts';
import { cell, choicesOf, inRuntime, printError, printFailure } from './group-command.ts';
import type { NewOffset } from './reset-plan.ts';
import { dateTimeMs, namedPartitions, offsetsAt, offsetsSince } from './reset-targets.ts';
import {
  listShareGroups,
  printRows,
  type ShareGroupCommand,
  startOffsets,
  widest,
} from './share-group-command.ts';
import { bootstrapFrom, withAdmin } from './with-admin.ts';

const ERRORS = 'org.apache.kafka.common.errors';

/** Runs `kafka-share-groups` with validated options (`ShareGroupCommand`, 4.3). */
export async function runShareGroups(specs: OptionSpecs, options: ShareGroupsOptions): Promise<void> {
  try {
    const from = bootstrapFrom(options);
    const timeoutMs = options.number('timeout') ?? 30_000;
    await withAdmin(from, async (admin) => {
      const command = { options, admin, timeoutMs };
      if (options.has('list')) await listGroups(command);
      else if (options.has('describe')) await describeShareGroups(command);
      else if (options.has('delete')) await deleteGroups(command);
      else if (options.has('reset-offsets')) await resetOffsets(command);
      else await deleteOffsets(command);
    });
  } catch (error) {
    printFailure('share', specs, error);
  }
}

async function listGroups(command: ShareGroupCommand): Promise<void> {
  const { options } = command;
  const groups = await listShareGroups(
    command,
    choicesOf('state', options.text('state'), ['Empty', 'Stable', 'Dead']),
  );
  if (!options.has('state')) {
    for (const { groupId } of groups) console.log(groupId);
    return;
  }
  const width = widest(groups.map(({ groupId }) => groupId));
  console.log(`${cell('GROUP', width)} STATE`);
  for (const { groupId, state = 'Unknown' } of groups) console.log(`${cell(groupId, width)} ${state}`);
}

async function deleteGroups(command: ShareGroupCommand): Promise<void> {
  const { options, admin, timeoutMs } = command;
  const states = new Map((await listShareGroups(command)).map(({ groupId, state }) => [groupId, state]));
  const groupIds = options.has('all-groups') ? [...states.keys()] : [...new Set(options.all('group'))];
  const failed = new Map<string, JavaError>();
  for (const id of groupIds) {
    if (!states.has(id)) failed.set(id, illegalArgument(`Group '${id}' is not a share group.`));
    else if (states.get(id) !== 'Empty') {
      failed.set(id, new JavaError(`${ERRORS}.GroupNotEmptyException`, `Share group '${id}' is not EMPTY.`));
    }
  }
  const empty = groupIds.filter((id) => !failed.has(id));
  for (const [id, outcome] of await admin.deleteGroups(empty, { timeoutMs }).settled()) {
    if (outcome instanceof KafkaError) failed.set(id, asJavaError(outcome));
  }
  const deleted = stringHashOrder(empty.filter((id) => !failed.has(id))).map((id) => `'${id}'`);
  if (failed.size === 0) {
    console.log(`Deletion of requested share groups (${deleted.join(', ')}) was successful.`);
    return;
  }
  printError('Deletion of some share groups failed:');
  for (const id of stringHashOrder([...failed.keys()], failed.size)) {
    console.log(`* Group '${id}' could not be deleted due to: ${failed.get(id)?.toJavaString()}`);
  }
  if (deleted.length > 0)
    console.log(`\nThese share groups were deleted successfully: ${deleted.join(', ')}`);
}

const OF_THE_GROUP = [
  'INVALID_GROUP_ID',
  'GROUP_ID_NOT_FOUND',
  'GROUP_AUTHORIZATION_FAILED',
  'NON_EMPTY_GROUP',
];
const OF_A_TOPIC = ['TOPIC_AUTHORIZATION_FAILED', 'UNKNOWN_TOPIC_OR_PARTITION'];

async function deleteOffsets({ options, admin, timeoutMs }: ShareGroupCommand): Promise<void> {
  const topics = [...new Set(options.all('topic'))].sort();
  const outcomes = await admin
    .deleteShareGroupOffsets(options.required('group'), topics, { timeoutMs })
    .settled();
  const first = [...outcomes.values()].find((outcome) => outcome instanceof KafkaError);
  if (first !== undefined && !OF_A_TOPIC.includes(first.code)) {
    const error = asJavaError(first);
    printError(
      OF_THE_GROUP.includes(first.code)
        ? error.message
        : `The offsets were not deleted: ${error.toJavaString()}`,
    );
  }
  const rows = topics.map((topic) => {
    const outcome = outcomes.get(topic);
    return [topic, outcome === undefined ? 'Successful' : `Error: ${asJavaError(outcome).message}`];
  });
  printRows([widest(topics)], [['TOPIC', 'STATUS'], ...rows]);
}

/** Resetting the offsets of a missing group creates it. */
async function resetOffsets(command: ShareGroupCommand): Promise<void> {
  const { options, admin, timeoutMs } = command;
  const groupId = options.required('group');
  const group = (await admin.describeShareGroups([groupId], { timeoutMs }).settled()).get(groupId);
  if (group instanceof KafkaError) {
    if (!isKafkaError(group, 'GROUP_ID_NOT_FOUND'))
      throw new ToolExit(1, { stderr: `${asJavaError(group).message}\n` });
  } else if (group?.state !== 'Empty' && group?.state !== 'Dead') {
    throw new ToolExit(1, { stderr: `Share group '${groupId}' is not empty.\n` });
  }
  const partitions = options.has('topic')
    ? await namedPartitions(command, options.all('topic'))
    : await startOffsets(command, groupId);
  await checkPartitions(command, partitions);
  const offsets = hashOrder(await newOffsets(command, partitions), partitionHash);
  if (options.has('execute')) {
    const starts = offsets.map(({ topic, partition, offset }) => ({ topic, partition, startOffset: offset }));
    await admin.alterShareGroupOffsets(groupId, starts, { timeoutMs });
  }
  printRows(
    [widest([groupId]), widest(offsets.map(({ topic }) => topic)), 10],
    [
      ['GROUP', 'TOPIC', 'PARTITION', 'NEW-OFFSET'],
      ...offsets.map(({ topic, partition, offset }) => [groupId, topic, partition, offset]),
    ],
  );
}

/** Rejects missing and leaderless partitions, whose offset lookups would otherwise wait until the timeout. */
async function checkPartitions(
  { admin, timeoutMs }: ShareGroupCommand,
  partitions: readonly TopicPartition[],
): Promise<void> {
  const topics = await inRuntime(
    admin.describeTopics([...new Set(partitions.map(({ topic }) => topic))], { timeoutMs }),
  );
  const found = ({ topic, partition }: TopicPartition) =>
    topics.get(topic)?.partitions.find((one) => one.partition === partition);
  const refuse = (exception: string, faulty: readonly TopicPartition[], fault: string) => {
    if (faulty.length === 0) return;
    throw new JavaError(
      `${ERRORS}.${exception}`,
      `The partitions "${faulty.map(partitionKey).join(',')}" ${fault}`,
    );
  };
  const missing = partitions.filter((one) => found(one) === undefined);
  refuse('UnknownTopicOrPartitionException', missing, 'do not exist');
  const leaderless = partitions.filter((one) => (found(one)?.leader ?? -1) < 0);
  refuse('LeaderNotAvailableException', leaderless, 'have no leader');
}

function newOffsets(
  command: ShareGroupCommand,
  partitions: readonly TopicPartition[],
): Promise<readonly NewOffset[]> {
  const { options } = command;
  if (options.has('to-datetime'))
    return offsetsSince(command, partitions, dateTimeMs(options.required('to-datetime')));
  return offsetsAt(command, partitions, options.has('to-earliest') ? 'earliest' : 'latest');
}
