import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { PAGE_LAB } from '../../../../src/console/api/lab-simulation.ts';
import type { LessonId } from '../../../../src/console/api/lessons.ts';
import { until } from '../../../../tools/until.ts';
import { type Browser, launchFirefox, type Tab } from '../../console/firefox.ts';
import type { Scenario } from '../../scenario.ts';

const HIDDEN_MS = 4000;

async function takeLessons(tab: Tab, folder: string): Promise<void> {
  const button = (name: string) => tab.locator(`xpath///button[@aria-label="${name}" or .="${name}"]`);
  const take = async (lesson: LessonId, steps: () => Promise<void>): Promise<void> => {
    await tab.locator('.lessons select').fill(lesson);
    await button('Start the lesson').click();
    await button('Check').click();
    await tab.locator('[data-missing]').wait();
    await steps();
    await button('Skip 25 s').click();
    await until(`the lesson ${lesson} is completed`, async () => {
      await button('Check').click();
      return tab.evaluate<boolean>("document.querySelector('.lesson-completed') !== null");
    });
    await tab.screenshot({ path: join(folder, `${lesson}.png`) });
  };
  await take('election', async () => {
    for (const id of [1, 2]) await button(`Restart ZooKeeper server ${id}`).click();
    await tab.locator('[data-keeper="2"][data-state="leader"]').wait();
    await button('Restart ZooKeeper server 3').click();
    await tab.locator('[data-keeper="3"][data-state="follower"]').wait();
    await button('Kill ZooKeeper server 2').click();
  });
  await take('failover', () =>
    tab.locator('[data-broker][data-state="controller"] button[aria-label^="Kill"]').click(),
  );
}

/** Returns the simulated time that passes while another tab is in front, and in the first frames afterwards. */
async function hide(browser: Browser, tab: Tab): Promise<number> {
  const nowMs = () => tab.evaluate<number>(`${PAGE_LAB}.simulation.frame().nowMs`);
  await (await browser.newPage()).bringToFront();
  await until('the tab is hidden', () => tab.evaluate<boolean>('document.hidden'));
  const beforeMs = await nowMs();
  await delay(HIDDEN_MS);
  assert.equal(await nowMs(), beforeMs);
  await tab.bringToFront();
  await until('the time runs again', async () => (await nowMs()) > beforeMs);
  return (await nowMs()) - beforeMs;
}

export const labFirefoxScenario: Scenario = {
  name: 'lab file, Firefox',
  shows:
    "Debian's Firefox completes a ZooKeeper lesson and a Kafka lesson from the file, and time stops in a hidden tab",
  fullOnly: true,
  async run({ toolbox }) {
    const folder = join(toolbox.root, '.cache/console/firefox');
    mkdirSync(folder, { recursive: true });
    const browser = await launchFirefox(toolbox);
    try {
      const tab = await browser.newPage();
      const errors: Error[] = [];
      tab.on('pageerror', (error) => errors.push(error));
      await tab.goto(pathToFileURL(join(toolbox.root, 'dist/page/lab.html')).href);
      await takeLessons(tab, folder);
      const passedMs = await hide(browser, tab);
      assert.ok(passedMs < HIDDEN_MS / 2, `the tab made up for ${passedMs} ms`);
      assert.deepEqual(errors, []);
      return await browser.version();
    } finally {
      await browser.close();
    }
  },
};
