import assert from 'node:assert/strict';
import pg from 'pg';
import { createAdmin, createProducer } from '../../../src/clients/index.ts';
import { type ConnectWorker, startOurConnect } from '../../../tools/peers/connect.ts';
import { PgBouncer } from '../../../tools/peers/pgbouncer.ts';
import { Postgres } from '../../../tools/peers/postgres.ts';
import { startOurs } from '../../../tools/peers/targets.ts';
import { until } from '../../../tools/until.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { putConnector, topicReader } from '../connect/capture-rig.ts';
import { PostgresProxy } from '../connect/postgres-proxy.ts';
import { checkReplicaSink } from '../connect/sink-replica.ts';
import { type Rig, type Row, shows, WAIT } from '../connect/sink-rig.ts';
import type { Scenario } from '../scenario.ts';

const UPSERT = { 'insert.mode': 'upsert', 'pk.mode': 'record_key' };
/** What Debezium's sink needs for the same records. */
const MAX_ROUND_TRIPS = 123;
const WORKER = {
  'session.timeout.ms': '3000',
  'heartbeat.interval.ms': '500',
  'scheduled.rebalance.max.delay.ms': '0',
  'consumer.session.timeout.ms': '3000',
  'consumer.heartbeat.interval.ms': '500',
  'consumer.metadata.max.age.ms': '1000',
  'offset.flush.interval.ms': '600000',
  'key.converter.schemas.enable': 'false',
  'value.converter.schemas.enable': 'false',
};

async function insertsOnce(rig: Rig): Promise<void> {
  const { postgres, proxy } = rig;
  const add = (id: number): Promise<unknown> => rig.send('events', [{ id }]);
  await postgres.query('CREATE TABLE events (id int CHECK (id > 0))');
  await add(1);
  await rig.sink('events', {
    topics: 'events',
    'errors.tolerance': 'all',
    'errors.deadletterqueue.topic.name': 'dead',
    'errors.deadletterqueue.topic.replication.factor': '1',
  });
  await rig.has('events', '1');
  proxy.losesCommit = true;
  await rig.send('events', [{ id: -1 }, { id: 2 }]);
  await rig.has('events', '1,2');
  await add(3);
  await rig.has('events', '1,2,3');
  assert.equal(proxy.losesCommit, false);

  await rig.worker.stop('SIGKILL');
  rig.worker = await rig.startWorker();
  await add(4);
  await rig.has('events', '1,2,3,4');
  await using reader = topicReader(rig.bootstrapServers, ['dead']);
  assert.equal(`${(await reader.poll({ timeoutMs: 10_000 }))[0]?.value}`, '{"id":-1}');

  // The state of a backup from after the first record.
  await postgres.query(
    'DELETE FROM events WHERE id > 1; UPDATE streamkeeper_sink_offsets SET next_offset = 1',
  );
  await add(5);
  await rig.has('events', '1,2,3,4,5');

  await postgres.query('DROP TABLE streamkeeper_sink_offsets');
  await add(6);
  await rig.has('events', '1,2,3,4,5,6');

  await rig.worker.call('PUT', '/connectors/events/stop');
  const reset = async (): Promise<boolean> =>
    (await rig.worker.call('DELETE', '/connectors/events/offsets')).status === 200;
  await until('the reset of the offsets', reset, WAIT);
  await postgres.query('TRUNCATE events');
  await rig.worker.call('PUT', '/connectors/events/resume');
  await rig.has('events', '1,2,3,4,5,6');

  await using admin = createAdmin({ bootstrapServers: rig.bootstrapServers });
  await admin.deleteTopics(['events']);
  await add(7);
  await rig.has('events', '1,2,3,4,5,6,7');
}

async function waitsForTablesAndKeys(rig: Rig): Promise<void> {
  const { postgres } = rig;
  await postgres.query(`CREATE TABLE users (id int PRIMARY KEY, email text UNIQUE);
    CREATE TABLE orders (id int PRIMARY KEY, buyer int REFERENCES users)`);
  await rig.send('orders', [{ id: 1, buyer: 2 }]);
  await rig.send('users', [{ id: 1, email: 'a' }]);
  await rig.sink('shop', { ...UPSERT, topics: 'orders,users,late' });
  await shows(rig, 'shop', /^RUNNING.*foreign key/);
  const swap = [
    [2, 'b'],
    [1, 'x'],
    [2, 'a'],
    [1, 'b'],
  ] as const;
  await rig.send(
    'users',
    swap.map(([id, email]) => ({ id, email })),
  );
  await rig.has('orders', '1');
  await rig.has("users WHERE (id, email) IN ((1, 'b'), (2, 'a'))", '1,2');

  await rig.send('late', [{ id: 1 }]);
  await shows(rig, 'shop', /"late" does not exist/);
  const migration = await postgres.connect();
  try {
    await migration.query('BEGIN; LOCK orders');
    await rig.send('orders', [{ id: 2, buyer: 1 }]);
    const status = async (): Promise<string> =>
      JSON.stringify((await rig.worker.call('GET', '/connectors/shop/status')).body);
    await until(
      'the locked table in the status',
      async () => /"name":"public.orders"[^}]*is locked/.test(await status()),
      WAIT,
    );
    await rig.send('users', [{ id: 3 }]);
    await rig.has('users', '1,2,3');
  } finally {
    await migration.end();
  }
  await postgres.query('CREATE TABLE late (id int PRIMARY KEY)');
  await rig.has('late', '1');
  await rig.has('orders', '1,2');
  await shows(rig, 'shop', /^RUNNING $/);
}

