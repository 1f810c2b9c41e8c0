import assert from 'node:assert/strict';
import { createAdmin, createConsumer, createProducer } from '../../../src/clients/kafka/index.ts';
import { HOSTILE } from '../../support/hostile-texts.ts';
import type { Tour } from './tour.ts';

const topic = 'parcels';
const groupId = `couriers ${HOSTILE.html}${HOSTILE.bidirectional}`;

export const timelineTour: Tour = {
  name: 'timeline',
  async run({ page, open, look, bootstrapServers, make }) {
    const rows = (type: string) => page.locator(`.events > [data-type=${type}]`);
    const past = page.locator('.past');
    // Changes on Apache's servers are derived only after a first observation.
    await open('timeline');
    await rows('state-loaded').first().waitFor();

    await using admin = createAdmin({ bootstrapServers });
    await using producer = createProducer({ bootstrapServers });
    await admin.createTopics([{ name: topic, partitions: 6 }]);
    await producer.send({ topic, value: 'sent' });
    await page.getByRole('textbox', { name: 'Topic' }).fill(topic);
    await page.waitForURL(/topic=parcels/);
    await page.getByText('6 similar events').click();
    await page.locator('.event-details').getByText(`${topic}-5 got broker`).waitFor();
    assert.equal((await page.locator('.events .badge', { hasText: 'derived' }).count()) > 0, make !== 'ours');
    await page.getByText('6 similar events').click();

    await using consumer = createConsumer({ bootstrapServers, groupId, autoOffsetReset: 'earliest' });
    consumer.subscribe(topic);
    await consumer.records().next();
    await rows('rebalance-completed').first().waitFor();
    await look('timeline');

    await rows('topic-created').locator('.event-time').click();
    await past.getByText(`Topic ${topic} was created`).waitFor();
    const lane = past.locator(`[data-partition=${topic}-0]`);
    assert.equal(await lane.count(), 0);
    await page.getByRole('button', { name: 'Later' }).click();
    await lane.waitFor();
    assert.equal(await past.locator('.replica-end, .log').count(), 0, 'the past has no offsets');
    await page.reload();
    await lane.waitFor();
    await page.locator('.events [aria-current=step]').waitFor();
    await look('timeline-past');
    await page.keyboard.press('ArrowLeft');
    await lane.waitFor({ state: 'detached' });
    await page.getByRole('slider').fill('1');
    await lane.waitFor();
    await page.keyboard.press('Escape');
    await past.waitFor({ state: 'detached' });

    await page.getByRole('button', { name: '中文' }).click();
    await page.getByText(`主题 ${topic} 已创建，有 6 个分区`).waitFor();
    await look('timeline-chinese');
    await page.getByRole('button', { name: 'English' }).click();

    await rows('rebalance-completed').first().getByRole('link', { name: 'Group couriers' }).click();
    await page.getByRole('link', { name: 'Open in the timeline' }).waitFor();
    await page.getByText('Moved partitions').last().click();
    await page.getByText(`${topic}-0: unassigned →`).waitFor();
    await look('group-rebalances');
    await page
      .getByRole('link', { name: `Topic ${topic}` })
      .first()
      .click();
    await rows('topic-created').waitFor();
    await look('topic-events');

    await open(`timeline?topic=${topic}`);
    await page.getByLabel('To', { exact: true }).fill('2001-01-01T14:02:01');
    await page.getByText('No events to show.').waitFor();
    await page.getByRole('button', { name: 'Clear filters' }).click();
    await rows('topic-created').first().waitFor();
  },
};
