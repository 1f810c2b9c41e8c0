import assert from 'node:assert/strict';
import type { Tour } from './tour.ts';

export const frameTour: Tour = {
  name: 'frame',
  async run({ page, open, look }) {
    await open('nowhere');
    await page.reload();
    await page.getByRole('heading', { name: 'There is no such page' }).waitFor();
    await page.keyboard.press('Tab');
    await page.getByRole('button', { name: 'Skip to content' }).and(page.locator(':focus')).press('Enter');
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await page.getByRole('table', { name: 'Brokers' }).waitFor();
    await page.locator('main:focus').waitFor();
    assert.match(await page.title(), /^Overview · .+ · Streamkeeper$/);
    await page.getByLabel('Theme').selectOption('dark');
    await page.locator('html[data-theme=dark]').waitFor();
    await page.getByLabel('Theme').selectOption('system');
    await page.getByRole('button', { name: '中文' }).click();
    await page.locator('html[lang=zh] table').first().waitFor();
    await look('frame-chinese');
    await page.getByRole('button', { name: 'English' }).click();

    // The overview needs only the first script, and the other pages can retry a failed load of the second.
    await page.route('**/other-pages.js', (route) => route.fulfill({ status: 404 }));
    await page.reload();
    await page.getByRole('table', { name: 'Brokers' }).waitFor();
    await open('topics');
    await page.getByRole('alert').getByText('Is the console still running?').waitFor();
    await page.unrouteAll();
    await page.getByRole('button', { name: 'Try again' }).click();
    await page.getByRole('heading', { name: 'Topics' }).waitFor();
  },
};
