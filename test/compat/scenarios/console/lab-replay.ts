import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { PAGE_LAB } from '../../../../src/console/api/lab-simulation.ts';
import { LESSON_IDS } from '../../../../src/console/api/lessons.ts';
import { until } from '../../../../tools/until.ts';
import { actRandomly, type RunDriver, shownState } from '../../../support/lab-random-run.ts';
import type { PageVisit } from '../../console/browser.ts';
import { launchFirefox, type Tab } from '../../console/firefox.ts';
import { callerOf, visitLabFile } from '../../console/lab-file.ts';
import type { Scenario } from '../../scenario.ts';

const SEEDS = process.env.LAB_SEEDS?.split(',').map(Number) ?? Array.from({ length: 30 }, (_, at) => at + 1);
const ACTIONS_PER_RUN = 7;

type AnyTab = Pick<Tab, 'goto' | 'evaluate'>;

const press = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true }).click();

function driverOf(tab: AnyTab): RunDriver {
  const caller = callerOf(tab, PAGE_LAB);
  return {
    call: caller.call.bind(caller),
    send: (name, input) =>
      tab.evaluate(`void ${PAGE_LAB}.fetch('api/${name}', ${JSON.stringify({ body: JSON.stringify(input) })})
        .then((response) => response.text())`),
    advance: (ms) =>
      tab.evaluate(`(async ({ simulation }) => {
        const endMs = simulation.frame().nowMs + ${ms};
        simulation.set({ isPaused: false, speed: 10 });
        while (simulation.frame().nowMs < endMs) await new Promise(requestAnimationFrame);
        simulation.set({ isPaused: true });
      })(${PAGE_LAB})`),
  };
}

async function stateOf(tab: AnyTab): Promise<object> {
  const shown = await shownState(driverOf(tab).call);
  const [{ nowMs, messages }, events] = JSON.parse(
    await tab.evaluate<string>(
      `JSON.stringify([${PAGE_LAB}.simulation.frame(), ${PAGE_LAB}.runs.current.lab.events()])`,
    ),
  );
  return { ...shown, nowMs, messages, events };
}

async function load(tab: AnyTab, url: string): Promise<void> {
  await tab.goto('about:blank');
  await tab.goto(url);
  await until(
    'the lab is drawn',
    () => tab.evaluate<boolean>("document.querySelector('.lab-picture') !== null"),
    {
      withinMs: 120_000,
    },
  );
}

async function share(page: Page): Promise<string> {
  await press(page, 'Share');
  const link = await page.locator('dialog input').inputValue();
  await page.keyboard.press('Escape');
  return link;
}

async function checkReplay(tab: AnyTab, link: string, state: object): Promise<void> {
  await load(tab, link);
  assert.deepEqual(await stateOf(tab), state);
  assert.equal(await tab.evaluate("document.querySelector('[data-replay]')?.dataset.replay"), 'replayed');
}

const randomRuns: Scenario = {
  name: 'lab file, replay',
  shows:
    'seeded runs of random actions replay to the same events and picture in a fresh page, the first also in Firefox',
  fullOnly: true,
  plan: { minutes: 3 },
  run: ({ toolbox, say }) =>
    visitLabFile(toolbox, { pictures: 'lab-replay' }, async ({ page, url }) => {
      let longest = 0;
      for (const seed of SEEDS) {
        // A third of the runs are free play, and the others take the lessons in turn.
        const lesson =
          seed % 3 === 1 ? null : (LESSON_IDS[Math.floor((2 * seed) / 3) % LESSON_IDS.length] ?? null);
        say(`seed ${seed}: ${lesson ?? 'free play'}`);
        await load(page, lesson === null ? url : `${url}#/lab?lesson=${lesson}`);
        const driver = driverOf(page);
        await actRandomly(driver, seed, lesson, ACTIONS_PER_RUN);
        await driver.advance(1);
        // A lesson's check runs the clock even during a pause.
        await until('the clock is idle', () =>
          page.evaluate<boolean>(`${PAGE_LAB}.runs.current.clock.isIdle`),
        );
        const [link, state] = [await share(page), await stateOf(page)];
        longest = Math.max(longest, link.length - url.length);
        await checkReplay(page, link, state).catch((cause: unknown) => {
          throw new Error(`seed ${seed}: ${cause}\n${link}`, { cause });
        });
        if (seed !== SEEDS[0]) continue;
        say(`seed ${seed} in Firefox`);
        const firefox = await launchFirefox(toolbox);
        try {
          await checkReplay(await firefox.newPage(), link, state);
        } finally {
          await firefox.close();
        }
      }
      return `${SEEDS.length} runs; the longest fragment has ${longest} characters`;
    }),
};

