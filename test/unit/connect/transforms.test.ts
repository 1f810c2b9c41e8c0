import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configured, plugins } from '../../support/connect/conversion-plugins.ts';

async function created(type: string, settings: Record<string, string>) {
  const plugin = await plugins.transform(type);
  const [config, context] = await configured(plugin, settings);
  const warnings = (plugin.warnings?.(config, context) ?? []).map(({ message }) => message);
  const log = { ...context.log, warn: (text: string) => void warnings.push(text) };
  const transform = plugin.create(config, { ...context, log });
  return { transform, warnings, apply: (value: unknown) => transform({ topic: 't', value })?.value };
}

const timestamps = (format: string, type = 'unix') =>
  created('TimestampConverter$Value', { format, 'target.type': type });

test('TimestampConverter reads hours, weeks, padded days and zone names', async () => {
  for (const [format, text, expected] of [
    ['yyyy-MM-dd hh:mm', '2024-03-10 15:15', '2024-03-10T15:15Z'],
    ['yyyy-MM-dd hh:mm a', '2024-03-10 15:15 PM', '2024-03-10T15:15Z'],
    ['yyyy-MM-dd hh:mm a', '2024-03-10 12:15 AM', '2024-03-10T00:15Z'],
    ['yyyy-MM-dd KK:mm a', '2024-03-10 00:15 PM', '2024-03-10T12:15Z'],
    ['yyyy-MM-dd kk:mm', '2024-03-10 24:15', '2024-03-10T00:15Z'],
    ['yyyy-DDD', '2024-070', '2024-03-10'],
    ['yyyy.ww', '2024.11', '2024-03-10'],
    ['YYYY-ww EEE', '2025-01 Tue', '2024-12-31'],
    ['YYYY-MM-dd', '2024-03-10', '2023-12-31'],
    ['MMM d yyyy', 'Mar  5 2024', '2024-03-05'],
    ['yyyy-MM-dd HH z', '2024-07-10 08 CET', '2024-07-10T07:00Z'],
    ['yyyy-MM-dd HH z', '2024-07-10 08 PDT', '2024-07-10T15:00Z'],
  ] as const)
    assert.equal((await timestamps(format)).apply(text), Date.parse(expected), `${format}: ${text}`);
});

test('TimestampConverter writes the last days of a year in week 1 of the next', async () => {
  const { apply, warnings } = await timestamps('YYYY YY ww DDD kk KK', 'string');
  assert.equal(apply(Date.parse('2024-12-31T00:30Z')), '2025 25 01 366 24 00');
  assert.deepEqual(warnings, []);
});

test('misleading date patterns keep the result of Java and get a warning', async () => {
  for (const format of ['ss.SSSSSS', 'YYYY-MM-dd', 'yyyy-MM-DD']) {
    assert.equal((await timestamps(format)).warnings.length, 1, format);
    assert.equal((await created('TimestampRouter', { 'timestamp.format': format })).warnings.length, 1);
  }
  const { apply, warnings } = await timestamps('ss.SSS');
  assert.deepEqual([apply('01.123'), warnings.length], [1123, 0]);
  assert.deepEqual([apply('01.123456'), apply('01.5'), warnings.length], [124456, 1005, 1]);
});

test('Cast warns once about a string that is not a boolean, without quoting it', async () => {
  const { apply, warnings } = await created('Cast$Value', { spec: 'paid:boolean' });
  const paid = (...texts: string[]) => texts.map((text) => apply({ paid: text }));
  assert.deepEqual([paid('TRUE', 'false'), warnings], [[{ paid: true }, { paid: false }], []]);
  assert.deepEqual(paid('secret', '1', 'yes'), Array(3).fill({ paid: false }));
  assert.equal(warnings.length, 1);
  assert.match(warnings.join(), /^(?!.*secret).*field paid/);
});

test('Cast to float32 without a schema keeps the shortest digits', async () => {
  const { apply } = await created('Cast$Value', { spec: 'float32' });
  assert.deepEqual([19.99, '0.1', 0.30000000000000004, -0].map(apply), [19.99, 0.1, 0.3, -0]);
});

test('MaskField without a schema replaces a whole number with a fraction', async () => {
  const { apply } = await created('MaskField$Value', { fields: 'price', replacement: '1.5' });
  assert.deepEqual(apply({ price: 10 }), { price: 1.5 });
});

test('HeaderFrom moves a field out of the key and its schema', async () => {
  const { transform } = await created('HeaderFrom$Key', { fields: 'a', headers: 'h', operation: 'move' });
  const schema = { type: 'int32' } as const;
  const fields = ['a', 'b'].map((name) => ({ name, schema }));
  const old = { key: 'old', value: 'x' };
  const moved = transform({
    topic: 't',
    key: { a: 1, b: 2 },
    keySchema: { type: 'struct', fields },
    value: null,
    headers: [old],
  });
  assert.deepEqual([moved?.key, moved?.keySchema?.fields], [{ b: 2 }, fields.slice(1)]);
  assert.deepEqual(moved?.headers, [old, { key: 'h', schema, value: 1 }]);
  await assert.rejects(
    created('HeaderFrom$Key', { fields: 'a,b', headers: 'h', operation: 'move' }),
    /one header for each/,
  );
});

test('a transform warns once of a replaced null, unless the setting is explicit or the field is dropped', async () => {
  const schema = { type: 'boolean', optional: true, default: true } as const;
  const valueSchema = { type: 'struct', fields: [{ name: 'a', schema }] } as const;
  for (const [type, settings, expected, count] of [
    ['ReplaceField', { renames: 'a:b' }, { b: true }, 1],
    ['ReplaceField', { exclude: 'a' }, {}, 0],
    ['ReplaceField', { 'replace.null.with.default': 'true' }, { a: true }, 0],
    ['ReplaceField', { 'replace.null.with.default': 'false' }, { a: null }, 0],
    ['ExtractField', { field: 'a' }, true, 1],
    ['Cast', { spec: 'a:string' }, { a: 'true' }, 1],
    ['Flatten', {}, { a: true }, 1],
    ['Flatten', { 'replace.null.with.default': 'true' }, { a: true }, 0],
    ['Flatten', { 'replace.null.with.default': 'false' }, { a: true }, 1],
  ] as const) {
    const { transform, warnings } = await created(`${type}$Value`, settings);
    const apply = () => transform({ topic: 't', valueSchema, value: { a: null } })?.value;
    assert.deepEqual([apply(), apply(), warnings.length], [expected, expected, count], type);
  }
});

test("Flatten's warning names the whole path of a field", async () => {
  const city = { name: 'city', schema: { type: 'string', optional: true, default: 'Oslo' } } as const;
  const billing = { name: 'billing', schema: { type: 'struct', fields: [city] } } as const;
  const { transform, warnings } = await created('Flatten$Value', {});
  transform({
    topic: 't',
    valueSchema: { type: 'struct', fields: [billing] },
    value: { billing: { city: null } },
  });
  assert.match(warnings.join(), /the field billing\.city its default/);
});

test('ExtractNewRecordState warns of a dropped truncate event', async () => {
  const { apply, warnings } = await created('ExtractNewRecordState', {});
  assert.equal(apply({ op: 't', before: null, after: null, source: { connector: 'postgresql' } }), undefined);
  assert.match(warnings.join(), /drops the truncate events of t/);
});
