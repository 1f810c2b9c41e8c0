import assert from 'node:assert/strict';
import { readFileSync, statSync } from 'node:fs';
import type { Page } from 'playwright-core';
import { type LabFrame, PAGE_LAB } from '../../../../src/console/api/lab-simulation.ts';
import type { Toolbox } from '../../../../tools/peers/toolbox.ts';
import { until } from '../../../../tools/until.ts';
import { type PageVisit, visitPage } from '../../console/browser.ts';
import { hostFiles, labCallsOf, visitLabFile } from '../../console/lab-file.ts';
import type { Scenario } from '../../scenario.ts';

const CONTROLLER = '[data-broker][data-state="controller"]';
const MAX_START_MS = 3000;
const MINUTE_MS = 60_000;
/** From minute 30 on. The engine still compiles code. */
const MAX_GROWTH_MIB = 3;

const frameOf = (page: Page) => page.evaluate<LabFrame>(`${PAGE_LAB}.simulation.frame()`);

async function afterFrames(page: Page, count: number): Promise<void> {
  for (let frame = 0; frame < count; frame++) await page.evaluate('new Promise(requestAnimationFrame)');
}

async function useOtherPages({ page, open, look }: PageVisit): Promise<void> {
  const main = page.locator('main');
  for (const [address, text] of [
    ['overview', '127.0.0.1:2184'],
    ['cluster', 'orders'],
    ['timeline', 'billing'],
    ['topics', 'clicks'],
    ['topic?name=orders', 'chen'],
    ['group?id=billing', 'consumer-1'],
    ['znodes?path=/controller', 'brokerid'],
  ] as const) {
    await open(address);
    await main.getByText(text).filter({ visible: true }).first().waitFor();
    assert.deepEqual(await main.getByRole('alert').allInnerTexts(), [], address);
  }
  await look('znodes');
  await main.getByRole('button', { name: 'Export' }).click();
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('dialog').getByRole('button', { name: 'Export' }).click(),
  ]);
  assert.match(download.suggestedFilename(), /controller.*\.json$/);
  assert.match(readFileSync(await download.path(), 'utf8'), /brokerid/);
  await open('topic?name=clicks');
  await main.getByText('Live', { exact: true }).click();
  await main.getByRole('button', { name: 'Stop' }).waitFor();
  await main.locator('tbody tr').nth(1).waitFor();
  await open('topic?name=orders&js=true');
  await main.getByText('run streamkeeper lab instead').waitFor();
}

async function useTimeByKeyboard(visit: PageVisit): Promise<void> {
  const { page, open, look } = visit;
  const { caller } = labCallsOf(visit);
  const press = async (...keys: string[]) => {
    for (const key of keys) await page.keyboard.press(key);
  };
  await caller.call('lab.startLesson', { lesson: 'election' });
  await open('lab');
  await page.getByRole('button', { name: 'Pause time' }).press('Enter');
  const { nowMs } = await frameOf(page);
  await afterFrames(page, 5);
  assert.equal((await frameOf(page)).nowMs, nowMs);
  await press('Tab', 'Tab', 'Enter');
  await page.getByText('No message in 25 s').waitFor();

  for (const id of [1, 2, 3]) await caller.call('lab.control', { action: 'restart', role: 'zookeeper', id });
  await press('Enter');
  const vote = page.locator('.lab-messages li[data-kind="vote"]').first();
  await vote.waitFor();
  await press('Tab', 'End');
  assert.equal((await frameOf(page)).speed, 10);
  await press('Home', 'Tab', 'Tab', 'Space');
  const { speed, showsHeartbeats } = await frameOf(page);
  assert.deepEqual({ speed, showsHeartbeats }, { speed: 1 / 100, showsHeartbeats: true });
  await look('paused-election');

  const positionAfterOneMs = async () => {
    await page.evaluate(`(async ({ simulation }) => {
      const { nowMs } = simulation.frame();
      simulation.set({ isPaused: false });
      while (simulation.frame().nowMs === nowMs) await new Promise(requestAnimationFrame);
      simulation.set({ isPaused: true });
    })(${PAGE_LAB})`);
    await afterFrames(page, 2);
    return vote.boundingBox();
  };
  assert.notDeepEqual(await positionAfterOneMs(), await positionAfterOneMs());
  await page.emulateMedia({ reducedMotion: 'reduce' });
  assert.deepEqual(await positionAfterOneMs(), await positionAfterOneMs());
  assert.equal(await page.evaluate('document.getAnimations().length'), 0);

  await open('timeline');
  await page.getByRole('button', { name: 'Run at normal speed' }).press('Enter');
  await open('lab');
  await page.locator('[data-keeper][data-state="leader"]').waitFor();
}

