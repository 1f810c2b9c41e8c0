import { groupBy } from '../../../../src/base/collections.ts';
import type { Simulation } from '../../../../src/env/sim/simulation.ts';
import type { ClusterEvent } from '../../../../src/events/event.ts';
import type { EventHistory } from '../../../../src/events/history.ts';
import { mergeEvents } from '../../../../src/events/merge.ts';
import { replay } from '../../../../src/events/replay.ts';
import { InvariantViolation } from '../../invariant.ts';
import { eventually } from '../../liveness.ts';
import type { ZooKeeperTap } from './zookeeper-tap.ts';

const RULE = 'replaying the events gives the real leaders, ISRs and controller';
/** A change in progress reaches ZooKeeper before the controller records it. */
const AGREE_WITHIN_MS = 10_000;

const sorted = (values: Iterable<number | string>): string => `[${[...values].sort()}]`;

/** Throws unless the events of all brokers, merged as a reader would merge them, give the state in ZooKeeper. */
export async function checkReplay(
  sim: Simulation,
  histories: readonly EventHistory[],
  tap: ZooKeeperTap,
): Promise<void> {
  const difference = (): string | undefined => {
    // A broker's histories form one list, because its clock may jump between two starts.
    const byBroker = groupBy(histories, ({ server }) => server.id).values();
    const lists = Array.from(byBroker, (own) => own.flatMap((history) => history.read().events));
    return replayDifference(mergeEvents(lists), tap);
  };
  await eventually(
    sim,
    RULE,
    () => difference() === undefined,
    AGREE_WITHIN_MS,
    () => `${difference()}`,
  );
  const missing = missingEvent(histories);
  if (missing !== undefined) throw new InvariantViolation(RULE, missing);
}

/** Describes how a replay of the events differs from the state in ZooKeeper; undefined if they agree. */
function replayDifference(events: readonly ClusterEvent[], tap: ZooKeeperTap): string | undefined {
  const { controller, controllerEpoch, brokers, topics } = replay(events);
  const registered = [...brokers].filter(([, state]) => state !== 'lost').map(([id]) => id);
  const facts = [
    [
      'the controller',
      `${controller} in epoch ${controllerEpoch}`,
      `${tap.controller} in epoch ${tap.controllerEpoch}`,
    ],
    ['the brokers', sorted(registered), sorted(tap.brokers)],
    ['the topics', sorted(topics.keys()), sorted(tap.topics.keys())],
  ];
  for (const { topic, partition } of tap.partitions()) {
    const name = tap.nameOf(topic, partition);
    const replayed = topics.get(topic)?.get(partition);
    const stored = tap.states.get(name);
    facts.push(
      [`the leader of ${name}`, `${replayed && (replayed.leader ?? -1)}`, `${stored?.leader}`],
      [`the ISR of ${name}`, sorted(replayed?.isr ?? []), sorted(stored?.isr ?? [])],
      [`the replicas of ${name}`, `${replayed?.replicas}`, `${stored && tap.replicas.get(name)}`],
    );
  }
  const [subject, replayed, stored] = facts.find(([, a, b]) => a !== b) ?? [];
  return subject && `${subject}: the events give ${replayed}, ZooKeeper has ${stored}`;
}

/**
 * Describes the first partition event that does not begin with the state that its controller recorded last, which
 * means that an event is missing. The final state alone would hide that, because each event has the whole state.
 */
function missingEvent(histories: readonly EventHistory[]): string | undefined {
  for (const history of histories) {
    if (history.dropped > 0) continue;
    const states = new Map<string, Map<number, string>>();
    const stateOf = (leader: number | null, isr: readonly number[]): string => `${leader} ${sorted(isr)}`;
    for (const event of history.read().events) {
      if (event.type === 'state-loaded') states.clear();
      if (!('topic' in event)) continue;
      const partitions = states.get(event.topic) ?? new Map<number, string>();
      states.set(event.topic, partitions);
      if (event.type === 'topic-deleted') partitions.clear();
      if (event.type === 'topic-loaded') {
        for (const { partition, leader, isr } of event.partitions)
          partitions.set(partition, stateOf(leader, isr));
      }
      if (!('previousIsr' in event)) continue;
      const last = partitions.get(event.partition) ?? stateOf(null, []);
      if (last !== stateOf(event.previousLeader, event.previousIsr)) {
        return `the last event left leader and ISR ${last}, and the next is ${JSON.stringify(event)}`;
      }
      partitions.set(event.partition, stateOf(event.leader, event.isr));
    }
  }
  return undefined;
}
