import assert from 'node:assert/strict';
import { createAdmin } from '../../../src/clients/kafka/index.ts';
import { HOSTILE } from '../../support/hostile-texts.ts';
import { fillDialog, rowWith } from './dialogs.ts';
import type { Tour } from './tour.ts';

export const accessTour: Tour = {
  name: 'access',
  async run({ page, open, look, bootstrapServers }) {
    const name = `carol${HOSTILE.bidirectional}<b id="planted">`;
    const row = rowWith(page, 'carol');
    const remove = async (button: string) => {
      await fillDialog(row, button);
      await row.waitFor({ state: 'detached' });
    };
    await open('access');
    await fillDialog(page, 'Create ACL', { principal: `User:${name}`, resourceName: 'ledger' });
    await row.waitFor();
    await look('access-acls');
    await remove('Delete');

    await page.getByRole('link', { name: 'Users' }).click();
    await fillDialog(page, 'Set password', { user: 'carol<b id="planted">', password: 'correct horse' });
    await row.getByText('SCRAM-SHA-512').waitFor();
    await look('access-users');
    await remove('Delete');

    await page.getByRole('link', { name: 'Quotas' }).click();
    await fillDialog(page, 'Set quota', { user: name, value: '1048576' });
    await row.getByText('1 MiB/s').waitFor();
    await look('access-quotas');
    await row.getByRole('button', { name: 'Edit' }).click();
    await row.getByRole('spinbutton').fill('2097152');
    await using admin = createAdmin({ bootstrapServers });
    await admin.alterClientQuotas([{ entity: { user: name }, quotas: { producer_byte_rate: null } }]);
    await page.waitForResponse(
      async (one) => one.url().endsWith('/quotas') && !(await one.text()).includes('carol'),
    );
    await row.locator('[type=submit]').click();
    await row.getByText('this quota was removed').waitFor();
    assert.equal(await row.getByRole('spinbutton').inputValue(), '2097152');
    await row.getByRole('button', { name: 'Continue anyway' }).click();
    await row.getByText('2 MiB/s').waitFor();
    await remove('Remove');
  },
};