async function goBackAndShare({ page, url, look }: PageVisit): Promise<string> {
  await load(page, `${url}#/lab?lesson=election&at=broker-1-1-1`);
  await page.waitForURL(/#\/lab\?lesson=election$/);
  await press(page, 'Pause time');
  for (const id of [1, 2]) await press(page, `Restart ZooKeeper server ${id}`);
  const step = () => page.evaluate(`${PAGE_LAB}.simulation.step()`);
  await step();
  const state = await stateOf(page);
  await step();
  await press(page, 'Previous message');
  await page.locator('.lab-picture:disabled .lab-messages li').first().waitFor();
  await page.getByText(/^The past/).waitFor();
  assert.equal(await page.locator('.stepper .badge').count(), 0);
  await look('earlier');
  await press(page, 'Continue from here');
  await page.locator('[data-replay=replayed]').waitFor();
  assert.deepEqual(await stateOf(page), state);
  await press(page, 'Share');
  await look('share');
  await press(page, 'Cancel');
  return share(page);
}

async function waitWhilePaused({ page, url }: PageVisit): Promise<void> {
  await load(page, `${url}#/lab?lesson=introduction`);
  await press(page, 'Pause time');
  await press(page, 'Next step');
  const reason = page.getByText('This step waits, because the time is paused');
  await reason.waitFor();
  await press(page, 'Run');
  await reason.waitFor({ state: 'detached' });
}

async function keepViewBesideTerminal({ page, url }: PageVisit): Promise<void> {
  await load(page, url);
  await press(page, 'Pause time');
  await press(page, 'Terminal');
  await driverOf(page).call('lab.enter', { tab: 1, text: 'zkCli.sh ls /' });
  await page.getByPlaceholder('the time is paused').waitFor();
  await page.waitForURL(/system=ZooKeeper/);
  await page.locator('.lab-main').getByText('Kafka', { exact: true }).first().click();
  await page.evaluate(`${PAGE_LAB}.replay.continueFrom()`);
  await page.locator('[data-replay=replayed]').waitFor();
  await page.getByPlaceholder('the time is paused').waitFor();
  await driverOf(page).advance(3000);
  assert.match(page.url(), /system=Kafka/);
}

const links: Scenario = {
  name: 'lab file, links',
  shows:
    "stepping back, the lesson in the URL, pasted and refused links, and a run that uses the console's other pages",
  fullOnly: true,
  run: ({ toolbox }) =>
    visitLabFile(toolbox, { pictures: 'lab-replay' }, async (visit) => {
      const { page, open, look } = visit;
      const { call } = driverOf(page);
      const paste = async (link: string, code: string) => {
        await page.goto(link);
        await page.locator(`[data-replay=${code}]`).waitFor();
      };
      await waitWhilePaused(visit);
      await keepViewBesideTerminal(visit);
      const link = await goBackAndShare(visit);
      await press(page, 'Run');
      await open('lab?system=Kafka');
      await call('lab.reset', {});
      await page.goBack();
      await page.waitForURL(/#\/lab$/);
      assert.equal((await call('lab.state', {})).lesson, null);
      for (const address of ['overview', 'topic?name=orders', 'znodes', 'lab']) {
        await open(address);
        await driverOf(page).advance(3000);
      }
      await paste(await share(page), 'replayed');
      await paste(link.slice(0, -30), 'damaged');
      await press(page, '中文');
      await paste(link.replace('run=', 'run=0'), 'otherBuild');
      await look('other-build');
      await press(page, /^开始对应课程/);
      await page.waitForURL(/lesson=election$/);
      assert.equal((await call('lab.state', {})).lesson, 'election');
      return `the election's fragment has ${new URL(link).hash.length} characters`;
    }),
};

export const labReplayScenarios: readonly Scenario[] = [randomRuns, links];
