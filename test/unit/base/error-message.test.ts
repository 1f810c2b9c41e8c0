import assert from 'node:assert/strict';
import { it } from 'node:test';
import { errorMessage } from '../../../src/base/error-message.ts';

it('errorMessage names both errors when a block and the disposal of its resource fail', async () => {
  const fail = async () => {
    await using _client = { [Symbol.asyncDispose]: () => Promise.reject(new Error('not connected')) };
    throw new Error('timed out');
  };
  assert.equal(await fail().catch(errorMessage), 'timed out (closing also failed: not connected)');
});
