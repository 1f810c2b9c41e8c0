import assert from 'node:assert/strict';
import { it } from 'node:test';
import { avroSerde, SchemaRegistry, schemaIdOf } from '../../../../src/clients/schema-registry/index.ts';
import type { Simulation } from '../../../../src/env/sim/simulation.ts';
import { jsonResponse, MockSchemaRegistry } from '../../../support/mock-schema-registry.ts';
import { onStage, polled, T0, valuesOf } from './serde-stage.ts';
// A simulation does not wait for modules to load.
import '../../../support/compiled-schema.ts';

const OUTAGE_MS = 600_000;
const INTERVAL_MS = 10_000;
/** Above a round trip through the broker, and below any wait or backoff of the registry client. */
const MAX_LATENCY_MS = 100;
const schema = { type: 'record', name: 'Order', fields: [{ name: 'id', type: 'int' }] };

const responding =
  (response: ReturnType<NonNullable<MockSchemaRegistry['intercept']>>) => (mock: MockSchemaRegistry) => {
    mock.intercept = () => response;
  };

const OUTAGES: Record<string, (mock: MockSchemaRegistry, sim: Simulation) => unknown> = {
  'refuses connections': (mock) => mock.close(),
  'is unreachable': (_, sim) => sim.network.isolate('registry'),
  hangs: responding(new Promise(() => undefined)),
  fails: responding(jsonResponse(500, { error_code: 50001 })),
  'rejects the credentials': responding(jsonResponse(401, { error_code: 401 })),
  'is replaced by an error page': responding({ status: 404, body: '<html>' }),
};

for (const [name, begin] of Object.entries(OUTAGES)) {
  it(`no record fails or is delayed while the registry ${name} for ten minutes`, () =>
    onStage(async (stage) => {
      const { sim, env } = stage;
      const mock = await MockSchemaRegistry.start(sim.host('registry').env, { host: 'registry' });
      mock.add('t-value', { type: 'AVRO', schema });
      const client = () => new SchemaRegistry(env, { url: mock.url });
      const latest = avroSerde(client());
      const producers = [
        latest,
        avroSerde(client(), { schema }),
        avroSerde(client(), { schema, autoRegister: false }),
      ].map((valueSerializer) => stage.producer({ valueSerializer }));
      const consumer = stage.consumer({ valueDeserializer: avroSerde(client()) });
      consumer.assign([T0]);
      const roundTrip = async (id: number) => {
        await Promise.all(producers.map((producer) => producer.send({ ...T0, value: { id } })));
        assert.deepEqual(valuesOf(await polled(consumer, 3)), [{ id }, { id }, { id }]);
      };
      await roundTrip(0);

      await begin(mock, sim);
      const warnings = new Set();
      for (let id = 1; id <= OUTAGE_MS / INTERVAL_MS; id++) {
        await stage.later(INTERVAL_MS, undefined);
        const startMs = sim.nowMs;
        await roundTrip(id);
        assert.ok(sim.nowMs - startMs < MAX_LATENCY_MS, `record ${id} took ${sim.nowMs - startMs} ms`);
        for (const line of sim.logLines) if (line.text.includes('cannot refresh')) warnings.add(line);
      }
      assert.ok(warnings.size >= 5 && warnings.size <= 10, `${warnings.size} warnings`);

      if (name === 'refuses connections') return;
      mock.intercept = undefined;
      sim.network.heal();
      const next = mock.add('t-value', { type: 'AVRO', schema: { ...schema, doc: 'second' } });
      for (let round = 0; round < 6; round++) await roundTrip(await stage.later(INTERVAL_MS, round));
      assert.equal(
        schemaIdOf(await latest.serializeAsync({ id: 0 }, { topic: 't', part: 'value', headers: [] })),
        next,
      );
    }, 2 * OUTAGE_MS));
}

it('a value that an expired version refuses waits for a slow refresh, but not during a known outage', () =>
  onStage(async (stage) => {
    const { sim, env } = stage;
    const mock = await MockSchemaRegistry.start(sim.host('registry').env, { host: 'registry' });
    mock.add('t-value', { type: 'AVRO', schema });
    // Delays each request.
    const auth = { token: () => stage.later(400, 'token') };
    const client = new SchemaRegistry(env, {
      url: mock.url,
      auth,
      latestTtlMs: 1000,
      failureTtlMs: 500,
      retries: 0,
    });
    const choice = { subject: 't-value' };
    await client.encode(choice, { id: 1 });
    const fields = [...schema.fields, { name: 'note', type: 'string', default: '' }];
    const next = mock.add('t-value', { type: 'AVRO', schema: { ...schema, fields } });
    const value = await stage.later(3000, { id: 1, note: 'gift' });
    const encoded = await Promise.all([
      avroSerde(client).serializeAsync(value, { topic: 't', part: 'value', headers: [] }),
      client.encode(choice, value),
      client.encodeJson(choice, JSON.stringify(value)),
    ]);
    assert.deepEqual(
      encoded.map((bytes) => schemaIdOf(bytes)),
      [next, next, next],
    );

    mock.intercept = () => jsonResponse(500, { error_code: 50001 });
    for (const waits of [true, false]) {
      await stage.later(3000, undefined);
      const startMs = sim.nowMs;
      await assert.rejects(client.encode(choice, { id: 'text' }), { code: 'INVALID_VALUE' });
      assert.equal(sim.nowMs - startMs > MAX_LATENCY_MS, waits);
    }
    client.close();
  }));
