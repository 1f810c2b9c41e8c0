import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { comparedTopics, compareMetadata, RECHECK_MS } from '../../../../src/cli/doctor/metadata.ts';
import { Cluster } from '../../../../src/clients/kafka/cluster/cluster.ts';
import { ClusterMetadata } from '../../../../src/clients/kafka/cluster/cluster-metadata.ts';
import { KafkaError } from '../../../../src/clients/kafka/common/kafka-error.ts';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import { assertFindings, kafkaError } from '../../../support/doctor/fakes.ts';

/** Metadata with the partition `orders-0`. Broker 1 advertises `b1:9092`. */
function view({
  ids = [1, 2],
  controller = 1,
  leader = 1,
  leaderEpoch = 0,
  topicId = 'first',
  clusterId = 'ours',
  others = {},
} = {}) {
  const brokers = new Map(ids.map((id) => [id, { id, host: `b${id}`, port: 9092, rack: null }]));
  const orders = { name: 'orders', topicId, partitions: [{ partition: 0, leader, leaderEpoch }] };
  return new ClusterMetadata(
    clusterId,
    controller,
    brokers,
    new Map(Object.entries({ orders, ...others })) as never,
    new Map(),
  );
}

const OLD = view();
const NEW = view({ leader: 2, leaderEpoch: 1 });
const EMPTY = new ClusterMetadata('ours', -1, new Map(), new Map(), new Map());
const NO_CONTROLLER = view({ controller: -1 });
const DOWN = kafkaError('UNREACHABLE');

/** Each host's response at first, and at the recheck if it differs. The first host is the bootstrap server. */
type Responses = Readonly<Record<string, readonly (ClusterMetadata | Error)[]>>;

async function compare(t: TestContext, responses: Responses) {
  const sim = new Simulation({ seed: 1 });
  const requests: string[] = [];
  const close = t.mock.method(Cluster.prototype, 'close');
  t.mock.method(Cluster.prototype, 'askMetadata', async function (this: Cluster, topics: string[] | null) {
    const host = this.settings.bootstrap[0]?.host ?? '';
    requests.push(topics === null ? host : `${host} ${topics}`);
    assert.ok(requests.length < 10, 'too many requests');
    await sim.advance(1);
    const response = responses[host]?.at(sim.nowMs < RECHECK_MS ? 0 : -1);
    if (response instanceof Error) throw response;
    return response;
  });
  const bootstrapServers = `${Object.keys(responses)[0]}:9092`;
  const result = await sim.run(() => compareMetadata(sim.host('doctor').env, { bootstrapServers }));
  assert.equal(close.mock.callCount(), requests.length, 'each client is closed');
  return { result, requests, hasWaited: sim.nowMs >= RECHECK_MS };
}

describe("doctor's comparison of the brokers' metadata", () => {
  const large = view({ others: { large: { name: 'large', partitions: new Array(50_001).fill({}) } } });
  for (const [rule, responses, expected] of [
    ['asks each broker once if they agree', { b1: [OLD], b2: [OLD] }, ['b1', 'b2']],
    [
      'asks again if there is no controller',
      { b1: [NO_CONTROLLER], b2: [NO_CONTROLLER] },
      ['b1', 'b2', 'b1', 'b2'],
    ],
    ['asks only the others again if a broker fails', { b1: [OLD], b2: [DOWN] }, ['b1', 'b2', 'b1']],
    [
      'asks further brokers only for the topics that it compares',
      { b1: [large], b2: [OLD] },
      ['b1', 'b2 orders'],
    ],
  ] as const) {
    it(rule, async (t) => assert.deepEqual((await compare(t, responses)).requests, expected));
  }

  it('covers only some topics of a large cluster', () => {
    const topics = new Map(['a', 'b', 'c'].map((name) => [name, { name, partitions: { length: 1000 } }]));
    const withBrokers = (size: number) =>
      comparedTopics({ brokers: { size }, topics } as unknown as ClusterMetadata);
    assert.deepEqual([0, 3, 50].map(withBrokers), [null, null, ['a', 'b']]);
  });

  const joined = view({ ids: [1, 2, 3] });
  for (const [rule, responses, newestHost, expected] of [
    [
      'prefers higher leader epochs',
      { b1: [OLD], b2: [NEW] },
      'b2',
      [/^problem brokers: broker 1 gets no updates .*stale metadata about orders-0 ->/],
    ],
    [
      'prefers the controller at equal epochs',
      { b2: [view({ leader: 2 })], b1: [OLD] },
      'b1',
      [/broker 2 gets no updates/],
    ],
    [
      'ignores the epochs of another topic with the same name',
      { b2: [NEW], b1: [view({ topicId: 'second' })] },
      'b1',
      [/broker 2 gets no updates/],
    ],
    [
      'prefers the controller with fewer brokers',
      { b1: [OLD], b2: [view({ ids: [2], controller: 2 })] },
      'b2',
      [/^problem brokers: broker 1 has left the cluster/],
    ],
    [
      'prefers any metadata to none',
      { b1: [NO_CONTROLLER], b2: [EMPTY] },
      'b1',
      [/broker 2 .*has no metadata/],
    ],
    [
      'names a bootstrap server without metadata by its address',
      { b1: [EMPTY] },
      'b1',
      [/the broker at b1:9092 .*has no metadata/],
    ],
    ['ignores a broker that catches up', { b1: [NEW], b2: [OLD, NEW] }, 'b1', []],
    [
      'ignores a broker that lags but gets updates',
      { b1: [NEW, view({ leaderEpoch: 2 })], b2: [OLD, NEW] },
      'b1',
      [],
    ],
    [
      'ignores a difference that is new at the recheck',
      { b1: [NO_CONTROLLER, NEW], b2: [NO_CONTROLLER] },
      'b1',
      [],
    ],
    [
      'ignores a broker that is new at the recheck',
      { b1: [NO_CONTROLLER, joined], b2: [NO_CONTROLLER, joined], b3: [EMPTY] },
      'b1',
      [],
    ],
    [
      'reports a broker with two names once',
      { alias: [OLD], b1: [NEW], b2: [OLD] },
      'b1',
      [/broker 2 gets no updates/],
    ],
    [
      'ignores a broker of another cluster',
      { b1: [OLD], b2: [view({ clusterId: 'other', leader: 2 })] },
      'b1',
      [],
    ],
  ] as const) {
    it(rule, async (t) => {
      const { result } = await compare(t, responses);
      assert.ok(!(result instanceof KafkaError));
      assert.equal(result.address, `${newestHost}:9092`);
      assertFindings(
        result.stale.map(({ finding }) => finding),
        expected,
      );
    });
  }

  it('returns the error without waiting if no broker responds', async (t) => {
    const { result, hasWaited } = await compare(t, { b1: [DOWN] });
    assert.deepEqual([String(result), hasWaited], ['KafkaError: UNREACHABLE', false]);
  });

  it('returns all errors if no broker responds at the recheck', async (t) => {
    const { result } = await compare(t, { b1: [OLD, kafkaError('TIMED_OUT')], b2: [DOWN] });
    assert.equal(String(result), 'KafkaError: UNREACHABLE; TIMED_OUT');
  });

  it('rethrows an unexpected error', (t) =>
    assert.rejects(compare(t, { b1: [new RangeError('bug')] }), RangeError));
});
