import type { Locator, Page } from 'playwright-core';

export function rowWith(page: Page, text: string | RegExp): Locator {
  return page.getByRole('row').filter({ hasText: text });
}

/** Presses a button, fills the controls of its dialog by their names, submits, and waits until it has closed. */
export async function fillDialog(
  within: Page | Locator,
  button: string,
  values: Readonly<Record<string, string | true>> = {},
): Promise<void> {
  await within.getByRole('button', { name: button, exact: true }).click();
  const dialog = within.getByRole('dialog');
  for (const [name, value] of Object.entries(values)) {
    const control = dialog.locator(`[name="${name}"]`);
    await (value === true ? control.check() : control.fill(value));
  }
  await dialog.locator('[type=submit]').click();
  await dialog.waitFor({ state: 'detached' });
}
