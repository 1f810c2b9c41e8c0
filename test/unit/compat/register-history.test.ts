import assert from 'node:assert/strict';
import { it } from 'node:test';
import { RegisterHistory } from '../../compat/register-load.ts';

it('the history of real clients passes until a read misses an acknowledged write', async () => {
  const history = new RegisterHistory(() => false);
  await history.record('/r', { kind: 'create', value: 'a', version: -1 }, async () => ({}));
  await history.record('/r', { kind: 'set', value: 'b', version: -1 }, async () => ({ version: 1 }));
  await history.assertLinearizable();
  await history.record('/r', { kind: 'get', value: null, version: -1 }, async () => ({
    value: 'a',
    version: 0,
  }));
  await assert.rejects(history.assertLinearizable(), /no order explains the operations on \/r/);
});
