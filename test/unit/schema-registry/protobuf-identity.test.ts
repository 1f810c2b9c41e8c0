import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimRandom } from '../../../src/env/sim/sim-random.ts';
import { protobufFormat } from '../../../src/formats/protobuf/registry/index.ts';
import { Registrar } from '../../../src/schema-registry/api/registrar.ts';
import { inlineRunner } from '../../../src/schema-registry/checks/format-runner.ts';
import { schemaRecord } from '../../../src/schema-registry/state/records.ts';
import { RegistryState } from '../../../src/schema-registry/state/registry-state.ts';
import type { Plan } from '../../../src/schema-registry/state/schema-store.ts';
import { seedRange, sweep } from '../../support/seeds.ts';

const proto = (text: string) => `syntax = "proto3"; package shop; ${text}`;
const marks = (more = '') =>
  proto(`import "google/protobuf/descriptor.proto"; message Rule { int32 min = 1; string note = 2; ${more} }
    extend google.protobuf.FieldOptions { bool personal = 50001; Rule rule = 50002; }`);
const IMPORT = 'import "marks.proto";';

function descriptorOf(text: string): string {
  const parsed = protobufFormat.parse(text, [{ name: 'marks.proto', text: marks() }], false);
  return protobufFormat.formatted?.(parsed, 'serialized') ?? assert.fail();
}

/** A registry whose subject has these texts as versions, with the ids 1, 2 and so on. */
function registryWith(...stored: string[]) {
  const state = new RegistryState();
  const content = (schema: string, version = 1) => ({
    type: 'PROTOBUF' as const,
    schema,
    references: schema.includes('extend google') ? [] : [{ name: 'marks.proto', subject: 'marks', version }],
  });
  const put = (subject: string, version: number, id: number, schema: string) =>
    state.apply(schemaRecord({ subject, version, id, deleted: false, ...content(schema) }));
  put('marks', 1, 101, marks());
  put('marks', 2, 102, marks('int32 max = 3;'));
  for (const [at, schema] of stored.entries()) put('a', at + 1, at + 1, schema);
  const write = async <T>(plan: () => Promise<Plan<T>>) => {
    const { records, result } = await plan();
    for (const each of records) state.apply(each);
    return result;
  };
  const store = { state, write, catchUp: async () => {}, close: async () => {} };
  const registrar = new Registrar(store, inlineRunner);
  const candidate = (schema: string, normalize = false, marksVersion = 1) => ({
    ...{ subject: 'a', content: content(schema, marksVersion), normalize },
    ...{ id: undefined, version: undefined },
  });
  return {
    register: async (...sent: Parameters<typeof candidate>) =>
      (await registrar.register(candidate(...sent))).id,
    lookUp: async (...sent: Parameters<typeof candidate>) =>
      (await registrar.lookUp(candidate(...sent), false)).id,
  };
}

function generate(random: SimRandom) {
  const names = seedRange(0, 1 + random.below(2)).map((at) => `M${at}`);
  const types = ['int32', 'sint64', 'string', 'bytes', 'Kind', 'In0', ...names];
  return names.map((name) => ({
    name,
    nested: ['In0', 'In1'],
    reserved: seedRange(20, 26).filter(() => random.chance(0.6)),
    fields: seedRange(1, 1 + random.below(4)).map((number) => ({
      name: `f_${number}`,
      number,
      type: types[random.below(types.length)] ?? '',
      label: ['', 'optional', 'repeated', 'map'][random.below(4)] ?? '',
      personal: random.chance(0.3),
      min: random.below(3) * 10,
    })),
  }));
}
type Model = ReturnType<typeof generate>;
type MessageModel = Model[number];
type FieldModel = MessageModel['fields'][number];

