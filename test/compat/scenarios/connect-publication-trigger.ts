import assert from 'node:assert/strict';
import { join } from 'node:path';
import { postgresSource } from '../../../src/connect/connectors/postgres-source/connector.ts';
import { ProgressTracker } from '../../../src/connect/core/progress.ts';
import { openSourceTest } from '../../../src/connect/testing/test-connector.ts';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { POSTGRES_VERSIONS, Postgres } from '../../../tools/peers/postgres.ts';
import { captureSettings } from '../connect/capture-rig.ts';
import type { Scenario } from '../scenario.ts';

const env = createNodeEnv({ logLevel: 'silent' });
const keyed = (name: string): string => `CREATE TABLE ${name} (id int PRIMARY KEY);`;
const TREE =
  'CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE t PARTITION OF p FOR VALUES IN (1);';
const INDEXED =
  'CREATE TABLE t (id int NOT NULL); CREATE UNIQUE INDEX i ON t (id); ALTER TABLE t REPLICA IDENTITY USING INDEX i;';

/** A migration that leaves `t` writable, the tables of the publication afterwards, and those with publish.via.partition.root. */
const MIGRATIONS: readonly (readonly [string, string, string?])[] = [
  [keyed('t'), 't'],
  ['CREATE TABLE t (id int)', ''],
  ['CREATE TABLE t (id int PRIMARY KEY DEFERRABLE)', ''],
  ['CREATE TEMP TABLE t (id int PRIMARY KEY)', ''],
  ['CREATE UNLOGGED TABLE t (id int PRIMARY KEY)', ''],
  ['CREATE TABLE t AS SELECT 1 AS id; ALTER TABLE t REPLICA IDENTITY FULL', 't'],
  [`${keyed('t')} ALTER TABLE t DROP CONSTRAINT t_pkey`, ''],
  [`${keyed('t')} ALTER TABLE t DROP id`, ''],
  [`${keyed('t')} ALTER TABLE t REPLICA IDENTITY NOTHING`, ''],
  [`${keyed('t')} CREATE TABLE child () INHERITS (t)`, 't'],
  [INDEXED, 't'],
  [`${INDEXED} DROP INDEX i`, ''],
  ['CREATE DOMAIN d int; CREATE TABLE t (id d PRIMARY KEY); DROP DOMAIN d CASCADE', ''],
  [`${keyed('t')} ${keyed('u')} alter table if exists only public.T set unlogged`, 'u'],
  [`${keyed('t')} ${keyed('"a ""b"')} ALTER TABLE "a ""b" ADD n int, SET UNLOGGED`, 't'],
  [`${keyed('t')} DO $$ BEGIN EXECUTE format('ALTER TABLE public.%I SET UNLOGGED', 't'); END $$`, ''],
  [`${keyed('t')} ALTER TABLE t SET UNLOGGED; ALTER TABLE t SET LOGGED; ALTER TABLE t ADD n int`, 't'],
  [`${keyed('t')} ${keyed('u')} ALTER TABLE u ADD n int; SELECT 'ALTER TABLE t SET UNLOGGED'`, 't,u'],
  [`${keyed('u')} CREATE TABLE t (PRIMARY KEY (id)) INHERITS (u); ALTER TABLE u DROP id`, ''],
  [`CREATE TEMP TABLE pg_publication (); CREATE TEMP TABLE pg_locks (); ${keyed('t')}`, 't'],
  [`RESET ROLE; SET session_replication_role = replica; ${keyed('t')}`, 't'],
  [`RESET ROLE; SET search_path = s; CREATE SCHEMA s ${keyed('t')}`, 't'],
  [TREE, 't', 'p'],
  [`${TREE} ALTER TABLE p DETACH PARTITION t`, 't', 'p,t'],
  [`${TREE} ALTER TABLE p DROP CONSTRAINT p_pkey`, ''],
  [`${TREE} CREATE TABLE u (id int NOT NULL); ALTER TABLE p ATTACH PARTITION u DEFAULT`, 't,u', 'p'],
  [`${TREE} CREATE TABLE u PARTITION OF p DEFAULT; ALTER TABLE t REPLICA IDENTITY NOTHING`, 'u'],
];

