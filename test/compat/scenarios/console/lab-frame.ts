import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { visitPage } from '../../console/browser.ts';
import { hostFiles } from '../../console/lab-file.ts';
import type { Scenario } from '../../scenario.ts';

const COURSE = `<!doctype html><link rel="icon" href="data:,">
  <iframe sandbox="allow-scripts" src="lab.html" width="1200" height="760"></iframe>`;

export const labFrameScenario: Scenario = {
  name: 'lab file, sandboxed frame',
  shows: 'lessons, forms, links and settings work in a frame that allows only scripts',
  fullOnly: true,
  async run({ toolbox }) {
    const html = readFileSync(join(toolbox.root, 'dist/page/lab.html'));
    await using host = await hostFiles({ '/': COURSE, '/lab.html': html });
    await visitPage(toolbox, host.origin, { pictures: 'lab-frame' }, async ({ page, url }) => {
      await page.goto(url);
      const frame = page.frameLocator('iframe');
      const press = (name: string) => frame.getByRole('button', { name, exact: true }).click();
      await press('Add a consumer');
      await frame.locator('[data-client="consumer-3"]').waitFor();
      await frame.locator('.lab-groups').getByRole('textbox').press('Enter');
      await frame.locator('[data-client="consumer-4"]').waitFor();

      await frame.locator('.lesson-offer').waitFor();
      await press('Start the lesson');
      for (let step = 1; step <= 6; step++) {
        await press('Next step');
        await frame.getByText(`Step ${step} of 6`).waitFor();
      }
      await press('Check');
      await frame.locator('.lesson-completed').waitFor();

      await frame.getByRole('link', { name: 'Znodes', exact: true }).click();
      const path = frame.locator('main form input').first();
      await path.fill('/controller');
      await path.press('Enter');
      await frame.getByText('brokerid').first().waitFor();
      await frame.getByRole('link', { name: 'Lab', exact: true }).click();
      await press('中文');
      await frame
        .locator('option[value="introduction"]', { hasText: /入门.*✓/ })
        .waitFor({ state: 'attached' });
    });
    return 'the introduction is completed';
  },
};
