import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Workspace } from '../../../../tools/workspace.ts';
import { type Visit, visitConsole } from '../../console/browser.ts';
import type { Scenario } from '../../scenario.ts';

const DOCS_VIEWPORT = { width: 1440, height: 800 };
const BELOW_MENU = { x: 0, y: 44, width: 1440, height: 756 };

async function useLab({ page, url, look }: Visit, picturePath: string): Promise<void> {
  const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const controller = page.locator('.server[data-broker][data-state="controller"]');
  await page.goto(url);
  await page.locator('.lab-member .assigned', { hasText: 'orders-2' }).waitFor();
  const views = page.getByRole('navigation', { name: 'View', exact: true });
  await views.getByRole('link', { name: 'ZooKeeper' }).click();
  await page.locator('.lab-ring [data-keeper]', { hasText: 'LEADING' }).waitFor();
  await page.locator('.lab-session', { hasText: 'Broker 1' }).waitFor();
  await look('lab-zookeeper');
  await views.getByRole('link', { name: 'Kafka' }).click();
  await page.getByRole('combobox', { name: 'Speed shop' }).selectOption('2');
  await press('Skip 25 s');
  await page.getByRole('button', { name: 'Skip 25 s', disabled: false }).waitFor();
  const id = await controller.getAttribute('data-broker');
  await press(`Kill broker ${id}`);
  await page.locator(`.server[data-broker="${id}"][data-state="unreachable"]`).waitFor();
  await look('lab-undetected');
  await press('Skip 25 s');
  await page.locator(`.server[data-broker="${id}"][data-state="offline"]`).waitFor();
  assert.notEqual(await controller.getAttribute('data-broker'), id);
  await page.locator('[data-client="shop"] .warn').first().waitFor({ state: 'detached' });
  await page.locator('.lab-member .assigned', { hasText: 'orders-2' }).waitFor();
  await page.locator('[data-group="billing"][data-state="good"]').waitFor();
  await page.mouse.move(0, 0);
  await page.setViewportSize(DOCS_VIEWPORT);
  await page.screenshot({ path: picturePath, clip: BELOW_MENU });
  assert.equal(await page.evaluate('document.documentElement.scrollHeight'), DOCS_VIEWPORT.height);
  assert.equal(await page.locator('.lab-main').evaluate((each) => each.scrollHeight - each.clientHeight), 0);

  await page.locator('.events > li', { hasText: 'You killed broker' }).getByRole('link').first().click();
  await page
    .locator(`.lab-picture:disabled .server[data-broker="${id}"][data-state="unreachable"]`)
    .waitFor();
  await look('lab-past');
  await press('Return to the present');
  await page.locator('.lab-brokers').getByRole('combobox').selectOption('clicks');
  await page.locator('[data-client="website"]').waitFor();
  assert.equal(await page.locator('[data-partition]').count(), 1);

  await page.locator('.lab-groups').getByRole('textbox', { name: 'Group' }).fill('<img id="planted">');
  await press('Add a consumer');
  await page.locator('[data-group]', { hasText: '<img id="planted">' }).waitFor();
  await press('Isolate ZooKeeper server 1');
  await press('Pause ZooKeeper server 2');
  await page.getByRole('button', { name: 'Resume ZooKeeper server 2' }).waitFor();
  for (const other of ['1', '2', '3']) if (other !== id) await press(`Kill broker ${other}`);
  await press('Skip 25 s');
  await page.reload();
  await page.getByRole('button', { name: 'Restart broker 3' }).waitFor();
  await look('lab-without-brokers');

  await press('Reset the lab');
  await press('Reset');
  await controller.waitFor();
  await page.locator('[data-keeper][data-state="leader"]').waitFor();
  assert.equal(await page.locator('[data-state="offline"]').count(), 0);
}

export const labScenario: Scenario = {
  name: 'console, lab',
  shows:
    "the lab's buttons, views and past, its page without brokers and quorum, and the failover that the docs show",
  fullOnly: true,
  async run({ toolbox }) {
    const workspace = new Workspace('lab');
    const picture = '.cache/console/lab/lab.png';
    try {
      await visitConsole({ toolbox, workspace }, { subcommand: 'lab', args: [], pictures: 'lab' }, (visit) =>
        useLab(visit, join(toolbox.root, picture)),
      );
    } finally {
      workspace.remove();
    }
    return picture;
  },
};
