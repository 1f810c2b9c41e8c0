import assert from 'node:assert/strict';
import { join } from 'node:path';
import { MAX_SAMPLE_CONSUMERS } from '../../../../src/console/api/lab.ts';
import { voteText } from '../../../../src/console/api/lab-display.ts';
import { PAGE_LAB } from '../../../../src/console/api/lab-simulation.ts';
import { until } from '../../../../tools/until.ts';
import type { PageVisit } from '../../console/browser.ts';
import { untilInView } from '../../console/in-view.ts';
import { labCallsOf, visitLabFile } from '../../console/lab-file.ts';
import type { Scenario } from '../../scenario.ts';

const SCREEN = { width: 1440, height: 800 };
const BELOW_MENU = { x: 0, y: 44, width: 1440, height: 756 };
const FOLDER = '.cache/console/lab-picture';

/** Compares the drawn ends of the consumers' bars with the high watermarks, in each animation frame. */
const WATCH_FRAMES = `{
  globalThis.counts = { frames: 0, uncommitted: 0, past: 0 };
  const right = (element) => element.getBoundingClientRect().right;
  const look = () => {
    const bars = [...document.querySelectorAll('.replica:has(.lab-watermark) .lab-read')];
    if (bars.length > 0) counts.frames++;
    if (document.querySelector('.replica:has(.lab-read) [data-record="uncommitted"]')) counts.uncommitted++;
    if (bars.some((bar) => right(bar) > right(bar.closest('.replica').querySelector('.lab-watermark')) + 1)) counts.past++;
    requestAnimationFrame(look);
  };
  look();
}`;

async function watchRecords({ page }: PageVisit, folder: string): Promise<string> {
  const setSpeed = (speed: number) => page.evaluate(`${PAGE_LAB}.simulation.set({ speed: ${speed} })`);
  await page.getByRole('combobox', { name: 'Speed shop' }).selectOption('5');
  await page.evaluate(WATCH_FRAMES);
  await page.locator('[data-partition="orders-0"] .lab-slot').nth(8).waitFor();
  await setSpeed(1 / 30);
  for (const kind of ['produce', 'follower-fetch', 'consumer-fetch']) {
    await page.waitForFunction(`document.querySelector('.lab-messages li[data-kind="${kind}"]')`);
    await page.screenshot({ path: join(folder, `${kind}.png`) });
  }
  await page.getByRole('button', { name: 'Kill broker 1' }).click();
  await setSpeed(10);
  await page.locator('.server[data-broker="1"][data-state="offline"]').waitFor();
  await page.locator('[data-client="shop"] .badge.warn').waitFor({ state: 'detached' });
  await setSpeed(1);
  const { frames, uncommitted, past } = await page.evaluate<Record<string, number>>('counts');
  assert.notEqual(uncommitted, 0);
  assert.equal(past, 0);
  return `no consumer past the high watermark in ${frames} frames, ${uncommitted} with uncommitted records`;
}

async function exceedAndRemoveConsumers(visit: PageVisit): Promise<void> {
  const { page } = visit;
  const { caller } = labCallsOf(visit);
  while ((await caller.call('lab.state', {})).consumers.length < MAX_SAMPLE_CONSUMERS)
    await caller.call('lab.addConsumer', {});
  await page.getByRole('button', { name: '中文' }).click();
  await page.getByRole('button', { name: '添加消费者' }).click();
  await page.getByRole('alert').filter({ hasText: '请先移除一个' }).waitFor();
  await page.getByRole('button', { name: 'English' }).click();
  const remove = page.getByRole('button', { name: 'Remove consumer-1', exact: true });
  await remove.press('Enter');
  await remove.waitFor({ state: 'detached' });
  await page.locator('.lab-groups:focus').waitFor();
}

