import { addPartition, eachPartition, hasPartition, type Partitions } from '../../state/partitions.ts';
import { type Assignable, type Assignor, wantSame } from './assignor.ts';

interface MemberSlot {
  readonly topics: ReadonlySet<string>;
  readonly previous: Partitions;
  readonly target: Map<string, Set<number>>;
}

interface PartitionSlot {
  readonly topicId: string;
  readonly partition: number;
  readers: number;
}

/**
 * The share group assignor: every partition gets a member, and every member a partition. With more members
 * than partitions, each partition is shared by the same number of members. Keeps previous assignments where
 * possible.
 */
export const simpleAssignor: Assignor = (members, assignable) => {
  const seats = members.map(({ topics, previous }) => ({ topics, previous, target: new Map() }));
  if (wantSame(members)) spread(seats, assignable);
  else {
    for (const [topicId, partitions] of assignable) {
      const readers = seats.filter(({ topics }) => topics.has(topicId));
      spread(readers, new Map([[topicId, partitions]]));
    }
  }
  return seats.map(({ target }) => target);
};

function spread(seats: readonly MemberSlot[], assignable: Assignable): void {
  const byTopic = new Map<string, Map<number, PartitionSlot>>();
  for (const [topicId, partitions] of assignable) {
    byTopic.set(
      topicId,
      new Map(partitions.map((partition) => [partition, { topicId, partition, readers: 0 }])),
    );
  }
  const places = [...byTopic.values()].flatMap((each) => [...each.values()]);
  if (places.length === 0 || seats.length === 0) return;
  const readersEach = Math.ceil(seats.length / places.length);
  const slots = readersEach * places.length;
  const minQuota = Math.floor(slots / seats.length);
  let spare = slots % seats.length;
  const counts = new Map(seats.map((seat) => [seat, 0]));
  const isBelowQuota = (seat: MemberSlot, quota: number) => (counts.get(seat) ?? 0) < quota;
  const give = (seat: MemberSlot, place: PartitionSlot): void => {
    if (!isBelowQuota(seat, minQuota)) spare--;
    counts.set(seat, (counts.get(seat) ?? 0) + 1);
    place.readers++;
    addPartition(seat.target, place.topicId, place.partition);
  };
  for (const seat of seats) {
    for (const [topicId, partition] of eachPartition(seat.previous)) {
      const place = byTopic.get(topicId)?.get(partition);
      const quota = spare > 0 ? minQuota + 1 : minQuota;
      if (place !== undefined && place.readers < readersEach && isBelowQuota(seat, quota)) give(seat, place);
    }
  }
  // Open slots, taken from the end, so that unassigned partitions are handed out first.
  const open: PartitionSlot[] = [];
  for (let readers = readersEach - 1; readers >= 0; readers--) {
    for (const place of places.toReversed()) if (place.readers <= readers) open.push(place);
  }
  for (const quota of [minQuota, minQuota + 1]) {
    for (const seat of seats) {
      while (isBelowQuota(seat, quota)) {
        const at = open.findLastIndex(
          ({ topicId, partition }) => !hasPartition(seat.target, topicId, partition),
        );
        if (at < 0) break;
        for (const place of open.splice(at, 1)) give(seat, place);
      }
    }
  }
}