/** Writes the model in one of its many spellings. */
function spell(model: Model, random: SimRandom): string {
  const pick = (...choices: string[]) => choices[random.below(choices.length)] ?? '';
  const shuffled = (items: string[]) => {
    const result: string[] = [];
    for (const item of items) result.splice(random.below(result.length + 1), 0, item);
    return result;
  };
  const message = ({ name, nested, reserved, fields }: MessageModel) => {
    const entries: string[] = [];
    const field = (one: FieldModel) => {
      const path = one.type.startsWith('In') ? `${name}.${one.type}` : one.type;
      const type = /^[A-Z]/.test(one.type) ? pick(one.type, path, `shop.${path}`, `.shop.${path}`) : one.type;
      const scope = pick('', 'shop.', '.shop.');
      const min = pick(`${one.min}`, `0x${one.min.toString(16)}`);
      const rule = pick(
        `(${scope}rule) = { note: "n" min: ${min} }`,
        `(${scope}rule).min = ${min}, (rule).note = '\\x6e'`,
      );
      const options = shuffled([
        `(${scope}personal) = ${one.personal}`,
        ...(one.min > 0 ? [rule] : []),
        ...(random.chance(0.5) ? [`json_name = "${one.name.replace('_', '')}"`] : []),
      ]);
      const rest = `${one.name} = ${one.number} [${options.join(', ')}];`;
      if (one.label !== 'map') return `${one.label} ${type} ${rest}`;
      if (random.chance(0.5)) return `map<string, ${type}> ${rest}`;
      const entry = `F${one.name.slice(2)}Entry`;
      entries.push(`message ${entry} { option map_entry = true; string key = 1; ${type} value = 2; }`);
      return `repeated ${entry} ${rest}`;
    };
    const ranges: number[][] = [];
    for (const number of reserved) {
      const last = ranges.at(-1);
      if (last?.at(-1) === number - 1 && random.chance(0.5)) last.push(number);
      else ranges.push([number]);
    }
    const items = shuffled(ranges.map((one) => (one.length === 1 ? `${one}` : `${one[0]} to ${one.at(-1)}`)));
    const statements = items.length === 0 ? [] : [`reserved ${items.join(pick(', ', '; reserved '))};`];
    const members = shuffled([...fields.map(field), ...statements]).join(pick(' ', ' // note\n'));
    const inner = nested.map((one) => `message ${one} {}`);
    return `message ${name} { ${members} ${[...inner, ...shuffled(entries)].join(' ')} }`;
  };
  const kind = `enum Kind { NONE = 0; ${shuffled(['A = 1;', 'B = 2;']).join(' ')} }`;
  const imports = shuffled([IMPORT, 'import "google/type/date.proto";']);
  const text = proto([...imports, ...model.map(message).toSpliced(random.below(3), 0, kind)].join('\n'));
  return random.chance(0.4) ? descriptorOf(text) : text;
}

const CHANGES: Record<string, (field: FieldModel, message: MessageModel, model: Model) => unknown> = {
  'the order of messages': (_field, _message, model) => model.reverse(),
  'the order of nested messages': (_field, message) => message.nested.reverse(),
  'a reserved number': (_field, message) => message.reserved.push(28),
  'a name': (field) => Object.assign(field, { name: 'f_9' }),
  'a number': (field) => Object.assign(field, { number: 9 }),
  'a type': (field) => Object.assign(field, { type: field.type === 'In0' ? 'In1' : 'int64' }),
  'a label': (field) => Object.assign(field, { label: field.label === '' ? 'optional' : '' }),
  'an option': (field) => Object.assign(field, { personal: !field.personal }),
  'a field of an option': (field) => Object.assign(field, { min: field.min + 1 }),
};

for (const seed of sweep(seedRange(1, 25)))
  test(`every spelling of a Protobuf schema has one id, and no other schema has it (seed ${seed})`, async () => {
    const random = new SimRandom(seed);
    const model = generate(random);
    const registry = registryWith();
    const id = await registry.register(spell(model, random), random.chance(0.3));
    for (let round = 0; round < 6; round++) {
      const text = spell(model, random);
      assert.equal(await registry.register(text, random.chance(0.3)), id, text);
    }
    for (const [name, change] of Object.entries(CHANGES)) {
      const changed = structuredClone(model);
      const message = changed[random.below(changed.length)] ?? assert.fail();
      change(message.fields[random.below(message.fields.length)] ?? assert.fail(), message, changed);
      await assert.rejects(
        registry.lookUp(spell(changed, random), random.chance(0.5)),
        { code: 40403 },
        name,
      );
    }
    await assert.rejects(registry.lookUp(spell(model, random), false, 2), { code: 40403 }, 'a reference');
  });

test('a map entry that changes a message index matches a map field only with normalization', async () => {
  const withMap = proto('message A { map<string, string> m = 1; message B {} }');
  const withEntry = proto(`message A { repeated MEntry m = 1;
    message MEntry { option map_entry = true; string key = 1; string value = 2; } message B {} }`);
  for (const [stored, sent] of [
    [withMap, withEntry],
    [withEntry, withMap],
  ] as const) {
    assert.equal(await registryWith(stored).lookUp(sent, true), 1);
    await assert.rejects(registryWith(stored).lookUp(sent), { code: 40403 });
    assert.equal(await registryWith(stored, sent).lookUp(stored, true), 1);
  }
});

test('a descriptor finds the version that Confluent stored without its custom options', async () => {
  const customer = (options: string) => proto(`${IMPORT} message Customer { string name = 1 ${options}; }`);
  const [plain, marked] = [customer(''), customer('[(personal) = true]')];
  assert.equal(await registryWith(plain).register(descriptorOf(marked)), 1);
  assert.equal(await registryWith(marked, plain).lookUp(descriptorOf(marked)), 1);
  for (const other of [marked, descriptorOf(customer('[deprecated = true, (personal) = true]'))])
    await assert.rejects(registryWith(plain).lookUp(other), { code: 40403 });
});

test('versions that release 3 stored with split statements keep their ids', async () => {
  const text = (reserved: string, fields: string) => proto(`message A { ${reserved} ${fields} }`);
  const orders = ['int32 a = 1; int32 b = 2;', 'int32 b = 2; int32 a = 1;'];
  const registry = registryWith(...orders.map((fields) => text('reserved 4; reserved 6;', fields)));
  for (const [at, fields] of orders.entries())
    assert.equal(await registry.register(text('reserved 4, 6;', fields)), at + 1);
});