async function checksDeferredKeys(rig: Rig): Promise<void> {
  await rig.postgres.query(
    'CREATE TABLE comments (id int PRIMARY KEY, parent int REFERENCES comments DEFERRABLE INITIALLY DEFERRED)',
  );
  await rig.send('comments', [
    { id: 2, parent: 1 },
    { id: 2, parent: 1 },
    { id: 1 },
    { id: 3, parent: 9 },
    { id: 4, parent: 2 },
  ]);
  await rig.sink('comments', {
    ...UPSERT,
    topics: 'comments',
    'errors.tolerance': 'all',
    'constraint.wait.ms': '300',
  });
  await rig.has('comments', '1,2,4');
}

async function blamesOneTopic(rig: Rig): Promise<void> {
  await rig.postgres.query('CREATE TABLE good (id int); CREATE TABLE bad (id int CHECK (id < 0))');
  for (const topic of ['good', 'bad']) await rig.send(topic, [{ id: 1 }]);
  await rig.sink('mixed', { topics: 'good,bad' });
  await shows(rig, 'mixed', /^FAILED/);
  const status = JSON.stringify((await rig.worker.call('GET', '/connectors/mixed/status')).body);
  assert.match(status, /"name":"bad"[^}]*check constraint/);
  assert.doesNotMatch(status, /"name":"good"[^}]*check constraint/);
}

async function countRoundTrips(rig: Rig): Promise<number> {
  await rig.postgres.query('CREATE TABLE counters (id int PRIMARY KEY, n int)');
  await rig.send(
    'counters',
    Array.from({ length: 4000 }, (_, at) => ({ id: at >> 1, n: at % 2 })),
  );
  rig.proxy.roundTrips = 0;
  await rig.sink('counters', { ...UPSERT, topics: 'counters' });
  await rig.has('(SELECT sum(n) AS id FROM counters) AS total', '2000');
  assert.ok(rig.proxy.roundTrips <= MAX_ROUND_TRIPS, `${rig.proxy.roundTrips} round trips`);
  return rig.proxy.roundTrips;
}

async function writesWithoutOffsetsTable(rig: Rig): Promise<void> {
  await rig.postgres.query(`CREATE ROLE writer LOGIN PASSWORD 'writer'; CREATE TABLE granted (id int);
    GRANT INSERT ON granted TO writer`);
  const settings = { topics: 'granted', 'connection.user': 'writer', 'connection.password': 'writer' };
  await rig.send('granted', [{ id: 1 }]);
  await rig.sink('required', { ...settings, 'offsets.storage': 'database' });
  await shows(rig, 'required', /^FAILED.*cannot use the table/);
  await rig.sink('granted', settings);
  await rig.has('granted', '1');
}

async function publishesNoOffsets(rig: Rig): Promise<void> {
  const { postgres } = rig;
  await postgres.query(
    'CREATE SCHEMA shared; CREATE TABLE shared.published (id int); CREATE PUBLICATION everything FOR ALL TABLES',
  );
  await rig.send('published', [{ id: 1 }]);
  await rig.sink('published', {
    topics: 'published',
    'connection.url': `${postgres.jdbcUrl()}?currentSchema=shared`,
  });
  await rig.has('shared.published', '1');
  // Kafka has no offset after the first record, and the crash empties unlogged tables.
  await rig.worker.stop('SIGKILL');
  await postgres.kill();
  await postgres.start();
  rig.worker = await rig.startWorker();
  await rig.send('published', [{ id: 2 }]);
  await rig.has('shared.published', '1,2');
  await rig.has(
    "(SELECT tablename AS id FROM pg_publication_tables WHERE schemaname = 'shared') AS names",
    'published',
  );
  await postgres.query('CREATE ROLE backup IN ROLE pg_read_all_data');
  await postgres.runClient('pg_dump', '--role=backup', `--file=${postgres.directory}/dump`, 'postgres');
}

