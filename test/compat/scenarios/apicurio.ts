import assert from 'node:assert/strict';
import { join } from 'node:path';
import {
  type AsyncSerde,
  createConsumer,
  createProducer,
  type ProducerRecord,
  stringSerde,
} from '../../../src/clients/kafka/index.ts';
import {
  avroSerde,
  createSchemaRegistry,
  jsonSchemaSerde,
  protobufSerde,
  type SchemaDefinition,
  type SchemaRegistry,
  type SchemaType,
} from '../../../src/clients/schema-registry/index.ts';
import { Daemon } from '../../../tools/peers/process.ts';
import { freePorts } from '../../../tools/peers/targets.ts';
import { versions } from '../../../tools/peers/toolbox.ts';
import { until } from '../../../tools/until.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { SCHEMA_CASES, SHOP_SCHEMAS } from '../../support/schema-cases.ts';
import type { Context, Scenario } from '../scenario.ts';

const SERDES = { AVRO: avroSerde, PROTOBUF: protobufSerde, JSON: jsonSchemaSerde };
const TYPES = ['AVRO', 'PROTOBUF', 'JSON'] as const;
/** Apicurio's deserializer knows no nested Protobuf message as a record. */
const CASES = Object.entries(SCHEMA_CASES).filter(([name]) => name !== 'asbytes' && name !== 'nested');
/** Something of each value, as Java prints it. */
const SEEN_BY_JAVA = [
  /^AVRO\tavro\t.*"id": -9223372036854775808.*Grüße 😀.*"cents": 9007199254740993/m,
  /^PROTOBUF\tprotobuf\t.*"orderId":"18446744073709551615".*"at":"2023-11-14T22:13:20.000000005Z"/m,
  /^PROTOBUF\tsecond\t{"label":{"text":"x"}}$/m,
  /^JSON\tjson\t{"note":"Grüße 😀","price":{"cents":5}}$/m,
  ...TYPES.map((type) => new RegExp(`^${type}\ttombstone\tnull$`, 'm')),
];

/** Starts the registry, which stores all its state in topics of the broker. */
async function startApicurio(
  { toolbox }: Context,
  bootstrap: string,
  port: number,
  dir: string,
): Promise<Daemon> {
  const [managementPort] = await freePorts(1);
  const properties = Object.entries({
    'quarkus.http.host': '127.0.0.1',
    'quarkus.http.port': port,
    'quarkus.management.host': '127.0.0.1',
    'quarkus.management.port': managementPort,
    'apicurio.storage.kind': 'kafkasql',
    'apicurio.kafkasql.bootstrap.servers': bootstrap,
  }).map(([key, value]) => `-D${key}=${value}`);
  const args = [
    '-XX:TieredStopAtLevel=1',
    '-XX:+UseSerialGC',
    '-Xmx512m',
    ...properties,
    '-jar',
    await toolbox.apicurio(),
  ];
  return new Daemon(await toolbox.java21(), args, { logFile: join(dir, 'apicurio.log') });
}

async function write(
  bootstrapServers: string,
  valueSerializer: AsyncSerde<unknown>,
  record: ProducerRecord<string, unknown>,
) {
  await using producer = createProducer({ bootstrapServers, valueSerializer });
  await producer.send({ partition: 0, ...record });
}

/** Apicurio's serdes 3.1.7 find neither `money.proto` nor `money.json` from these schemas: both are put in there. */
function definitionOf(type: SchemaType): SchemaDefinition {
  const definition = SHOP_SCHEMAS.get(`${type}-value`) ?? assert.fail();
  if (type === 'AVRO') return definition;
  if (type === 'JSON') {
    const price = JSON.parse(String(SHOP_SCHEMAS.get('money.jsonschema')?.schema));
    const order = JSON.parse(String(definition.schema));
    return { type, schema: { ...order, properties: { ...order.properties, price } } };
  }
  const money = String(SHOP_SCHEMAS.get('money.proto')?.schema);
  const order = String(definition.schema).replace('import "money.proto";', '');
  return { type, schema: order + money.slice(money.indexOf('message')) };
}

async function writeOurs(bootstrap: string, registry: SchemaRegistry): Promise<void> {
  for (const [subject, definition] of SHOP_SCHEMAS) {
    if (subject.startsWith('money')) await registry.register(subject, definition);
  }
  for (const [key, { type, message, value }] of CASES) {
    const { schema, references } = definitionOf(type);
    // Apicurio's deserializer skips the message indexes, and takes the name from here.
    const headers = message === undefined ? {} : { 'apicurio.value.msgType': message.replace('shop.', '') };
    await write(bootstrap, SERDES[type](registry, { schema, references, name: message }), {
      topic: type,
      key,
      value,
      headers,
    });
  }
  for (const topic of TYPES)
    await write(bootstrap, SERDES[topic](registry), { topic, key: 'tombstone', value: null });
}