async function openFromStaticHost(toolbox: Toolbox, html: Buffer): Promise<void> {
  const path = '/course/kafka/lab.html';
  await using host = await hostFiles({ [path]: html });
  const url = `${host.origin}${path}`;
  const requested: string[] = [];
  await visitPage(toolbox, url, { pictures: 'lab-file' }, async ({ page }) => {
    page.on('request', (request) => requested.push(request.url()));
    await page.goto(url);
    await page.locator(CONTROLLER).waitFor();
    await page.getByRole('link', { name: 'Topics', exact: true }).click();
    await page.getByRole('link', { name: 'clicks', exact: true }).waitFor();
    assert.equal(page.url(), `${url}#/topics`);
  });
  assert.deepEqual({ served: host.served, requested }, { served: [path], requested: [url] });
}

const controls: Scenario = {
  name: 'lab file, controls',
  shows:
    "the console's pages and exports work in the file, the time controls work by keyboard, reduced motion stops the messages, and a static host gets one request",
  fullOnly: true,
  async run({ toolbox }) {
    const html = await visitLabFile(toolbox, { pictures: 'lab-file' }, async (visit) => {
      await visit.page.goto(visit.url);
      await visit.page.locator('.lab-member .assigned', { hasText: 'orders-2' }).waitFor();
      await visit.look('start');
      await useOtherPages(visit);
      await useTimeByKeyboard(visit);
      return readFileSync(new URL(visit.url));
    });
    await openFromStaticHost(toolbox, html);
    return '.cache/console/lab-file';
  },
};

const start: Scenario = {
  name: 'lab file, start',
  shows: 'a new browser shows the running cluster within 3 s',
  fullOnly: true,
  runsAlone: true,
  async run({ toolbox }) {
    const times: number[] = [];
    let bytes = 0;
    while (times.length < 5)
      await visitLabFile(toolbox, { pictures: 'lab-file' }, async ({ page, url }) => {
        bytes = statSync(new URL(url)).size;
        await page.goto(url);
        const shown = await page.waitForFunction(
          `document.querySelector('${CONTROLLER}') && performance.now()`,
        );
        times.push(Math.round(Number(await shown.jsonValue())));
      });
    const [least, , median = 0, , most] = times.sort((a, b) => a - b);
    const result = `${bytes} bytes, usable after ${median} ms (${least} to ${most})`;
    assert.ok(median < MAX_START_MS, result);
    return result;
  },
};

const memory: Scenario = {
  name: 'lab file, memory',
  shows: 'memory stays flat over an hour of simulated time, and over resets',
  fullOnly: true,
  runsAlone: true,
  run: ({ toolbox, say }) =>
    visitLabFile(toolbox, { pictures: 'lab-file' }, async (visit) => {
      const { page, url } = visit;
      const session = await page.context().newCDPSession(page);
      const usedMib = async () => {
        // The page allocates between the two calls, and buffers are freed in the background, so one sample can be too high.
        let bytes = Number.POSITIVE_INFINITY;
        for (let sample = 0; sample < 5; sample++) {
          await session.send('HeapProfiler.collectGarbage');
          const { usedSize, backingStorageSize } = await session.send('Runtime.getHeapUsage');
          bytes = Math.min(bytes, usedSize + backingStorageSize);
        }
        return Number((bytes / 2 ** 20).toFixed(1));
      };
      await page.goto(url);
      await page.locator(CONTROLLER).waitFor();
      const { nowMs: startMs } = await frameOf(page);
      // Faster than the control allows. A skip would leave out the latency and the drawing.
      await page.evaluate(`${PAGE_LAB}.simulation.set({ speed: 1000 })`);
      const sizes: number[] = [];
      for (const minutes of [10, 30, 60, 90]) {
        const isReached = async () => (await frameOf(page)).nowMs >= startMs + minutes * MINUTE_MS;
        await until(`minute ${minutes}`, isReached, { withinMs: 5 * MINUTE_MS, everyMs: 200 });
        sizes.push(await usedMib());
        say(`minute ${minutes}: ${sizes.at(-1)} MiB`);
      }
      await page.evaluate(`${PAGE_LAB}.simulation.set({ speed: 1 })`);
      for (let resets = 0; resets < 10; resets++) await labCallsOf(visit).caller.call('lab.reset', {});
      const afterResets = await usedMib();
      const result = `${sizes.join(', ')} MiB at minutes 10, 30, 60 and 90; ${afterResets} MiB after ten resets`;
      assert.ok(Math.max(...sizes, afterResets) < Math.min(...sizes.slice(1)) + MAX_GROWTH_MIB, result);
      return result;
    }),
};

export const labFileScenarios: readonly Scenario[] = [controls, start, memory];
