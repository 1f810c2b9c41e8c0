/** What the lab's page computes from a picture. */
import type { SampleProducer } from './lab.ts';
import type { LabGroup, LabKeeper, LabPartition, LabPicture, LabWait, LabZnode } from './lab-picture.ts';
import type { Candidate } from './lessons.ts';

/** The part of a picture that concerns one topic. */
export function withOnly(picture: LabPicture, topic: string): LabPicture {
  const isShown = (each: { topic: string }): boolean => each.topic === topic;
  const consumers = picture.consumers.filter(isShown);
  const groups = picture.groups.map((group) => ({
    ...group,
    // A member that reads only other topics would appear to be idle.
    members: group.members.filter((name) => {
      const owned = group.offsets.filter(({ owner }) => owner === name);
      return owned.length === 0 || owned.some(isShown);
    }),
    offsets: group.offsets.filter(isShown),
  }));
  return {
    ...picture,
    subject: { topics: [topic] },
    producers: picture.producers.filter(isShown),
    partitions: picture.partitions.filter(isShown),
    consumers,
    groups: groups.filter(
      ({ id, offsets }) => offsets.length > 0 || consumers.some(({ group }) => group === id),
    ),
  };
}

/**
 * The sum of the known lags, or undefined if none is known. Without a committed offset, a lag is known only for the
 * lab's own consumers, which read from the start. Others, such as the console consumer, may never commit.
 */
export function lagOf({ id, offsets }: LabGroup, { partitions, consumers }: LabPicture): number | undefined {
  const isOwn = consumers.some(({ group }) => group === id);
  const known = offsets.filter(({ committed }) => isOwn || committed !== null);
  if (known.length === 0) return undefined;
  return known.reduce((sum, { topic, partition, committed }) => {
    const found = partitions.find((each) => each.topic === topic && each.partition === partition);
    const start = committed ?? found?.replicas[0]?.log?.startOffset ?? 0;
    return sum + Math.max(0, (found?.highWatermark ?? 0) - start);
  }, 0);
}

/** Why a producer's records are not acknowledged. With `acks=1`, it needs only a leader that responds. */
export function waitsOfProducer(
  { topic, acks }: Pick<SampleProducer, 'topic' | 'acks'>,
  { partitions, brokers }: LabPicture,
): LabWait[] {
  const isPausedOldLeader = (wait: LabWait): boolean =>
    wait.cause === 'oldLeader' && brokers.some(({ id, isPaused }) => id === wait.broker && isPaused);
  return partitions
    .filter((each) => each.topic === topic)
    .flatMap(({ waits }) => {
      if (acks === 'all') return waits;
      const lacksLeader = waits.some(({ cause }) => cause === 'noLeader' || cause === 'leaderSession');
      return [...(lacksLeader ? withoutOldLeaders(waits) : []), ...waits.filter(isPausedOldLeader)];
    });
}

/** The waits of a partition that apply to all of its clients. */
export function withoutOldLeaders(waits: readonly LabWait[]): LabWait[] {
  return waits.filter(({ cause }) => cause !== 'oldLeader');
}

/** Replaces the waits that a partition already shows by the name of the first such partition. */
export function referToPartitions(
  waits: readonly LabWait[],
  partitions: readonly Pick<LabPartition, 'topic' | 'partition' | 'waits'>[],
): { remaining: LabWait[]; partitionNames: string[] } {
  const keyOf = (wait: LabWait): string => JSON.stringify(wait);
  const all = new Map(waits.map((wait) => [keyOf(wait), wait]));
  const remaining = new Map(all);
  const partitionNames: string[] = [];
  for (const each of partitions) {
    const shown = withoutOldLeaders(each.waits).map(keyOf);
    if (!shown.every((key) => all.has(key)) || !shown.some((key) => remaining.has(key))) continue;
    partitionNames.push(`${each.topic}-${each.partition}`);
    for (const key of shown) remaining.delete(key);
  }
  return { remaining: [...remaining.values()], partitionNames };
}

/** The room that a text takes, in letters. A Chinese character takes the room of two. */
export function widthOf(text: string): number {
  return [...text].reduce((width, char) => width + (char > '\u2e7f' ? 2 : 1), 0);
}

/**
 * Shortens a text for a record's box. A short number at its end is kept, so that `user1` and `user2` differ.
 * Any other shortened text ends in an ellipsis.
 */
export function fitted(text: string, letters: number): string {
  if (widthOf(text) <= letters) return text;
  const [, name = text, end = '…'] = /^(\D+)(\d{1,3})$/.exec(text) ?? [];
  let width = end.length;
  const start = [...name].filter((char) => {
    width += widthOf(char);
    return width <= letters;
  });
  return start.join('') + end;
}

/** A zxid as its epoch and its counter: `0x100000008` is `1:8`. */
export function shortZxid(zxid: string): string {
  const value = BigInt(zxid);
  return `${value >> 32n}:${BigInt.asUintN(32, value)}`;
}

export function voteText({ epoch, zxid, id }: Candidate): string {
  return `(${epoch}, ${shortZxid(zxid)}, ${id})`;
}

export function quorumOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/** Until a new leader serves, another server may still believe that it leads. That one has fewer votes. */
export function leaderOf(keepers: readonly LabKeeper[]): LabKeeper | undefined {
  const votesFor = ({ id }: LabKeeper): number => keepers.filter(({ peer }) => peer?.vote?.id === id).length;
  return keepers
    .filter(({ peer, isReplaced }) => peer?.state === 'LEADING' && !isReplaced)
    .sort((a, b) => votesFor(b) - votesFor(a))[0];
}

export interface ZnodeBranch {
  readonly znode: LabZnode;
  /** The path below the nearest listed ancestor. */
  readonly name: string;
  readonly children: ZnodeBranch[];
}

export function znodeTree(znodes: readonly LabZnode[]): ZnodeBranch[] {
  const roots: ZnodeBranch[] = [];
  const all: ZnodeBranch[] = [];
  for (const znode of znodes) {
    const parent = all.findLast((each) => znode.path.startsWith(`${each.znode.path}/`));
    const name = parent === undefined ? znode.path : znode.path.slice(parent.znode.path.length + 1);
    const branch = { znode, name, children: [] };
    (parent?.children ?? roots).push(branch);
    all.push(branch);
  }
  return roots;
}
