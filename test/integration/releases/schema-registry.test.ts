import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createConsumer } from '../../../src/clients/index.ts';
import {
  avroSerde,
  createSchemaRegistry,
  jsonSchemaSerde,
  protobufSerde,
} from '../../../src/clients/schema-registry/index.ts';
import { ENDINGS, Recording, releasesWith } from '../../support/releases.ts';

const SERDES = { avroSerde, jsonSchemaSerde, protobufSerde };

interface Response {
  readonly status: number;
  readonly body: { readonly error_code?: number; readonly id?: number; readonly version?: number };
}

/** What `tools/golden/release-data/registry.mjs` has stored. */
interface Stored {
  readonly records: readonly {
    topic: string;
    serde: keyof typeof SERDES;
    values: readonly object[];
  }[];
  readonly responses: Readonly<Record<string, Response>>;
  /** The id of a schema that was deleted permanently. */
  readonly highestId: number;
}

async function request(url: string, method: string, path: string, body?: object): Promise<Response> {
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(url + path, { method, headers, body: body ? JSON.stringify(body) : null });
  return { status: response.status, body: (await response.json()) as Response['body'] };
}

/** Later releases may add members to a response, and may reword an error. */
function assertResponse(found: Response, wanted: Response, path: string): void {
  assert.equal(found.status, wanted.status, path);
  if (wanted.status !== 200) assert.equal(found.body.error_code, wanted.body.error_code, path);
  else
    assert.deepEqual(
      found.body,
      Array.isArray(wanted.body) ? wanted.body : { ...found.body, ...wanted.body },
      path,
    );
}

async function assertRecords(url: string, bootstrapServers: string, { records }: Stored): Promise<void> {
  const registry = createSchemaRegistry({ url, timeoutMs: 60_000 });
  for (const { topic, serde, values } of records) {
    const valueDeserializer = SERDES[serde]<object>(registry);
    await using consumer = createConsumer({
      bootstrapServers,
      autoOffsetReset: 'earliest',
      valueDeserializer,
    });
    consumer.assign([{ topic, partition: 0 }]);
    const found = [];
    while (found.length < values.length) found.push(...(await consumer.poll()).map(({ value }) => value));
    assert.deepEqual(JSON.parse(JSON.stringify(found)), values, topic);
  }
}

async function assertContinues(url: string, { responses, highestId }: Stored): Promise<void> {
  const schema = JSON.stringify({ type: 'record', name: 'Other', fields: [{ name: 'x', type: 'int' }] });
  const register = async (subject: string, body: object = { schema }) =>
    (await request(url, 'POST', `/subjects/${subject}/versions`, body)).body;
  for (const format of ['avro', 'protobuf', 'json']) {
    const subject = `orders-${format}-value`;
    const { id, version, ...definition } =
      responses[`/subjects/${subject}/versions/2?deleted=true`]?.body ?? {};
    const again = await register(subject, definition);
    assert.deepEqual([again.id, again.version], [id, version], `${subject} keeps its id and version`);
    const referenced = await request(url, 'DELETE', `/subjects/money-${format}/versions/1`);
    assert.equal(referenced.body.error_code, 42206, `money-${format} is still referenced`);
  }
  assert.equal((await register('orders-avro-value')).error_code, 409);
  assert.equal((await register('frozen')).error_code, 42205);
  const added = await register('changing');
  assert.deepEqual([added.id, added.version], [highestId + 1, 4]);
  assert.equal((await register('retired')).version, 2);
  // Recorded from release 4 on.
  if (responses['/config/:.eu:'] === undefined) return;
  assert.equal((await register(':.eu:bills')).version, 2, "the context's level allows any change");
  const referenced = await request(url, 'DELETE', '/subjects/:.eu:money-avro/versions/1');
  assert.equal(referenced.body.error_code, 42206, 'the reference points into its own context');
}

describe('the schema registry on the topic of an earlier release', { timeout: 120_000 }, () => {
  for (const ending of ENDINGS) {
    for (const release of releasesWith(`services-${ending}`)) {
      it(`has every schema, level and mode, and continues the ids: release ${release}, ${ending}`, async () => {
        using recording = new Recording<{ registry: Stored }>(release, `services-${ending}`);
        await using servers = await recording.start('data');
        const { schemaRegistryUrl: url = '', bootstrapServers } = servers;
        const stored = recording.stored.registry;
        for (const [path, wanted] of Object.entries(stored.responses))
          assertResponse(await request(url, 'GET', path), wanted, path);
        await assertRecords(url, bootstrapServers, stored);
        await assertContinues(url, stored);
      });
    }
  }
});
