import assert from 'node:assert/strict';
import { createAdmin, createConsumer, createProducer } from '../../../src/clients/kafka/index.ts';
import type { Tour } from './tour.ts';

const topic = 'picture-orders';
const MARKUP = 'picture-<img id="planted">';

export const pictureTour: Tour = {
  name: 'picture',
  async run({ page, open, look, bootstrapServers, zookeeperConnect }) {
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
    assert.equal(await page.locator('.picture :is([data-state="up"], [data-state="leader"])').count(), 0);
    await look('picture-outdated');
    await page.unroute('**/api/picture');
    await lane.getByText('leader', { exact: true }).waitFor();
  },
};