async function writesWithoutLargeObjects(rig: Rig): Promise<void> {
  await rig.postgres.query(`CREATE ROLE limited LOGIN PASSWORD 'limited'; REVOKE EXECUTE ON FUNCTION lo_create FROM PUBLIC;
    CREATE SCHEMA AUTHORIZATION limited CREATE TABLE items (id int); CREATE PUBLICATION limited FOR ALL TABLES`);
  await rig.send('limited', [{ id: 1 }]);
  await rig.sink('limited', {
    topics: 'limited',
    'table.name.format': 'items',
    'connection.url': `${rig.postgres.jdbcUrl()}?currentSchema=limited`,
    'connection.user': 'limited',
    'connection.password': 'limited',
  });
  await rig.has('limited.items', '1');
}

async function sharesPooler(rig: Rig): Promise<void> {
  const { postgres } = rig;
  await postgres.query(
    'CREATE SCHEMA reports; CREATE TABLE reports.pooled (id int); CREATE TABLE pooled (id int)',
  );
  const pooler = await PgBouncer.create(postgres);
  const { host, user, password } = postgres;
  const application = new pg.Client({
    host,
    port: pooler.port,
    user,
    password,
    application_name: 'shop',
    database: 'postgres',
  });
  try {
    await application.connect();
    const session = async (): Promise<unknown> =>
      (
        await application.query(
          'SELECT name, setting FROM pg_settings UNION ALL SELECT name, statement FROM pg_prepared_statements',
        )
      ).rows;
    const before = await session();
    const url = `jdbc:postgresql://${host}:${pooler.port}/postgres?currentSchema=reports`;
    await rig.sink('pooled', { topics: 'pooled', 'connection.url': url });
    for (const [id, ids] of [
      [1, '1'],
      [2, '1,2'],
    ] as const) {
      await rig.send('pooled', [{ id }]);
      await rig.has('reports.pooled', ids);
      assert.deepEqual(await session(), before);
    }
  } finally {
    await application.end();
    await pooler.remove();
  }
}

export const connectPostgresSinkDeliveryScenario: Scenario = {
  name: 'connect PostgreSQL sink delivery',
  shows:
    'rows are inserted once through a kill, a lost commit and a restore, partitions wait for tables and keys, a replica removes rows only after a complete snapshot, and PgBouncer keeps no setting',
  fullOnly: true,
  async run({ toolbox }) {
    const workspace = new Workspace('sink');
    const postgres = await Postgres.create();
    const proxy = new PostgresProxy(postgres.port);
    const overrides = { 'group.min.session.timeout.ms': '1000', 'group.initial.rebalance.delay.ms': '0' };
    const broker = await startOurs(toolbox, { data: workspace.dir('data'), overrides });
    const { bootstrap } = broker;
    const startWorker = (): Promise<ConnectWorker> =>
      startOurConnect(toolbox, { bootstrap, workspace, config: WORKER });
    let started: Rig | undefined;
    try {
      const login = {
        'connector.class': 'PostgresSink',
        'connection.url': `jdbc:postgresql://127.0.0.1:${await proxy.listen()}/postgres`,
        'connection.user': postgres.user,
        'connection.password': postgres.password,
      };
      const rig: Rig = {
        postgres,
        proxy,
        bootstrapServers: bootstrap,
        worker: await startWorker(),
        startWorker,
        sink: (name, settings) => putConnector(rig.worker, name, { ...login, ...settings }),
        async send(topic, rows) {
          await using producer = createProducer({ bootstrapServers: bootstrap });
          return await producer.sendMany(
            rows.map((row) => ({ topic, key: JSON.stringify({ id: row.id }), value: JSON.stringify(row) })),
          );
        },
        has(table, ids) {
          const read = (): Promise<Row[]> => postgres.query<Row>(`SELECT id FROM ${table} ORDER BY id`);
          return until(
            `the rows ${ids} in ${table}`,
            async () => `${(await read()).map(({ id }) => id)}` === ids,
            WAIT,
          );
        },
      };
      started = rig;
      await insertsOnce(rig);
      const roundTrips = await countRoundTrips(rig);
      for (const check of [
        waitsForTablesAndKeys,
        checksDeferredKeys,
        blamesOneTopic,
        writesWithoutOffsetsTable,
        sharesPooler,
        checkReplicaSink,
        publishesNoOffsets,
        writesWithoutLargeObjects,
      ])
        await check(rig);
      return `4000 records, an insert and an update per key, took ${roundTrips} round trips`;
    } finally {
      await started?.worker.stop('SIGKILL');
      await broker.stop('SIGKILL');
      proxy.close();
      await postgres.remove();
      workspace.remove();
    }
  },
};
