import assert from 'node:assert/strict';
import { createAdmin, createConsumer, createProducer } from '../../../src/clients/kafka/index.ts';
import { startCluster } from '../../../src/testkit/index.ts';
import type { Stage, Tour } from './tour.ts';

const topic = 'picture-orders';
const MARKUP = 'picture-<img id="planted">';

export const pictureTour: Tour = {
  name: 'picture',
  async run(stage) {
    const { page, open, look, bootstrapServers, zookeeperConnect } = stage;
    await using admin = createAdmin({ bootstrapServers });
    await admin.createTopics([{ name: topic, partitions: 3 }]);
    await using producer = createProducer({ bootstrapServers });
    await producer.sendMany([0, 0, 0, 1, 2].map((partition) => ({ topic, partition, value: 'one' })));
    await using consumer = createConsumer({
      bootstrapServers,
      groupId: MARKUP,
      clientId: MARKUP,
      autoOffsetReset: 'earliest',
    });
    consumer.subscribe(topic);
    await consumer.records().next();

    await open('cluster');
    await page.getByRole('searchbox').fill('picture-');
    await page.waitForURL(/search=picture-/);
    const lane = page.locator(`[data-partition="${topic}-0"]`);
    await lane.getByText('high watermark 3').waitFor();
    await lane.getByText('leader', { exact: true }).waitFor();
    await page
      .getByRole('heading', { name: zookeeperConnect === undefined ? 'KRaft quorum' : 'ZooKeeper' })
      .waitFor();
    const member = page.locator('.member', { hasText: MARKUP });
    await member.getByText(`${topic}-2`).waitFor();
    await producer.send({ topic, partition: 0, value: 'two' });
    await lane.getByText('high watermark 4').waitFor();
    await look('picture');

    for (const name of ['Rebalance partitions', 'Elect preferred leaders']) {
      await page.getByRole('button', { name }).click();
      const dialog = page.getByRole('dialog');
      await dialog.getByLabel('Topic').fill(topic);
      await dialog.getByRole('button', { name: 'Preview' }).click();
      await dialog.getByText('There is nothing to change.').waitFor();
      assert.ok(await dialog.getByRole('button', { name: 'Start' }).isDisabled());
      await dialog.getByRole('button', { name: 'Cancel' }).click();
    }

    await page.route('**/api/picture', (route) =>
      route.fulfill({ status: 409, json: { error: { code: 'TIMED_OUT', message: 'no response' } } }),
    );
    await page.getByText(/^These values are from \d+ s ago/).waitFor();
    await lane.getByText('leader unreachable').waitFor();
    assert.equal(
      await page
        .locator('.picture :is([data-state="up"], [data-state="good"], [data-state="leader"])')
        .count(),
      0,
    );
    await look('picture-outdated');
    await page.unroute('**/api/picture');
    await lane.getByText('leader', { exact: true }).waitFor();
    if (stage.make === 'ours') await rebalanceAndKill(stage);
  },
};

/** The shared cluster has one broker, which must keep running, so this part has a cluster of its own. */
async function rebalanceAndKill({ page, open, look }: Stage): Promise<void> {
  await using cluster = await startCluster({
    brokers: 3,
    zookeeper: 3,
    console: true,
    logLevel: 'silent',
    assertionTimeout: '60 s',
  });
  await cluster.admin().createTopics([
    {
      name: 'orders',
      assignments: [
        [1, 2, 3],
        [2, 3, 1],
      ],
    },
    { name: 'skewed', assignments: [[1], [1], [1]] },
  ]);
  await cluster
    .producer()
    .sendMany([0, 1, 1].map((partition) => ({ topic: 'orders', partition, value: 'one' })));
  await page.goto(`${cluster.consoleUrl}#/cluster`);
  await page.getByRole('button', { name: 'Rebalance partitions' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Topic').fill('skewed');
  await dialog.getByRole('button', { name: 'Preview' }).click();
  await dialog.getByRole('cell', { name: '3 → 1' }).first().waitFor();
  await look('picture-preview');
  await dialog.getByRole('button', { name: 'Start' }).click();
  await page.getByRole('status').getByText('done').waitFor();
  await page.locator('[data-partition^="skewed"] [data-broker="3"]').getByText('leader').waitFor();

  await cluster.zookeeper(1).kill();
  await cluster.broker(2).kill({ noticed: false });
  await page.locator('[data-keeper="1"]').getByText('unreachable').waitFor();
  const lane = page.locator('[data-partition="orders-1"]');
  await lane.getByText('leader unreachable').waitFor();
  await lane.locator('[data-broker="2"]').getByText(/s ago/).waitFor();
  await look('picture-killed');
  await page.getByRole('link', { name: 'Overview' }).click();
  await page.getByText('Registered, but not responding: Broker 2').waitFor();
  await open('overview');
}
