import type { ShareGroupDescription } from '../../clients/kafka/admin/group-description.ts';
import type { ShareGroupOffset } from '../../clients/kafka/admin/share-group-offsets.ts';
import type { TopicPartition } from '../../clients/kafka/cluster/cluster-metadata.ts';
import { inFuture, printError } from './group-command.ts';
import {
  listShareGroups,
  printRows,
  type ShareGroupCommand,
  startOffsets,
  widest,
} from './share-group-command.ts';

const byText = (a: string, b: string): number => Number(a > b) - Number(a < b);

/** Prints the offsets, `--members` or `--state` of share groups. */
export async function describeShareGroups(command: ShareGroupCommand): Promise<void> {
  const { options, admin, timeoutMs } = command;
  const groupIds = options.has('all-groups')
    ? (await listShareGroups(command)).map(({ groupId }) => groupId)
    : [...new Set(options.all('group'))];
  const described = await inFuture(admin.describeShareGroups(groupIds, { timeoutMs }));
  const groups = [...described.values()].sort((a, b) => byText(a.groupId, b.groupId));
  // The `--verbose` columns come before the last ones.
  const verbose = <T>(...cells: T[]): T[] => (options.has('verbose') ? cells : []);
  for (const group of groups) {
    if (options.has('members')) printMembers(group, verbose);
    else if (options.has('state')) printState(group, verbose);
    else printOffsets(group.groupId, await startOffsets(command, group.groupId), verbose);
  }
}

/** Returns the cells with `--verbose`, and none otherwise. */
type Verbose = <T>(...cells: T[]) => T[];

function reportIfInactive({ groupId, state }: ShareGroupDescription): void {
  if (state === 'Dead') printError(`Share group '${groupId}' does not exist.`);
  else if (state === 'Empty') console.error(`\nShare group '${groupId}' has no active members.`);
}

function printOffsets(groupId: string, offsets: ShareGroupOffset[], verbose: Verbose): void {
  if (offsets.length === 0) {
    console.log(`\nShare group '${groupId}' has no offset information.`);
    return;
  }
  offsets.sort((a, b) => byText(a.topic, b.topic) || a.partition - b.partition);
  printRows(
    [widest([groupId]), widest(offsets.map(({ topic }) => topic)), 10, ...verbose(13), 13],
    [
      ['GROUP', 'TOPIC', 'PARTITION', ...verbose('LEADER-EPOCH'), 'START-OFFSET', 'LAG'],
      ...offsets.map(({ topic, partition, leaderEpoch, startOffset, lag = -1 }) => {
        const numbers = [...verbose(leaderEpoch), startOffset, lag];
        return [groupId, topic, partition, ...numbers.map((one) => (startOffset < 0 || one < 0 ? '-' : one))];
      }),
    ],
  );
}

function printState(group: ShareGroupDescription, verbose: Verbose): void {
  reportIfInactive(group);
  const { groupId, state, groupEpoch, assignmentEpoch, members } = group;
  const { host = '', port = -1, id = -1 } = group.coordinator ?? {};
  const coordinator = `${host}:${port}  (${id})`;
  printRows(
    [widest([groupId]), Math.max(25, coordinator.length), 15, ...verbose(12, 17)],
    [
      ['GROUP', 'COORDINATOR (ID)', 'STATE', ...verbose('GROUP-EPOCH', 'ASSIGNMENT-EPOCH'), '#MEMBERS'],
      [groupId, coordinator, state, ...verbose(groupEpoch, assignmentEpoch), members.length],
    ],
  );
}

function printMembers(group: ShareGroupDescription, verbose: Verbose): void {
  reportIfInactive(group);
  if (group.members.length === 0) return;
  const members = group.members.toSorted((a, b) => byText(a.memberId, b.memberId));
  const names = (['memberId', 'clientHost', 'clientId'] as const).map((key) =>
    members.map((one) => one[key]),
  );
  printRows(
    [widest([group.groupId]), ...names.map(widest), 12, ...verbose(13)],
    [
      ['GROUP', 'CONSUMER-ID', 'HOST', 'CLIENT-ID', '#PARTITIONS', ...verbose('MEMBER-EPOCH'), 'ASSIGNMENT'],
      ...members.map(({ memberId, clientHost, clientId, memberEpoch, assignment }) => [
        ...[group.groupId, memberId, clientHost, clientId],
        ...[assignment.length, ...verbose(memberEpoch), assignmentText(assignment)],
      ]),
    ],
  );
}

/** `jobs:0,1;mails:2`. */
function assignmentText(assignment: readonly TopicPartition[]): string {
  const lists = [...new Set(assignment.map(({ topic }) => topic))].map((name) => {
    const numbers = assignment.filter(({ topic }) => topic === name).map(({ partition }) => partition);
    return `${name}:${numbers.sort((a, b) => a - b).join(',')}`;
  });
  return lists.sort().join(';');
}
