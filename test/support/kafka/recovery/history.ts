/** Brings the replicas of a simulated cluster into their roles, with real producers and replication. */
import assert from 'node:assert/strict';
import { Admin } from '../../../../src/clients/kafka/admin/admin.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import type { RequestInterceptor } from '../../../../src/kafka/network/request-dispatcher.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { FetchRequest, type FetchResponse } from '../../../../src/wire/kafka/messages/01-fetch.ts';
import type { Infer } from '../../../../src/wire/kafka/schema/index.ts';
import type { ClusterSimulation } from '../cluster-simulation.ts';
import { BROKERS, brokersWith, isrOf, LAYOUTS, type Role, TOPICS } from './cases.ts';

const bootstrapServers = BROKERS.map((id) => `broker-${id}:9092`).join();
export const LAG_MS = 4000;
const SETTLE_MS = 1100;

export const PARTITIONS = TOPICS.flatMap((topic) =>
  LAYOUTS.map((layout, partition) => ({ ...topic, partition, layout })),
);

export type Case = (typeof PARTITIONS)[number];

const FIRST_DIVERGED = /outside with a diverged/;
const SECOND_DIVERGED = /ISR with a diverged/;
const LEAVING_EARLY = /outside with a diverged|behind/;

/** The values that were acknowledged with acks=all. */
export function acknowledged({ layout, minIsr }: Case): string[] {
  return BROKERS.length - brokersWith(layout, LEAVING_EARLY).length >= minIsr
    ? ['first', 'second']
    : ['first'];
}

/** An assignment that prefers the first broker whose role matches, trying the patterns in order. */
function ledBy(layout: readonly Role[], ...patterns: RegExp[]): number[] {
  return [...new Set([...patterns, /leader/, /./].flatMap((pattern) => brokersWith(layout, pattern)))];
}

export class History {
  /** Whether a follower gets errors instead of its leader's records. */
  isBlocked: (role: Role, layout: readonly Role[]) => boolean = () => false;

  readonly interceptor: RequestInterceptor = async (request, { apiKey, clientId }, next) => {
    if (apiKey !== FetchRequest.key) return next();
    const follower = Number(/^broker-(\d)/.exec(clientId ?? '')?.[1]);
    const isBlocked = (partition: number) => {
      const layout = LAYOUTS[partition] ?? [];
      const role = layout[follower - 1];
      return role !== undefined && this.isBlocked(role, layout);
    };
    // The leader must not count the fetch, or a follower at the high watermark would rejoin the ISR.
    for (const asked of (request as Infer<typeof FetchRequest>).topics.flatMap(
      ({ partitions }) => partitions,
    ))
      if (isBlocked(asked.partition)) asked.currentLeaderEpoch += 100;
    const response = (await next()) as Infer<typeof FetchResponse>;
    for (const fetched of response.responses.flatMap(({ partitions }) => partitions))
      if (isBlocked(fetched.partitionIndex)) fetched.errorCode = ErrorCode.UNKNOWN_LEADER_EPOCH;
    return response;
  };

  async play(cluster: ClusterSimulation): Promise<void> {
    const { sim } = cluster;
    const { env } = sim.host('client');
    await using admin = new Admin(env, { bootstrapServers });
    const send = async (cases: Case[], acks: 1 | 'all', values: string[], timestamp = env.clock.nowMs()) => {
      await using producer = new Producer(env, { bootstrapServers, acks, idempotence: false });
      await producer.sendMany(
        cases.flatMap(({ topic, partition }) =>
          values.map((value) => ({ topic, partition, value, timestamp })),
        ),
      );
    };
    const having = (pattern: RegExp) =>
      PARTITIONS.filter(({ layout }) => brokersWith(layout, pattern).length > 0);
    /** The leader writes a long tail that only `holders` get, and another replica then leads without it. */
    const diverge = async (holders: RegExp, ...nextLeaders: RegExp[]) => {
      const cases = having(holders);
      const before = this.isBlocked;
      this.isBlocked = (role, layout) =>
        before(role, layout) || (!holders.test(role) && brokersWith(layout, holders).length > 0);
      await send(cases, 1, Array(5).fill('diverged'));
      await sim.advance(SETTLE_MS);
      await admin.alterPartitionReassignments(
        cases.map(({ topic, partition, layout }) => ({
          topic,
          partition,
          replicas: ledBy(layout, ...nextLeaders),
        })),
      );
      this.isBlocked = (role, layout) => before(role, layout) || brokersWith(layout, holders).length > 0;
      await admin.electLeaders('PREFERRED', { partitions: cases });
      await sim.advance(SETTLE_MS);
      this.isBlocked = (role, layout) => before(role, layout) || holders.test(role);
    };
    const leaveIsr = async (roles: RegExp) => {
      this.isBlocked = (role) => roles.test(role);
      await send(having(roles), 1, ['other']);
      await sim.advance(1.5 * LAG_MS + SETTLE_MS);
    };

    for (const { topic, minIsr } of TOPICS) {
      const assignments = LAYOUTS.map((layout) => ledBy(layout, FIRST_DIVERGED, SECOND_DIVERGED));
      await cluster.createTopic(topic, assignments, { 'min.insync.replicas': String(minIsr) });
    }
    // The oldest record has the largest timestamp.
    await send(PARTITIONS, 'all', ['first'], env.clock.nowMs() + 600_000);
    await diverge(FIRST_DIVERGED, SECOND_DIVERGED);
    await leaveIsr(LEAVING_EARLY);
    await send(
      PARTITIONS.filter((each) => acknowledged(each).includes('second')),
      'all',
      ['second'],
    );
    await leaveIsr(/^outside/);
    await diverge(SECOND_DIVERGED);
    await send(having(SECOND_DIVERGED), 1, ['other']);
    for (const { topic } of TOPICS) {
      assert.deepEqual(
        (await cluster.partitions(topic)).map(({ leader, isr }) => `${leader} of ${isr.toSorted()}`),
        LAYOUTS.map((layout) => `${ledBy(layout)[0]} of ${isrOf(layout)}`),
      );
    }
  }
}
