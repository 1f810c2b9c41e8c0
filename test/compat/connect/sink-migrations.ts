import assert from 'node:assert/strict';
import { postgresSink } from '../../../src/connect/connectors/postgres-sink/index.ts';
import type { Schema } from '../../../src/connect/core/record.ts';
import { openSinkTest, type SinkTest } from '../../../src/connect/testing/test-connector.ts';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import type { Postgres } from '../../../tools/peers/postgres.ts';

type Open = (table: string, settings?: Record<string, string>) => Promise<SinkTest>;
type Check = (postgres: Postgres, open: Open) => Promise<void>;

const EVOLVE = { 'auto.create': 'true', 'auto.evolve': 'true' };
const DATE: Schema = { type: 'int32', name: 'io.debezium.time.Date' };
const TIMESTAMP: Schema = { type: 'int64', name: 'io.debezium.time.Timestamp' };

function row(id: number, cells: Record<string, [Schema, unknown]>) {
  const entries = Object.entries<[Schema, unknown]>({ id: [{ type: 'int32' }, id], ...cells });
  const valueSchema: Schema = {
    type: 'struct',
    fields: entries.map(([name, [schema]]) => ({ name, schema })),
  };
  return { valueSchema, value: Object.fromEntries(entries.map(([name, [, value]]) => [name, value])) };
}

async function texts(postgres: Postgres, table: string, expression = 't'): Promise<string[]> {
  const rows = await postgres.query<{ text: string }>(
    `SELECT (${expression})::text AS text FROM ${table} t ORDER BY id`,
  );
  return rows.map(({ text }) => text);
}

const fillsAddedColumns: Check = async (postgres, open) => {
  const sink = await open('added', EVOLVE);
  const added = row(2, {
    plan: [{ type: 'string', default: "a'\\b" }, 'pro'],
    later: [{ type: 'int32', optional: true, default: 7 }, 7],
    at: [{ ...TIMESTAMP, default: 0 }, 1000],
  });
  await sink.put([row(1, {}), added, row(3, {})]);
  assert.deepEqual(await texts(postgres, 'added', `concat_ws('|', plan, later, at)`), [
    "a'\\b",
    'pro|7|1970-01-01 00:00:01',
    "a'\\b",
  ]);
};

const widensAndReplays: Check = async (postgres, open) => {
  const sink = await open('widened', EVOLVE);
  const old = (id: number) => row(id, { at: [DATE, 1], x: [{ type: 'float32' }, 0.1] });
  await sink.put([old(1)]);
  const wide = row(2, { at: [TIMESTAMP, 1000], x: [{ type: 'float64' }, 0.1] });
  const reader = await postgres.connect();
  await reader.query('BEGIN; TABLE widened');
  await assert.rejects(sink.put([wide]), { name: 'RetriableError', message: /lock timeout/ });
  await reader.end();
  await postgres.query('CREATE VIEW uses AS SELECT at FROM widened');
  await assert.rejects(sink.put([wide]), /TYPE timestamp failed: .*view/);
  await postgres.query('DROP VIEW uses');
  await sink.put([old(1), wide, old(3)]);
  assert.deepEqual(await texts(postgres, 'widened'), [
    '(1,"1970-01-02 00:00:00",0.10000000149011612)',
    '(2,"1970-01-01 00:00:01",0.1)',
    '(3,"1970-01-02 00:00:00",0.10000000149011612)',
  ]);
};

const refusesOrRounds: Check = async (postgres, open) => {
  await postgres.query('CREATE TABLE narrow (id int PRIMARY KEY, at date)');
  const wide = (id: number) => row(id, { at: [TIMESTAMP, 1000] });
  const chosen = await open('narrow', { ...EVOLVE, 'rounding.mode': 'round' });
  await chosen.put([wide(1)]);
  const migrated = await open('narrow');
  await migrated.put([row(2, { at: [DATE, 0] }), wide(3)]);
  assert.match(`${migrated.rejected[0]?.error}`, /date would round the value: change its type to timestamp/);
  assert.deepEqual(await texts(postgres, 'narrow'), ['(1,1970-01-01)', '(2,1970-01-01)']);
  await postgres.query('ALTER TABLE narrow ALTER at TYPE timestamp');
  await migrated.put([wide(3)]);
  assert.equal((await texts(postgres, 'narrow'))[2], '(3,"1970-01-01 00:00:01")');
  const rekeyed = await open('narrow', { 'pk.fields': 'id,at' });
  await assert.rejects(rekeyed.put([wide(4)]), /needs a primary key/);
};

async function writesExtensionTypes(postgres: Postgres, open: Open): Promise<string[]> {
  const named = (name: string, type: Schema['type'] = 'struct'): Schema => ({
    type,
    name: `io.debezium.data.${name}`,
  });
  const point = { wkb: Buffer.from('0101000000000000000000f03f0000000000000040', 'hex'), srid: 4326 };
  const dense: Schema = { ...named('DoubleVector', 'array'), items: { type: 'float64' } };
  await (await open('arrays', EVOLVE)).put([row(1, { a: [dense, [1, 2.5]] })]);
  assert.deepEqual(await texts(postgres, 'arrays', 'a'), ['{1,2.5}']);
  const available = await postgres.query<{ name: string }>(
    `SELECT name FROM pg_available_extensions WHERE name IN ('vector', 'postgis')`,
  );
  for (const { name } of available) {
    await postgres.query(`CREATE EXTENSION ${name}`);
    const sink = await open(`with_${name}`, EVOLVE);
    if (name === 'vector') {
      const sparse = { dimensions: 5, vector: new Map([[2, 0.5]]) };
      await sink.put([row(1, { a: [dense, [1, 2.5]], b: [named('SparseDoubleVector'), sparse] })]);
      assert.deepEqual(await texts(postgres, `with_${name}`, `concat(a, ' ', b)`), ['[1,2.5] {2:0.5}/5']);
    } else {
      await sink.put([
        row(1, { a: [named('geometry.Geometry'), point], b: [named('geometry.Geography'), point] }),
      ]);
      assert.deepEqual(
        await texts(postgres, `with_${name}`, `concat_ws(' ', ST_AsEWKT(a), pg_typeof(b), ST_AsEWKT(b))`),
        ['SRID=4326;POINT(1 2) geography SRID=4326;POINT(1 2)'],
      );
    }
  }
  return available.map(({ name }) => name);
}

/** Returns the extensions that the server has, whose types were checked too. */
export async function checkSinkMigrations(postgres: Postgres): Promise<string[]> {
  const env = createNodeEnv({ logLevel: 'silent' });
  const sinks: SinkTest[] = [];
  const open: Open = async (table, settings) => {
    const sink = await openSinkTest(env, postgresSink, {
      name: `sink-${sinks.length}`,
      'connection.url': postgres.jdbcUrl(),
      'connection.user': postgres.user,
      'connection.password': postgres.password,
      'table.name.format': table,
      'insert.mode': 'upsert',
      'pk.mode': 'record_value',
      'pk.fields': 'id',
      ...settings,
    });
    sinks.push(sink);
    return sink;
  };
  try {
    for (const check of [fillsAddedColumns, widensAndReplays, refusesOrRounds]) await check(postgres, open);
    return await writesExtensionTypes(postgres, open);
  } finally {
    for (const sink of sinks) await sink.close();
  }
}
