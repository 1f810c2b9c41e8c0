import assert from 'node:assert/strict';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { quantilesOf } from '../../../src/base/summary.ts';
import type { TestCluster } from '../../../src/testkit/index.ts';
import type { Scenario } from '../scenario.ts';

const RESETS = 200;
/** The runtime has compiled little of the servers by then. */
const EARLY = 20;
const SIZES = [
  { brokers: 3, zookeeper: 1 },
  { brokers: 3, zookeeper: 3 },
];

async function timed(work: () => Promise<void>): Promise<number> {
  const beganMs = performance.now();
  await work();
  return performance.now() - beganMs;
}

async function produceAndConsume(cluster: TestCluster): Promise<void> {
  await cluster.producer().send({ topic: 'orders', value: 'a' });
  const consumer = cluster.consumer({ groupId: 'shop' });
  consumer.subscribe('orders');
  const records = await consumer.poll({ timeoutMs: 10_000 });
  assert.deepEqual(
    records.map(({ offset }) => offset),
    [0],
  );
  await consumer.commit();
}

async function testsAndResets(cluster: TestCluster, count: number) {
  const [tests, resets]: [number[], number[]] = [[], []];
  while (resets.length < count) {
    tests.push(await timed(() => produceAndConsume(cluster)));
    resets.push(await timed(() => cluster.reset()));
  }
  return { tests, resets };
}

const medianOf = (values: number[]): string =>
  `${quantilesOf(Float64Array.from(values), [0.5])[0]?.toFixed(1)} ms`;

export const testkitResetScenario: Scenario = {
  name: 'test kit, reset',
  shows: 'how long reset() takes after a test that has produced, and consumed in a group',
  fullOnly: true,
  async run({ toolbox }) {
    const bundle = pathToFileURL(join(toolbox.root, 'dist/bundle/testkit.js')).href;
    const { startCluster }: typeof import('../../../src/testkit/index.ts') = await import(bundle);
    const topics = { orders: 1 };
    const beganMs = performance.now();
    await using lone = await startCluster({ topics });
    const startMs = performance.now() - beganMs;
    const { tests, resets } = await testsAndResets(lone, RESETS);
    const figures = [
      `first start ${Math.round(startMs)} ms`,
      `first ${EARLY} resets ${medianOf(resets.slice(0, EARLY))}`,
      `later resets ${medianOf(resets.slice(EARLY))}`,
      `the test between them ${medianOf(tests.slice(EARLY))}`,
    ];
    for (const size of SIZES) {
      await using cluster = await startCluster({ topics, ...size });
      const larger = await testsAndResets(cluster, EARLY);
      figures.push(`reset of ${size.brokers}+${size.zookeeper} servers ${medianOf(larger.resets)}`);
    }
    return figures.join('; ');
  },
};