async function stepThroughElection(visit: PageVisit, folder: string): Promise<string> {
  const { page, look } = visit;
  const { caller, cause } = labCallsOf(visit);
  const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const votesAgree = async (): Promise<boolean> => {
    const { keepers, voteChanges } = (await caller.call('lab.picture', {})).picture;
    for (const { id, peer } of keepers) {
      if (peer?.state !== 'LOOKING') continue;
      // A card has the vote from the server's memory, and `voteChanges` are its events.
      const event = voteChanges.findLast(({ server }) => server === id) ?? assert.fail();
      const drawn = await page.locator(`[data-keeper="${id}"] [data-vote]`).innerText();
      if (drawn !== voteText(event.vote)) return false;
    }
    return true;
  };
  await page.locator('.lessons').getByRole('combobox').selectOption('fiveServers');
  await cause('startLesson', () => press('Start the lesson'));
  await press('Pause time');
  let steps = 0;
  for (const id of [1, 2, 3, 4, 5]) {
    await cause('actInLesson', () => press('Start the next server'));
    const isSettled = async (): Promise<boolean> => {
      const { mode, peer } = (await caller.call('lab.picture', {})).picture.keepers[id - 1] ?? assert.fail();
      return id < 3 ? peer?.tally.length === id : mode === 'leader' || mode === 'follower';
    };
    for (let step = 1; !(await isSettled()); step++, steps++) {
      assert.ok(step < 100, `server ${id} does not settle`);
      await page.evaluate(`${PAGE_LAB}.simulation.step()`);
      await until('the drawn votes are those of the events', votesAgree);
      if (id !== 3 || step !== 2) continue;
      await page.locator('.events > li', { hasText: 'server 2 voted for server 3' }).first().waitFor();
      await page.mouse.move(0, 0);
      await page.screenshot({ path: join(folder, 'election.png'), clip: BELOW_MENU });
    }
  }
  await page.locator('[data-keeper="3"]', { hasText: 'LEADING' }).waitFor();
  await press('Check');
  await page.locator('.lesson-completed').waitFor();
  await look('elected');
  await press('中文');
  await page.locator('.lesson-rule', { hasText: /\p{Script=Han}/u }).waitFor();
  await press('English');
  await page.goto(visit.url);
  assert.match(await page.locator('option[value="fiveServers"]').innerText(), /✓/);
  return `the events' votes in each of ${steps} steps`;
}

async function writeInTerminal(visit: PageVisit, folder: string): Promise<void> {
  const { page } = visit;
  const write = async (name: string) => {
    const field = page.getByRole('textbox', { name: 'Command line' });
    await field.fill(['zkCli.sh', ...[1, 2, 3, 4, 5, 6].map((n) => `create /${name}-${n}`)].join('\n'));
    await field.press('Enter');
    await untilInView(page.locator('[data-write]', { hasText: `/${name}-6` }));
    for (const card of await page.locator('[data-keeper], .lab-session').all()) await untilInView(card);
    await page.screenshot({ path: join(folder, `terminal-${name}.png`) });
  };
  await page.setViewportSize(SCREEN);
  await page.getByRole('button', { name: 'Terminal' }).click();
  await write('four');
  await page.locator('.lessons').getByRole('combobox').selectOption('write');
  const picture = await page.locator('.lab-main').elementHandle();
  await labCallsOf(visit).cause('startLesson', () =>
    page.getByRole('button', { name: 'Start the lesson' }).click(),
  );
  // A new cluster replaces the picture and the terminal.
  await picture?.waitForElementState('hidden');
  await page.locator('[data-keeper="5"]').waitFor();
  await write('five');
}

export const labPictureScenario: Scenario = {
  name: 'lab file, picture',
  shows:
    "each step of the five-server election draws the servers' votes, and no frame draws a consumer past the high watermark",
  fullOnly: true,
  run: ({ toolbox }) =>
    visitLabFile(toolbox, { pictures: 'lab-picture' }, async (visit) => {
      const folder = join(toolbox.root, FOLDER);
      await visit.page.setViewportSize(SCREEN);
      await visit.page.goto(visit.url);
      const records = await watchRecords(visit, folder);
      await exceedAndRemoveConsumers(visit);
      const result = `${records}; ${await stepThroughElection(visit, folder)}`;
      await writeInTerminal(visit, folder);
      return `${result}; ${FOLDER}`;
    }),
};
