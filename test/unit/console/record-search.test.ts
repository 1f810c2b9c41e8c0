import assert from 'node:assert/strict';
import { test } from 'node:test';
import { headerInteger } from '../../../src/console/api/header-integer.ts';
import { RecordFilter } from '../../../src/console/server/areas/records/record-filter.ts';

async function finds(text: string, parts: object) {
  const withoutSchemas = { decode: () => undefined };
  const filter = new RecordFilter({ text, header: '', expression: '' }, withoutSchemas as never);
  return (await filter.pick([{ key: null, value: null, headers: [], ...parts } as never])).length === 1;
}

test('the text filter finds JSON in keys, values and headers, as it is stored and as it is shown', async () => {
  for (const [text, stored, expected] of [
    ['张三', '{"name": "\\u5f20\\u4E09"}', true],
    ['\\u5f20', '{"name": "\\u5f20"}', true],
    ['"name": "müller"', '{"name":"M\\u00dcLLER"}', true],
    ['"id": 1', '{"id": 1}', true],
    ['😀', `"${'\\u00fc'.repeat(999)}\\ud83d\\ude00"`, true],
    ['a/b "c" d\\e', '"a\\/b \\"c\\" d\\\\e"', true],
    ['ü\\nb', '"\\u00fc\\nb"', true],
    ['ü', '"\\\\u00fc"', false],
    ['ü', 'C:\\users\\u00f\\', false],
    ['a: b', 'a:b', false],
  ] as const) {
    const value = Buffer.from(stored);
    for (const parts of [{ value }, { key: value }, { headers: [{ key: 'h', value }] }])
      assert.equal(await finds(text, parts), expected, `${text} in ${stored}`);
  }
});

test('the text filter finds an integer header only by its whole number', async () => {
  const headers = [{ key: 'offset', value: Buffer.from('00002039', 'hex') }];
  assert.equal(await finds('8249', { headers }), true);
  assert.equal(await finds('824', { headers }), false);
});

test('a header is an integer only if it has 4 or 8 bytes and starts with 0', () => {
  const read = (hex: string) => headerInteger(Buffer.from(hex, 'hex'));
  assert.equal(read('00000000'), 0n);
  assert.equal(read('00ffffffffffffff'), 2n ** 56n - 1n);
  for (const hex of ['', '0001', '0000000001', '31323334']) assert.equal(read(hex), undefined, hex);
});
