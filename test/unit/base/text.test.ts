import assert from 'node:assert/strict';
import { it } from 'node:test';
import { byText } from '../../../src/base/text.ts';

it('byText orders by code units, whatever the locale', () => {
  assert.deepEqual(['b', 'é', 'a', 'B', 'z'].sort(byText), ['B', 'a', 'b', 'z', 'é']);
  assert.equal(byText('a', 'a'), 0);
});
