import type { Steps } from '../../../base/steps.ts';
import { type Assignment, lowest, type Placement } from './placement.ts';

/** The estimated cost of considering one partition for a move. */
const CANDIDATE_US = 0.3;

/** Moves replicas out of racks that have more of a partition's replicas than necessary. */
export function* spreadOverRacks(placement: Placement): Steps<void> {
  for (const assignment of placement.assignments) {
    for (;;) {
      yield assignment.replicas.length * placement.eligible.length;
      const options = assignment.replicas.flatMap((from) => {
        const to = placement.eligible.includes(from) ? placement.destination(assignment, from) : undefined;
        return to !== undefined && placement.rackCost(assignment, from, to) < 0 ? [{ from, to }] : [];
      });
      const best = lowest(options, ({ from, to }) => [
        placement.rackCost(assignment, from, to),
        -placement.hostedBy(from).all.size,
      ]);
      if (best === undefined) break;
      placement.replace(assignment, best.from, best.to);
    }
  }
}

/**
 * Moves replicas from the fullest brokers to the emptiest, until the counts differ by at most one or the
 * racks allow no further move.
 */
export function* balanceReplicas(placement: Placement): Steps<void> {
  // Pairs of brokers that the racks rule out. Searching them again for every move is slow, so they are
  // retried only when no other pair has a move.
  const exhausted = new Set<string>();
  for (;;) {
    let move = yield* nextReplicaMove(placement, exhausted);
    if (move === undefined) {
      exhausted.clear();
      move = yield* nextReplicaMove(placement, exhausted);
    }
    if (move === undefined) return;
    placement.replace(move.assignment, move.from, move.to);
  }
}

function* nextReplicaMove(
  placement: Placement,
  exhausted: Set<string>,
): Steps<{ assignment: Assignment; from: number; to: number } | undefined> {
  const load = (id: number): number => placement.hostedBy(id).all.size;
  const ascending = placement.eligible.toSorted((left, right) => load(left) - load(right));
  for (const from of ascending.toReversed()) {
    for (const to of ascending) {
      if (load(from) - load(to) < 2) break;
      if (exhausted.has(`${from}:${to}`)) continue;
      const [source, target] = [placement.hostedBy(from), placement.hostedBy(to)];
      yield source.all.size * CANDIDATE_US;
      const movable = [...source.all].filter(
        (assignment) => !target.all.has(assignment) && placement.rackCost(assignment, from, to) <= 0,
      );
      // Redirecting a planned copy costs nothing. Otherwise, take the topic that is spread least evenly.
      const assignment = lowest(movable, ({ current }) => [
        Number(current.replicas.includes(from)) - Number(current.replicas.includes(to)),
        target.countOf(current.topic) - source.countOf(current.topic),
      ]);
      if (assignment !== undefined) return { assignment, from, to };
      exhausted.add(`${from}:${to}`);
    }
  }
  return undefined;
}

/**
 * Reorders replicas until the preferred leaders are spread as evenly as the replicas allow. If two brokers
 * share no partition, leaderships are passed on through other brokers.
 */
export function* balanceLeaders(placement: Placement): Steps<void> {
  for (
    let path = yield* nextLeaderPath(placement);
    path !== undefined;
    path = yield* nextLeaderPath(placement)
  ) {
    for (const [from, to] of path) {
      const [source, target] = [placement.ledBy(from), placement.ledBy(to)];
      yield source.all.size * CANDIDATE_US;
      const shared = [...source.all].filter(({ replicas }) => replicas.includes(to));
      const assignment = lowest(shared, ({ current }) => [
        target.countOf(current.topic) - source.countOf(current.topic),
        Number(current.leader !== to),
      ]);
      if (assignment === undefined) throw new Error(`brokers ${from} and ${to} share no partition`);
      placement.assign(assignment, [to, ...assignment.replicas.filter((id) => id !== to)]);
    }
  }
}

type Hop = readonly [from: number, to: number];

/** Finds a shortest chain of hand-overs from a broker to one that leads at least two partitions fewer. */
function* nextLeaderPath(placement: Placement): Steps<readonly Hop[] | undefined> {
  const load = (id: number): number => placement.ledBy(id).all.size;
  const eligible = new Set(placement.eligible);
  for (const start of placement.eligible.toSorted((left, right) => load(right) - load(left))) {
    const paths = new Map<number, readonly Hop[]>([[start, []]]);
    // The iteration includes the entries that it adds, which makes this a breadth-first search.
    for (const [from, path] of paths) {
      if (paths.size < eligible.size) yield load(from) * CANDIDATE_US;
      for (const { replicas } of placement.ledBy(from).all) {
        if (paths.size === eligible.size) break;
        for (const to of replicas)
          if (eligible.has(to) && !paths.has(to)) paths.set(to, [...path, [from, to]]);
      }
    }
    const end = lowest(paths.keys(), (id) => [load(id)]) ?? start;
    if (load(start) - load(end) >= 2) return paths.get(end);
  }
  return undefined;
}