/** A session of a role that may not change publications. */
async function application(postgres: Postgres) {
  const client = await postgres.connect();
  const warnings: unknown[] = [];
  client.on('notice', ({ severity, message }) => severity === 'WARNING' && warnings.push(message));
  await client.query('SET ROLE application');
  const tablesOf = async (publication: string): Promise<string> => {
    const { rows } = await client.query(`SELECT prrelid::regclass::text AS name FROM pg_publication_rel
      JOIN pg_catalog.pg_publication p ON p.oid = prpubid WHERE pubname = '${publication}' ORDER BY 1`);
    return rows.map(({ name }) => name).join();
  };
  return {
    sql: (text: string) => client.query(text),
    warnings,
    tablesOf,
    [Symbol.asyncDispose]: () => client.end(),
  };
}

/** Starts and stops a connector with the trigger. Returns its warnings. */
async function runOnce(
  postgres: Postgres,
  name: string,
  own: Record<string, string | undefined> = {},
): Promise<string> {
  const progress = new ProgressTracker(env.clock, env.log);
  const given = {
    'topic.prefix': name,
    'slot.name': name,
    'publication.name': name,
    'publication.event.trigger': 'true',
    ...own,
  };
  const settings = captureSettings(
    postgres,
    Object.fromEntries(Object.entries(given).filter(([, value]) => value)),
  );
  const open: typeof postgresSource.open = (config, context) =>
    postgresSource.open(config, { ...context, progress });
  await (await openSourceTest(env, { ...postgresSource, open }, settings)).close();
  return `${progress.report().warnings ?? ''}`;
}

/** Removes the trigger of `name`, and then all that the check has created. */
async function cleanUp(postgres: Postgres, name: string): Promise<void> {
  await runOnce(postgres, name, { 'publication.event.trigger': 'false' });
  const left = await postgres.query(`SELECT evtname::text FROM pg_event_trigger
    UNION SELECT nspname FROM pg_namespace WHERE nspname ^@ 'streamkeeper'
    UNION SELECT description FROM pg_description WHERE description ~ '"filters"'`);
  assert.deepEqual(left, []);
  await postgres.query(`DROP OWNED BY application; GRANT ALL ON SCHEMA public TO application;
    DROP PUBLICATION ${name}, ${name}_inserts; SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots`);
}

const NAMES = ['orders', '"Orders_2"', 'orders_old', 'tags', '"a-b"', '"订单"', 'streamkeeper_sink_keys'];

/** A filter, and the tables of `NAMES` that it selects. */
const FILTERS: readonly (readonly [string, string, string])[] = [
  ['table.include.list', 'public.orders', 'orders'],
  ['table.include.list', String.raw`PUBLIC\.orders(_\d{1})?,public[.]订单`, '"Orders_2","订单",orders'],
  ['table.include.list', String.raw`^public\.(?!orders)[a-z-]+?$`, '"a-b",tags'],
  ['table.exclude.list', String.raw`.*_old|.*\W,public.(?:tags|[^o].b)`, '"Orders_2",orders'],
  ['schema.include.list', 'pub', ''],
  ['schema.exclude.list', 'pub.*', ''],
];

async function selectsTables(postgres: Postgres): Promise<void> {
  await using app = await application(postgres);
  await using other = await application(postgres);
  for (const [key, patterns, selected] of FILTERS) {
    assert.equal(await runOnce(postgres, 'chosen', { [key]: patterns }), '');
    await app.sql(`BEGIN; ${NAMES.map(keyed).join('')}`);
    assert.deepEqual([patterns, await app.tablesOf('chosen'), app.warnings], [patterns, selected, []]);
    await app.sql('ROLLBACK');
  }

  await runOnce(postgres, 'chosen', { 'table.include.list': 'public.orders' });
  await app.sql(`BEGIN; ${keyed('orders')}`);
  await other.sql(
    `BEGIN; ${TREE} ${keyed('tags')} ALTER TABLE tags DROP CONSTRAINT tags_pkey, ADD PRIMARY KEY (id)`,
  );
  const { rows: locks } = await other.sql(
    `SELECT FROM pg_locks WHERE pid = pg_backend_pid() AND classid = 'pg_publication'::regclass`,
  );
  assert.deepEqual([locks, await other.tablesOf('chosen'), other.warnings], [[], '', []]);
  await app.sql('ROLLBACK');
  await other.sql('ALTER TABLE tags RENAME TO orders; COMMIT');
  assert.equal(await other.tablesOf('chosen'), 'orders');

  const quoted = { 'table.include.list': String.raw`\Qpublic.orders\E` };
  assert.match(await runOnce(postgres, 'chosen', quoted), /publishes all tables, because it cannot evaluate/);
  await app.sql(keyed('tags'));
  assert.equal(await app.tablesOf('chosen'), 'orders,t,tags');
  await runOnce(postgres, 'chosen', { ...quoted, 'publication.event.trigger': 'false' });
  assert.equal(await app.tablesOf('chosen'), 'orders');
  await cleanUp(postgres, 'chosen');
}

