import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { PAGE_LAB } from '../../../src/console/api/lab-simulation.ts';
import { untilInView } from './in-view.ts';

const SCREENS = [
  { width: 390, height: 800 },
  { width: 1024, height: 768 },
  { width: 1440, height: 800 },
];

/** Collects the kinds of the messages that are drawn from now on. */
export async function watchMessages(page: Page): Promise<void> {
  await page.evaluate(`{
    const kinds = (globalThis.drawnKinds = new Set());
    const look = () => {
      for (const { dataset } of document.querySelectorAll('.lab-messages li')) kinds.add(dataset.kind);
      if (drawnKinds === kinds) requestAnimationFrame(look);
    };
    look();
  }`);
}

export function drawnKinds(page: Page): Promise<string[]> {
  return page.evaluate<string[]>('[...drawnKinds]');
}

/** Waits like a reader who watches the effect of a step. A skip or a check would hide its messages. */
export async function watchFor(page: Page, simulatedMs: number): Promise<void> {
  const now = `${PAGE_LAB}.simulation.frame().nowMs`;
  await page.waitForFunction(`${now} >= ${(await page.evaluate<number>(now)) + simulatedMs}`);
}

/** On each screen, the time controls and the stage stay in view with the lesson's buttons. Saves `PREFIX-WIDTH.png`. */
export async function checkScreens(page: Page, prefix: string): Promise<void> {
  for (const screen of SCREENS) {
    await page.setViewportSize(screen);
    await page.evaluate('scrollTo(0, document.body.scrollHeight)');
    await page.locator('.lesson-actions').scrollIntoViewIfNeeded();
    await page.screenshot({ path: `${prefix}-${screen.width}.png` });
    await untilInView(page.locator('.time-pause'));
    const stage = page.locator('.lab-main');
    const { y, height } = (await stage.boundingBox()) ?? assert.fail();
    assert.ok(
      y > 0 && y + height <= screen.height && height >= screen.height / 2,
      `at ${screen.width}, the stage spans ${y} to ${y + height}`,
    );
    assert.equal(
      await stage.evaluate((each) => each.scrollWidth - each.clientWidth),
      0,
      `the stage overflows at ${screen.width}`,
    );
  }
}
