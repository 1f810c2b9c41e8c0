import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { createAdmin, createProducer } from '../../../src/clients/kafka/index.ts';
import { HOSTILE } from '../../support/hostile-texts.ts';
import type { Tour } from './tour.ts';

const topic = 'toured-records';
const EXACT = '{"id":12345678901234567890,"id":2,"tags":[],"note":"a, \\"b\\": {c}"}';

const IS_UNCHANGED = `key === ${JSON.stringify(HOSTILE.bidirectional)} && value === key && headers[key] === key`;

export const recordsTour: Tour = {
  name: 'records',
  async run({ page, bootstrapServers, open, look }) {
    await using admin = createAdmin({ bootstrapServers });
    await using producer = createProducer({ bootstrapServers });
    await admin.createTopics([{ name: topic, partitions: 3, replicationFactor: 1 }]);
    const order = (at: number) => ({
      key: `order-${at}`,
      value: JSON.stringify({ total: at, city: 'Zürich' }),
    });
    const records = [
      ...Array.from({ length: 60 }, (_, at) => order(at)),
      ...Object.values(HOSTILE).map((text) => ({ key: text, value: text, headers: { [text]: text } })),
      { key: 'gone', value: null },
      { key: 'large-bytes', value: Buffer.alloc(300_000, 0xfe) },
      { key: 'exact', value: EXACT, headers: { source: HOSTILE.html } },
    ];
    const firstMs = Date.now() - 1000;
    await producer.sendMany(records.map((record, at) => ({ topic, timestamp: firstMs + at, ...record })));
    const button = (name: string) => page.getByRole('button', { name, exact: true });
    const field = (name: string) => page.getByLabel(name, { exact: true });
    const rows = page.locator('tr.record');
    const row = (hasText: string) => rows.filter({ hasText });

    // A partition that is left out is named, in words that cannot be taken for a count.
    await page.route('**/api/*', async (route) => {
      const response = await route.fetch();
      const body = (await response.text()).replaceAll('"leaderless":[]', '"leaderless":[2]');
      await route.fulfill({ response, body });
    });
    await open(`topic?name=${topic}`);
    await page.getByText('Skipped because no leader is available: partition 2.').waitFor();
    await page.unrouteAll({ behavior: 'wait' });

    await page.reload();
    await row('gone').getByText('tombstone').waitFor();
    await row('U+202E').waitFor();
    await look('records');
    await row('large-bytes').click();
    await button('Show all').waitFor();
    await row('large-bytes').click();
    await row('exact').getByRole('button').press('Enter');
    assert.equal(
      await page.getByRole('region', { name: 'Value' }).locator('pre').textContent(),
      '{\n  "id": 12345678901234567890,\n  "id": 2,\n  "tags": [],\n  "note": "a, \\"b\\": {c}"\n}',
    );
    await look('record');

    await button('Edit and send').click();
    await page.getByRole('textbox', { name: 'Key', exact: true }).fill('edited');
    await button('Send').click();
    await row('edited').waitFor();
    await button('Older').click();
    await row('order-0').waitFor();
    assert.equal(await rows.count(), 18);

    await button('More filters').click();
    await page.getByLabel('JavaScript expression').fill('value.total >= 58');
    await page.keyboard.press('Enter');
    await page.getByText('2 found in 68 read').waitFor();
    assert.equal(await page.locator('[name=js]:focus').count(), 1);
    await look('records-filtered');
    await button('Export').click();
    await page.getByRole('combobox', { name: 'Format' }).selectOption('csv');
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('dialog').getByRole('button', { name: 'Export' }).click(),
    ]);
    assert.equal((await readFile(await download.path(), 'utf8')).match(/order-5[89]/g)?.length, 2);

    await page.getByLabel('JavaScript expression').fill('');
    await field('Contains').fill('order-');
    await page.keyboard.press('Enter');
    await page.getByText('The first 50 matches').waitFor();
    await button('Older').click();
    await page.getByText('10 found on this page').waitFor();
    await button('Live').click();
    await page.getByText('Waiting for new records').waitFor();
    await producer.send({ topic, ...order(100) });
    await row('order-100').waitFor();
    await button('Stop').click();
    await producer.send({ topic, ...order(101) });
    await button('Resume').click();
    await row('order-101').waitFor();
    assert.equal(await rows.count(), 2);
    await button('Stop').click();
    await button('Browse back from here').click();
    await row('order-59').waitFor();

    await open(`topic?name=${topic}&tab=records&text=invoice`);
    await row('U+202E').click();
    await button('Edit and send').click();
    await look('record-hostile-edit');
    await button('Send').click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await open(`topic?name=${topic}&tab=records&js=${encodeURIComponent(IS_UNCHANGED)}`);
    await page.getByText('2 found in 71 read').waitFor();
  },
};