async function sharesPublication(postgres: Postgres): Promise<void> {
  await using app = await application(postgres);
  const select = (slot: string, tables: string, more = {}) =>
    runOnce(postgres, slot, {
      'publication.name': 'first',
      'table.include.list': `public.[${tables}]`,
      ...more,
    });
  await select('first', 'ab');
  await select('second', 'bc');
  await app.sql(['a', 'b', 'c', 'd'].map(keyed).join(''));
  assert.equal(await app.tablesOf('first'), 'a,b,c');
  await select('first', 'a');
  assert.equal(await app.tablesOf('first'), 'a,b,c');
  await select('second', 'c', { 'publication.event.trigger': 'false' });
  assert.equal(await app.tablesOf('first'), 'a,c');
  await cleanUp(postgres, 'first');
}

async function keepsUsersAdditions(postgres: Postgres): Promise<void> {
  await using app = await application(postgres);
  const select = (tables: string, more = {}) =>
    runOnce(postgres, 'edited', { 'table.include.list': `public.[${tables}]`, ...more });
  await select('ab');
  const [{ comment } = {}] = await postgres.query(
    `SELECT obj_description(oid, 'pg_publication') AS comment FROM pg_publication WHERE pubname = 'edited'`,
  );
  await postgres.query(`COMMENT ON PUBLICATION edited IS $text$streamkeeper: do not drop\n${comment}$text$`);
  await app.sql(['a', 'b', 'c'].map(keyed).join(''));
  assert.deepEqual([await app.tablesOf('edited'), app.warnings], ['a,b', []]);
  await postgres.query('ALTER PUBLICATION edited ADD TABLE c');
  await select('a');
  assert.equal(await app.tablesOf('edited'), 'a,c');
  await select('a', { 'publication.event.trigger': 'false' });
  assert.equal(await app.tablesOf('edited'), 'a,c');
  await cleanUp(postgres, 'edited');
}

async function followsOtherConnectors(postgres: Postgres): Promise<void> {
  await using app = await application(postgres);
  const select = (slot: string, tables: string, setting?: string) =>
    runOnce(postgres, slot, {
      'publication.name': 'first',
      'table.include.list': `public.[${tables}]`,
      'publication.event.trigger': setting,
    });
  await select('first', 'a', 'true');
  // Stands for an installed function that reads no filters.
  await postgres.query(`CREATE OR REPLACE FUNCTION streamkeeper_triggers.first() RETURNS event_trigger
    LANGUAGE plpgsql AS 'BEGIN END'`);
  await select('second', 'bc');
  await select('first', 'a', 'true');
  await app.sql(keyed('b'));
  assert.equal(await app.tablesOf('first'), 'b', 'the table of a connector that has not restarted joins');
  await postgres.query(`SELECT pg_drop_replication_slot('second')`);
  await select('first', 'a', 'true');
  await app.sql(keyed('c'));
  assert.equal(await app.tablesOf('first'), '', 'the tables of a deleted connector do not join');
  await cleanUp(postgres, 'first');
}

async function warnsOfOwner(postgres: Postgres): Promise<void> {
  const role = { 'database.user': 'former', 'database.password': 'former' };
  await postgres.query(`CREATE ROLE former LOGIN SUPERUSER REPLICATION PASSWORD 'former'`);
  assert.equal(await runOnce(postgres, 'owned', role), '');
  await postgres.query('ALTER ROLE former NOSUPERUSER');
  const [, remedy = assert.fail('no warning')] = (await runOnce(postgres, 'owned', role)).split(
    'superuser run',
  );
  await postgres.query(remedy);
  assert.equal(await runOnce(postgres, 'owned', role), '');
  await cleanUp(postgres, 'owned');
}

