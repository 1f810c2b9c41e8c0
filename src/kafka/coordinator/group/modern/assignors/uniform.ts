import { getOrPut } from '../../../../../base/get-or-put.ts';
import { addPartition, eachPartition } from '../../state/partitions.ts';
import { type Assignable, type Assignor, type Candidate, wantSame } from './assignor.ts';

type Place = readonly [topicId: string, partition: number];

interface Seat {
  readonly topics: ReadonlySet<string>;
  readonly places: Place[];
}

/** Each round mends what the last one has opened up; a handful is what chains of subscriptions take. */
const MOST_ROUNDS = 16;

/** As many partitions for each member as its subscription allows, and as few as possible moved. */
export const uniformAssignor: Assignor = (members, assignable) => {
  const { seats, free } = keepPrevious(members, assignable);
  if (wantSame(members)) shareByQuota(seats, free);
  else shareByLoad(seats, free);
  return seats.map(({ places }) => {
    const target = new Map<string, Set<number>>();
    for (const [topicId, partition] of places) addPartition(target, topicId, partition);
    return target;
  });
};

/** Members with what they had and may still have, and what nobody has. */
function keepPrevious(
  members: readonly Candidate[],
  assignable: Assignable,
): { seats: Seat[]; free: Place[] } {
  const left = new Map(Array.from(assignable, ([topicId, partitions]) => [topicId, new Set(partitions)]));
  const seats = members.map(({ topics, previous }) => ({
    topics,
    places: [...eachPartition(previous)].filter(
      ([topicId, partition]) => topics.has(topicId) && left.get(topicId)?.delete(partition),
    ),
  }));
  return { seats, free: [...eachPartition(left)] };
}

/** For members that all want the same. One more than the others is for those who have it already. */
function shareByQuota(seats: readonly Seat[], unowned: readonly Place[]): void {
  const total = seats.reduce((sum, { places }) => sum + places.length, unowned.length);
  const least = Math.floor(total / seats.length);
  let spare = total % seats.length;
  const free = [...unowned];
  for (const { places } of seats) {
    if (places.length <= least) continue;
    const quota = spare > 0 ? least + 1 : least;
    spare -= quota - least;
    for (const place of places.splice(quota)) free.push(place);
  }
  let next = 0;
  const fill = ({ places }: Seat, quota: number): void => {
    for (const place of free.slice(next, next + Math.max(0, quota - places.length))) {
      places.push(place);
      next++;
    }
  };
  for (const seat of seats) fill(seat, least);
  for (const seat of seats) fill(seat, least + 1);
}

/** The readers of one topic, the one with the fewest partitions found without looking at all of them each time. */
class Readers {
  private readonly seats: readonly Seat[];
  private next = 0;
  /** No reader has fewer, as long as none loses any. */
  private least: number;

  constructor(seats: readonly Seat[]) {
    this.seats = seats;
    this.least = seats.reduce((least, { places }) => Math.min(least, places.length), Infinity);
  }

  lightest(): Seat {
    for (;;) {
      const seat = this.seats[this.next];
      if (seat === undefined) {
        this.next = 0;
        this.least++;
      } else if (seat.places.length <= this.least) return seat;
      else this.next++;
    }
  }
}

function shareByLoad(seats: readonly Seat[], free: readonly Place[]): void {
  const subscribed = new Map<string, Seat[]>();
  for (const seat of seats) {
    for (const topicId of seat.topics) getOrPut(subscribed, topicId, () => []).push(seat);
  }
  const lightestFinder = () => {
    const readers = new Map<string, Readers>();
    return (topicId: string) =>
      getOrPut(readers, topicId, () => new Readers(subscribed.get(topicId) ?? [])).lightest();
  };
  // Topics with few readers first: the others have more ways to even things out.
  const choices = ([topicId]: Place) => subscribed.get(topicId)?.length ?? 0;
  const lightest = lightestFinder();
  for (const place of free.toSorted((left, right) => choices(left) - choices(right))) {
    if (choices(place) > 0) lightest(place[0]).places.push(place);
  }
  for (let round = 0; round < MOST_ROUNDS && level(seats, lightestFinder()); round++);
}

/** Takes from the fullest members, a partition at a time, what a reader with two fewer can have. False when nothing has moved. */
function level(seats: readonly Seat[], lightest: (topicId: string) => Seat): boolean {
  let hasMoved = false;
  const waiting = seats.toSorted((left, right) => left.places.length - right.places.length);
  let givers: Seat[] = [];
  for (let load = waiting.at(-1)?.places.length ?? 0; load > 1; load--) {
    while ((waiting.at(-1)?.places.length ?? 0) >= load) givers.push(...waiting.splice(-1));
    givers = givers.filter(({ places }) => {
      const at = places.findLastIndex(([topicId]) => lightest(topicId).places.length + 1 < places.length);
      if (at < 0) return false;
      for (const place of places.splice(at, 1)) lightest(place[0]).places.push(place);
      hasMoved = true;
      return true;
    });
  }
  return hasMoved;
}