async function readEcho(bootstrapServers: string, registry: SchemaRegistry, type: SchemaType): Promise<void> {
  await using consumer = createConsumer({
    bootstrapServers,
    autoOffsetReset: 'earliest',
    keyDeserializer: stringSerde,
    valueDeserializer: SERDES[type](registry),
  });
  consumer.assign([{ topic: `${type}-echo`, partition: 0 }]);
  const read: [string | null, unknown][] = [];
  for await (const { key, value } of consumer) if (read.push([key, value]) && value === null) break;
  const written = CASES.filter(([, one]) => one.type === type).map(([key, { value }]) => [key, value]);
  assert.deepEqual(read, [...written, ['tombstone', null]]);
}

/** The calls that serdes do not make, and the errors that they distinguish. */
async function askAround(url: string, registry: SchemaRegistry): Promise<void> {
  const person = (...fields: object[]) =>
    ({ type: 'AVRO', schema: { type: 'record', name: 'Person', fields } }) as const;
  const id = await registry.register('people', person());
  const rule = await fetch(`${url}/config/people`, {
    method: 'PUT',
    headers: { 'content-type': 'application/json' },
    body: '{"compatibility":"BACKWARD"}',
  });
  assert.equal(rule.status, 200);
  const [breaking, harmless] = [
    person({ name: 'a', type: 'int' }),
    person({ name: 'a', type: 'int', default: 0 }),
  ];
  assert.equal((await registry.lookUp('people', person())).id, id);
  assert.equal(await registry.isCompatible('people', breaking), false);
  assert.equal(await registry.isCompatible('people', harmless), true);
  await assert.rejects(registry.register('people', breaking), { code: 'INCOMPATIBLE' });
  await assert.rejects(registry.lookUp('people', harmless), { code: 'NOT_FOUND', errorCode: 40403 });
  const next = await registry.register('people', harmless);
  assert.deepEqual(await registry.versions('people'), [1, 2]);
  assert.equal((await registry.version('people')).id, next);
  assert.ok((await registry.subjects()).includes('people'));
  await assert.rejects(registry.version('nobody'), { code: 'NOT_FOUND', errorCode: 40401 });
  await assert.rejects(registry.version('people', 9), { code: 'NOT_FOUND', errorCode: 40402 });
  await assert.rejects(registry.schema({ id: 99_999 }), { code: 'NOT_FOUND', errorCode: 40403 });
}

export const apicurioScenario: Scenario = {
  name: `schema registry: Apicurio ${versions.apicurio}`,
  shows:
    "a registry that keeps its schemas in the broker; our serdes and Apicurio's for Java exchange records both ways",
  fullOnly: true,
  sharesNothing: true,
  plan: { minutes: 3 },
  async run(context) {
    const { toolbox } = context;
    const sources = ['test/compat/java/ApicurioEcho.java'];
    const classPath = await toolbox.compileJava('apicurio', await toolbox.apicurioSerdes(), sources);
    const { bootstrap } = await context.shared();
    const [port = 0] = await freePorts(1);
    const apis = `http://127.0.0.1:${port}/apis`;
    const url = `${apis}/ccompat/v7`;
    const workspace = new Workspace('apicurio');
    let server = await startApicurio(context, bootstrap, port, workspace.path);
    try {
      await server.shows(/Listening on/, 300_000);
      const registry = createSchemaRegistry({ url, retries: 8, timeoutMs: 60_000 });
      await writeOurs(bootstrap, registry);
      await askAround(url, registry);
      context.say('ours are written');
      const { stdout } = await toolbox.java(classPath, 'ApicurioEcho', [bootstrap, `${apis}/registry/v3`], {
        timeoutMs: 300_000,
      });
      for (const line of SEEN_BY_JAVA) assert.match(stdout, line);
      context.say("Java's are written");

      await server.stop('SIGKILL');
      server = await startApicurio(context, bootstrap, port, workspace.path);
      // It says that it has no such schema while it still reads its journal.
      const last = `${url}/subjects/PROTOBUF-echo-value/versions/latest`;
      const isBack = () =>
        fetch(last).then(
          ({ ok }) => ok,
          () => false,
        );
      await until('the registry has its schemas back', isBack, { withinMs: 300_000, everyMs: 500 });
      for (const type of TYPES) await readEcho(bootstrap, createSchemaRegistry({ url }), type);
      return `${CASES.length + TYPES.length} records each way; Java's were read after a kill of the registry, which got its schemas back from the broker`;
    } finally {
      await server.stop('SIGKILL');
      workspace.remove();
    }
  },
};