async function followsMigrations(postgres: Postgres, version: number): Promise<void> {
  await using app = await application(postgres);
  const generated = `${keyed('t')} ALTER TABLE t REPLICA IDENTITY FULL, ADD n int GENERATED ALWAYS AS (id)`;
  const migrations: (typeof MIGRATIONS)[number][] = [...MIGRATIONS, [`${generated} STORED`, 't']];
  // A publication cannot send a virtual column, so the identity would make the table unwritable.
  if (version >= 18) migrations.push([`${generated} VIRTUAL`, '']);
  for (const [migration, leaves, roots = leaves] of migrations) {
    await assert.doesNotReject(app.sql(`BEGIN; ${migration}; DELETE FROM t`), migration);
    assert.deepEqual(
      [migration, await app.tablesOf('leaves'), await app.tablesOf('roots'), app.warnings],
      [migration, leaves, roots, []],
    );
    assert.deepEqual((await app.sql('SHOW lock_timeout')).rows, [{ lock_timeout: '0' }]);
    await app.sql('ROLLBACK');
  }
}

async function allowsConcurrentMigrations(postgres: Postgres): Promise<void> {
  await using first = await application(postgres);
  await using second = await application(postgres);
  const names = Array.from({ length: 20 }, (_, n) => `t${n}`);
  const waiting = [...names];
  await Promise.all(
    [first, second].map(async ({ sql }) => {
      for (let name = waiting.pop(); name !== undefined; name = waiting.pop()) await sql(keyed(name));
    }),
  );
  assert.equal(await first.tablesOf('leaves'), names.toSorted().join());
  await first.sql(`BEGIN; ${keyed('slow')}`);
  await second.sql(`BEGIN; SET LOCAL statement_timeout = '1s'; ${keyed('hurried')} COMMIT`);
  assert.match(`${second.warnings}`, /another transaction is changing the publication/);
  // Each transaction now needs a lock of the other.
  await second.sql('BEGIN; LOCK t0');
  await Promise.all([first.sql('DELETE FROM t0; COMMIT'), second.sql(`${keyed('opposed')} COMMIT`)]);
}

async function survivesRestore(postgres: Postgres): Promise<void> {
  await postgres.query(`${keyed('t')} CREATE TABLE keyless (id int); INSERT INTO t VALUES (1)`);
  const dump = join(postgres.directory, 'dump');
  await postgres.runClient('pg_dump', '--format=custom', `--file=${dump}`, 'postgres');
  await postgres.query('CREATE DATABASE restored');
  for (const options of [['--jobs=4'], ['--clean'], ['--clean', '--table=t0']])
    await postgres.runClient('pg_restore', '--exit-on-error', '--dbname=restored', ...options, dump);
  const members = await postgres.query(
    `${keyed('fresh')} DELETE FROM keyless; DELETE FROM t0;
     SELECT FROM pg_publication_tables WHERE pubname = 'leaves' AND tablename IN ('t', 'fresh')`,
    'restored',
  );
  assert.equal(members.length, 2);
}

async function isHarmless(postgres: Postgres): Promise<void> {
  await using app = await application(postgres);
  await postgres.query(`CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'frozen'; END $$;
    CREATE EVENT TRIGGER refuse ON ddl_command_start WHEN TAG IN ('ALTER PUBLICATION') EXECUTE FUNCTION refuse()`);
  await app.sql(keyed('refused'));
  assert.match(`${app.warnings.splice(0)}`, /was not updated for public.refused: frozen/);
  await postgres.query(
    'DROP FUNCTION refuse CASCADE; DROP PUBLICATION leaves, roots, roots_inserts; CREATE PUBLICATION leaves',
  );
  await app.sql(keyed('afterwards'));
  assert.deepEqual([await app.tablesOf('leaves'), app.warnings], ['', []]);
}

export const connectPublicationTriggerScenario: Scenario = {
  name: 'PostgreSQL event trigger',
  shows:
    'without a running connector, the publication follows each migration of a selected table, and no migration or write fails',
  fullOnly: true,
  async run() {
    for (const version of POSTGRES_VERSIONS) {
      const postgres = await Postgres.create({}, version);
      try {
        await postgres.query('CREATE ROLE application; GRANT ALL ON SCHEMA public TO application');
        await selectsTables(postgres);
        await sharesPublication(postgres);
        await followsOtherConnectors(postgres);
        await keepsUsersAdditions(postgres);
        await warnsOfOwner(postgres);
        for (const name of ['leaves', 'roots'])
          await runOnce(postgres, name, { 'publish.via.partition.root': `${name === 'roots'}` });
        await followsMigrations(postgres, version);
        await allowsConcurrentMigrations(postgres);
        await survivesRestore(postgres);
        await isHarmless(postgres);
      } finally {
        await postgres.remove();
      }
    }
    return `${MIGRATIONS.length + 1} migrations on PostgreSQL ${POSTGRES_VERSIONS.join(' and ')}`;
  },
};
