import assert from 'node:assert/strict';
import type { Tour } from './tour.ts';

export const frameTour: Tour = {
  name: 'frame',
  async run({ page, open, look }) {
    await open('');
    await page.getByRole('button', { name: '中文' }).click();
    await page.locator('html[lang=zh]').waitFor();
    await look('frame-chinese');
    await page.getByRole('button', { name: 'English' }).click();
    assert.match(await page.title(), /Streamkeeper/);
  },
};
