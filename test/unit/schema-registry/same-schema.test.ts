import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SimRandom } from '../../../src/env/sim/sim-random.ts';
import { Registrar } from '../../../src/schema-registry/api/registrar.ts';
import { inlineRunner } from '../../../src/schema-registry/checks/format-runner.ts';
import { type SchemaContent, schemaRecord } from '../../../src/schema-registry/state/records.ts';
import { RegistryState } from '../../../src/schema-registry/state/registry-state.ts';
import type { Plan } from '../../../src/schema-registry/state/schema-store.ts';
import { seedRange, sweep } from '../../support/seeds.ts';

type Type = 'AVRO' | 'JSON';
type Content = Pick<SchemaContent, 'type' | 'schema' | 'references'>;

function newRegistry() {
  const state = new RegistryState();
  state.configs.set(null, { compatibilityLevel: 'NONE' });
  const write = async <T>(plan: () => Promise<Plan<T>>) => {
    const { records, result } = await plan();
    for (const each of records) state.apply(each);
    return result;
  };
  const store = { state, write, catchUp: async () => {}, close: async () => {} };
  const registrar = new Registrar(store, inlineRunner);
  const candidate = (content: Content, subject: string, version?: number) => ({
    ...{ subject, content, version },
    ...{ normalize: false, id: undefined },
  });
  return {
    state,
    register: (content: Content, subject = 'a', version?: number) =>
      registrar.register(candidate(content, subject, version)),
    lookUp: (content: Content) => registrar.lookUp(candidate(content, 'a'), false),
  };
}

/** A record. `size` is a number in the schema: a default in Avro, and a limit in JSON Schema. */
interface Model {
  name: string;
  namespace: string;
  fields: { name: string; type: string | Model; size: number; isList: boolean; doc: string }[];
}

function modelOf(random: SimRandom, all: Model[], depth = 0): Model {
  const model: Model = { name: `R${all.length}`, namespace: random.chance(0.5) ? 'a' : 'a.b', fields: [] };
  all.push(model);
  for (let left = 2 + random.below(2); left > 0; left--) {
    const type = depth < 2 && random.chance(0.4) ? modelOf(random, all, depth + 1) : 'string';
    model.fields.push({
      name: `f${left}`,
      type,
      size: random.below(50),
      isList: random.chance(0.3),
      doc: 'a',
    });
  }
  return model;
}

const CHANGES: ((field: Model['fields'][number]) => unknown)[] = [
  (field) => (field.name += 'x'),
  (field) => (field.doc += 'x'),
  (field) => field.size++,
  (field) => (field.isList = !field.isList),
  (field) => (field.type = field.type === 'string' ? 'boolean' : 'string'),
];

/** Writes models in random spellings, and registers the parts that it moves to references. */
function speller(random: SimRandom, registry: ReturnType<typeof newRegistry>, type: Type) {
  let subjects = 0;
  const either = <T>(a: T, b: T) => (random.chance(0.5) ? a : b);
  const shuffled = <T>(list: T[]) =>
    list
      .map((each) => ({ each, at: random.float() }))
      .sort((a, b) => a.at - b.at)
      .map(({ each }) => each);
  const text = (value: unknown): string => {
    if (typeof value === 'number') return either(`${value}`, either(`${value}.0`, `${value * 10}e-1`));
    if (Array.isArray(value)) return `[${value.map(text).join(either(',', ' , '))}]`;
    if (typeof value !== 'object') return JSON.stringify(value).replace('a', either('a', '\\u0061'));
    const members = shuffled(Object.entries(value as object));
    return `{${members.map(([key, member]) => `"${key}":${either('', '\n ')}${text(member)}`)}}`;
  };
  type References = Content['references'][number][];
  const inner = async (of: string | Model, outer: string, references: References): Promise<unknown> => {
    if (typeof of === 'string')
      return type === 'AVRO' ? either<unknown>(of, { type: of }) : { type: either<unknown>(of, [of]) };
    if (random.chance(0.5)) return definition(of, outer, references);
    const subject = `part-${subjects++}`;
    await registry.register(await spell(of), subject);
    const name = type === 'AVRO' ? `${of.namespace}.${of.name}` : `${subject}.json`;
    references.push({ name, subject, version: 1 });
    return type === 'JSON' ? { $ref: name } : of.namespace === outer ? either(name, of.name) : name;
  };
  const definition = async ({ name, namespace, fields }: Model, outer: string, references: References) => {
    const members = [];
    for (const field of fields) {
      const items = await inner(field.type, namespace, references);
      members.push({ ...field, schema: field.isList ? { type: 'array', items } : items });
    }
    if (type === 'JSON') {
      const properties = members.map(({ name, doc, size, schema }) => [
        name,
        { description: doc, anyOf: [schema, { type: shuffled(['null', 'number']), maximum: size }] },
      ]);
      const required = shuffled(fields.map((field) => field.name));
      return { title: name, properties: Object.fromEntries(properties), required };
    }
    const short = namespace === outer ? either({ name }, { name, namespace }) : { name, namespace };
    return {
      ...either(short, { name: `${namespace}.${name}` }),
      ...{ type: 'record', aliases: shuffled([`${name}a`, `${namespace}.${name}b`]), one: 'a', two: 'b' },
      fields: members.map(({ name, doc, size, schema }) => ({
        ...{ name, doc, type: ['double', schema], default: size },
        ...either({}, { order: 'ascending' }),
      })),
    };
  };
  const spell = async (model: Model): Promise<Content> => {
    const references: References = [];
    const schema = text(await definition(model, '', references));
    return { type, schema, references: shuffled(references) };
  };
  return spell;
}

