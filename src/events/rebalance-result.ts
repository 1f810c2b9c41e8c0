import { getOrPut } from '../base/collections.ts';
import type { GroupMemberState, MovedPartition, RebalanceResult } from './event.ts';

/** Limits of one event. */
const MAX_MEMBERS = 200;
const MAX_ASSIGNED_PARTITIONS = 1000;
const MAX_MOVES = 500;
const MAX_TEXT_LENGTH = 255;
/** A member id ends with a UUID. */
const KEPT_SUFFIX_LENGTH = 40;

/** A partition's members before and after. In a share group it can have several. */
type Owners = Record<'before' | 'after', Set<string>>;

/** Shortens a text that a client chose. The result is a copy, because a slice keeps the whole text in memory. */
export function boundedText(text: string): string {
  if (text.length <= MAX_TEXT_LENGTH) return text;
  const start = text.slice(0, MAX_TEXT_LENGTH - KEPT_SUFFIX_LENGTH - '...'.length);
  return [...start, '...', ...text.slice(-KEPT_SUFFIX_LENGTH)].join('');
}

/** Compares a group's assignments before and after a rebalance. Counts what exceeds the limits of an event. */
export function rebalanceResult(
  before: readonly GroupMemberState[],
  after: readonly GroupMemberState[],
): RebalanceResult {
  const members = listedMembers(after);
  const moved: MovedPartition[] = [];
  let omittedMoves = 0;
  for (const move of movesBetween(before, after)) {
    if (moved.length < MAX_MOVES) moved.push(move);
    else omittedMoves += 1;
  }
  const omittedMembers = after.length - members.length;
  return {
    members,
    moved,
    ...(omittedMembers > 0 && { omittedMembers }),
    ...(omittedMoves > 0 && { omittedMoves }),
  };
}

/** A member is listed with its whole assignment or not at all. */
function listedMembers(all: readonly GroupMemberState[]): GroupMemberState[] {
  const members: GroupMemberState[] = [];
  let capacity = MAX_ASSIGNED_PARTITIONS;
  for (const { memberId, clientId, assignment: given } of all) {
    if (members.length === MAX_MEMBERS) break;
    const assignment = given.filter(({ partitions }) => partitions.length > 0);
    const size = assignment.reduce((sum, { partitions }) => sum + partitions.length, 0);
    if (size > capacity) continue;
    capacity -= size;
    members.push({ memberId: boundedText(memberId), clientId: boundedText(clientId), assignment });
  }
  return members;
}

function* movesBetween(
  before: readonly GroupMemberState[],
  after: readonly GroupMemberState[],
): Generator<MovedPartition, void> {
  const topics = new Map<string, Map<number, Owners>>();
  addOwners(topics, 'before', before);
  addOwners(topics, 'after', after);
  for (const [topic, partitions] of [...topics].sort(([a], [b]) => (a < b ? -1 : 1))) {
    for (const [partition, owners] of [...partitions].sort(([a], [b]) => a - b)) {
      const from = [...owners.before].filter((memberId) => !owners.after.has(memberId));
      const to = [...owners.after].filter((memberId) => !owners.before.has(memberId));
      for (let i = 0; i < Math.max(from.length, to.length); i++)
        yield { topic, partition, from: from[i] ?? null, to: to[i] ?? null };
    }
  }
}

function addOwners(
  topics: Map<string, Map<number, Owners>>,
  side: keyof Owners,
  members: readonly GroupMemberState[],
): void {
  const noOwners = (): Owners => ({ before: new Set(), after: new Set() });
  for (const member of members) {
    const memberId = boundedText(member.memberId);
    for (const { topic, partitions } of member.assignment) {
      const owners = getOrPut(topics, topic, () => new Map<number, Owners>());
      for (const partition of partitions) getOrPut(owners, partition, noOwners)[side].add(memberId);
    }
  }
}
