import assert from 'node:assert/strict';
import { createNodeEnv } from '../../../../src/env/node/create-node-env.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { type Broker, KafkaCluster } from '../../../../tools/peers/kafka-cluster.ts';
import { until } from '../../../../tools/until.ts';
import { CreateTopics } from '../../../support/kafka/pairs.ts';
import { assertWithinQuota, produceBytes, QuotaLoad, setQuota } from '../../../support/kafka/quota-load.ts';
import type { Context, Scenario } from '../../scenario.ts';

const MEASURED_MS = 35_000;
const PERCENT = 15;
const PARTITIONS = 12;
const WINDOW_MS = 1000;

async function run(context: Context): Promise<string> {
  const env = createNodeEnv({ logLevel: 'silent' });
  const cluster = await KafkaCluster.start(context, {
    brokers: [context.which, 'apache'],
    zookeeper: [context.which],
    config: { 'zookeeper.session.timeout.ms': '30000' },
  });
  const loadOn = ({ port }: Broker) => new QuotaLoad(env, { host: '127.0.0.1', port }, MEASURED_MS);
  try {
    const controller = await until('a broker is controller', () => cluster.controller());
    const admin = await loadOn(controller).connect('admin');
    const topics = cluster.brokers.map(({ id }) => ({
      name: `packed-${id}`,
      numPartitions: -1,
      replicationFactor: -1,
      assignments: Array.from({ length: PARTITIONS }, (_, partitionIndex) => ({
        partitionIndex,
        brokerIds: [id],
      })),
      // Apache's default. The client's clock would include the wait for a sync, which is not request time.
      configs: [{ name: 'flush.messages', value: '9223372036854775807' }],
    }));
    await setQuota(admin, { 'client-id': 'packer' }, 'request_percentage', PERCENT);
    await until('the topics are made', async () => {
      const created = await admin.call(CreateTopics, 5, { topics, timeoutMs: 60_000 });
      return created.topics.every(({ errorCode }) => errorCode !== ErrorCode.NOT_CONTROLLER);
    }).finally(() => admin.destroy());
    const measuring = cluster.brokers.map(async (broker) => {
      const [load, topic] = [loadOn(broker), `packed-${broker.id}`];
      const probe = await load.connect('probe');
      await until(`${topic} takes records`, async () => {
        const { responses } = await produceBytes(probe, topic, 1);
        return responses[0]?.partitionResponses[0]?.errorCode === ErrorCode.NONE;
      }).finally(() => probe.destroy());
      return { kind: broker.kind, ...(await load.requestTime('packer', topic, PARTITIONS, PERCENT)) };
    });
    const figures = await Promise.all(measuring);
    for (const { kind, perSecond, longestThrottleMs, mutedShare } of figures) {
      context.say(
        `${kind}: ${perSecond.toFixed(2)} % of the time, held up to ${longestThrottleMs} ms, muted for ${mutedShare.toFixed(2)} of a throttle time`,
      );
    }
    for (const each of figures) {
      const what = `request_percentage on ${each.kind}`;
      assertWithinQuota(each, PERCENT, what);
      assert.ok(
        each.longestThrottleMs > 0 && each.longestThrottleMs <= WINDOW_MS,
        `${what} throttles wrongly`,
      );
      assert.ok(each.mutedShare > 0.9, `${what} serves a client that does not wait`);
    }
    const shares = figures.map(({ kind, perSecond }) => `${kind} ${perSecond.toFixed(2)} %`);
    return `at a quota of ${PERCENT} %: ${shares.join(', ')}`;
  } finally {
    await cluster.stop();
  }
}

export const kafkaRequestTimeScenario: Scenario = {
  name: 'kafka-request-time',
  shows:
    "by a client's clock its requests take request_percentage of the time, within 5 %, on Apache's broker and ours",
  fullOnly: true,
  runsAlone: true,
  run,
};