for (const type of ['AVRO', 'JSON'] as const)
  it(`every spelling of a generated ${type} schema gets its id, and no changed schema does`, async () => {
    for (const seed of sweep(seedRange(1, 20), 2)) {
      const [random, registry, all] = [new SimRandom(seed), newRegistry(), [] as Model[]];
      const [model, spell] = [modelOf(random, all), speller(random, registry, type)];
      const { id } = await registry.register(await spell(model));
      for (const change of CHANGES) {
        const same = await spell(model);
        assert.equal((await registry.lookUp(same)).id, id, `seed ${seed}`);
        assert.equal((await registry.register(same)).id, id, `seed ${seed}`);
        const [changed, parts] = structuredClone([model, all] as const);
        const field = parts[random.below(parts.length)]?.fields[random.below(2)];
        assert.ok(field);
        change(field);
        const other = await spell(changed);
        await assert.rejects(registry.lookUp(other), { code: 40403 }, `seed ${seed}`);
        assert.notEqual((await registry.register(other)).id, id, `seed ${seed}`);
      }
    }
  });

describe('a subject with two spellings of one schema', () => {
  const avro = (schema: string): Content => ({ type: 'AVRO', schema, references: [] });
  const part = '{"type":"fixed","name":"F","size":1}';
  const inlined = avro(`["null",${part}]`);
  const named = { ...avro('["null","F"]'), references: [{ name: 'F', subject: 'f', version: 1 }] };

  it('keeps the id of each', async () => {
    const { state, register, lookUp } = newRegistry();
    await register(avro(part), 'f');
    const spellings = [
      named,
      inlined,
      avro('{"type":"int","a":1,"b":2}'),
      avro('{"type":"int","b":2,"a":1}'),
    ];
    for (const [at, content] of spellings.entries())
      state.apply(schemaRecord({ subject: 'a', version: at + 1, id: at + 10, deleted: false, ...content }));
    for (const [at, content] of spellings.entries())
      assert.deepEqual([(await lookUp(content)).id, (await register(content)).id], [at + 10, at + 10]);
  });

  it('results from a registration that names the next version', async () => {
    const { register } = newRegistry();
    await register(avro(part), 'f');
    await register(inlined);
    assert.deepEqual((await register(named, 'a', 2)).references, named.references);
  });
});

describe('JSON schemas are different', () => {
  const recursive = (to: string) => `{"items":{"title":"a","items":{"$ref":"${to}"}}}`;
  const draft = (name: string) => `"$schema":"https://json-schema.org/draft/${name}/schema"`;
  /** Two schemas, or one schema with two versions of its reference `r`. */
  const CASES: Record<string, [string, string, string?]> = {
    'if a long number differs': ['{"const":9007199254740993}', '{"const":9007199254740992}'],
    'if a number becomes a string': ['{"const":1}', '{"const":"\\u00001e0"}'],
    'if the order in a constant differs': ['{"const":{"enum":[1,2]}}', '{"const":{"enum":[2,1]}}'],
    'if the draft differs': ['{"type":"array"}', `{${draft('2020-12')},"type":"array"}`],
    'if an unused definition differs': ['{"definitions":{"a":true}}', '{"definitions":{"a":false}}'],
    'if a recursion has another target': [recursive('#'), recursive('#/items')],
    'if a boolean target differs': ['true', 'false', '{"items":{"$ref":"r"}}'],
    'if the target of an unused definition differs': ['true', 'false', '{"definitions":{"a":{"$ref":"r"}}}'],
    'if a dynamic target differs': ['true', 'false', `{${draft('2020-12')},"$dynamicRef":"r"}`],
  };
  for (const [name, [first, second, referring]] of Object.entries(CASES))
    it(name, async () => {
      const { register } = newRegistry();
      for (const [at, schema] of [first, second].entries()) {
        const subject = referring === undefined ? 'a' : 'r';
        const { version } = await register({ type: 'JSON', schema, references: [] }, subject);
        assert.equal(version, at + 1);
        if (referring === undefined) continue;
        const references = [{ name: 'r', subject, version }];
        assert.equal((await register({ type: 'JSON', schema: referring, references })).version, at + 1);
      }
    });
});

it('a JSON schema with a long chain of shared references is registered and found', async () => {
  const { register, lookUp } = newRegistry();
  for (const length of [40, 400]) {
    const link = (at: number) => ({ $ref: `#/definitions/${(at + 1) % length}` });
    const definitions = {
      ...Array.from({ length }, (_, at) => ({ anyOf: [{ items: link(at) }, { items: link(at) }] })),
    };
    const spelled = (type: unknown): Content => ({
      ...{ type: 'JSON', references: [] },
      schema: JSON.stringify({ type, items: link(0), definitions }),
    });
    const { id } = await register(spelled('array'));
    assert.equal((await lookUp(spelled(length === 40 ? ['array'] : 'array'))).id, id);
  }
});
