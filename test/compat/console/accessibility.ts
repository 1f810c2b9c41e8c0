import type { Page } from 'playwright-core';

const VIOLATIONS = `axe.run({ resultTypes: ['violations'] }).then(({ violations }) =>
  violations.map(({ id, nodes: [first, ...others] }) =>
    id + ' at ' + first.target + ' and ' + others.length + ' more: ' + first.failureSummary.replace(/\\s+/g, ' ')))`;

/** Runs axe-core's default rules. Evaluating its script bypasses the page's content security policy. */
export async function accessibilityViolations(page: Page, axeScript: string): Promise<string[]> {
  if (await page.evaluate('globalThis.axe === undefined')) await page.evaluate(`${axeScript};undefined`);
  return page.evaluate<string[]>(VIOLATIONS);
}
