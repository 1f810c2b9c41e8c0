import assert from 'node:assert/strict';
import { inspect } from 'node:util';
import { createAdmin } from '../../../src/clients/index.ts';
import { type ConnectWorker, startOurConnect } from '../../../tools/peers/connect.ts';
import { POSTGRES_VERSIONS, Postgres } from '../../../tools/peers/postgres.ts';
import { startOurs } from '../../../tools/peers/targets.ts';
import { until } from '../../../tools/until.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { captureSettings, putConnector, topicReader } from '../connect/capture-rig.ts';
import type { Scenario } from '../scenario.ts';

const WAIT = { withinMs: 25_000, everyMs: 100 };

/** A connector with a schema, slot, publication and topic prefix of one name. */
function capture(postgres: Postgres, worker: ConnectWorker, bootstrap: string, name: string) {
  const status = async (): Promise<string> =>
    JSON.stringify((await worker.call('GET', `/connectors/${name}/status`)).body);
  const wait = (what: string, check: () => Promise<boolean>): Promise<unknown> =>
    until(what, check, WAIT).catch(async (cause) => {
      throw new Error(`${name}: no ${what}: ${await status()}`, { cause });
    });
  const sql = (text: string) => postgres.query(`SET search_path = ${name}; ${text}`);
  return {
    name,
    sql,
    async put(own: Record<string, string>) {
      const settings = {
        'topic.prefix': name,
        'slot.name': name,
        'publication.name': name,
        'schema.include.list': name,
        'status.update.interval.ms': '500',
        'value.converter': 'JsonConverter',
        'value.converter.schemas.enable': 'false',
      };
      await putConnector(worker, name, captureSettings(postgres, { ...settings, ...own }));
      const active = `SELECT FROM pg_stat_replication JOIN pg_replication_slots ON active_pid = pid
        WHERE slot_name = '${name}' AND state = 'streaming'`;
      await wait('stream', async () => (await sql(active)).length > 0);
    },
    shows: (pattern: RegExp) => wait(`${pattern}`, async () => pattern.test(await status())),
    publishes: (tables: string) =>
      wait(`publication of ${tables}`, async () => {
        const rows = await sql(`SELECT prrelid::regclass::text AS name FROM pg_publication_rel
          JOIN pg_publication p ON p.oid = prpubid WHERE pubname = '${name}' ORDER BY 1`);
        return rows.map((row) => row['name']).join() === tables;
      }),
    /** Waits for an event, such as `c1` for the insert of id 1. */
    async receives(table: string, event: string) {
      const topic = `${name}.${name}.${table}`;
      await using admin = createAdmin({ bootstrapServers: bootstrap });
      await wait(topic, async () => inspect(await admin.listTopics()).includes(`'${topic}'`));
      await using reader = topicReader(bootstrap, [topic]);
      await wait(`${event} of ${table}`, async () =>
        (await reader.poll({ timeoutMs: 200 })).some(({ value }) => {
          const { op, after, before } = JSON.parse(String(value)) ?? {};
          return `${op}${(after ?? before)?.id}` === event;
        }),
      );
    },
  };
}
type Capture = ReturnType<typeof capture>;

async function allTables(
  { sql, put, shows, publishes, receives }: Capture,
  postgres: Postgres,
): Promise<void> {
  await sql(`CREATE TABLE keyed (id int PRIMARY KEY); CREATE TABLE keyless (id int);
    CREATE TABLE deferred (id int PRIMARY KEY DEFERRABLE);
    CREATE TABLE nothing (id int PRIMARY KEY); ALTER TABLE nothing REPLICA IDENTITY NOTHING`);
  await put({});
  for (const table of ['keyed', 'keyless', 'deferred', 'nothing'])
    await sql(`INSERT INTO ${table} VALUES (1); UPDATE ${table} SET id = 2; DELETE FROM ${table}`);
  await receives('keyed', 'd2');
  await receives('keyless', 'c1');
  await shows(/Updates and deletes of \w+.keyless are not captured/);
  await sql('CREATE TABLE brief (id int PRIMARY KEY); INSERT INTO brief VALUES (1); DROP TABLE brief');
  await receives('brief', 'c1');
  await sql('CREATE TABLE later (id int PRIMARY KEY); INSERT INTO later VALUES (1); DELETE FROM later');
  await sql('ALTER TABLE keyed DROP CONSTRAINT keyed_pkey');
  await publishes('later');
  await sql('DELETE FROM keyed');
  const migration = await postgres.connect();
  await migration.query(`BEGIN; LOCK ${(await sql('SELECT current_schema AS s'))[0]?.['s']}.later`);
  await sql('ALTER TABLE keyless REPLICA IDENTITY FULL');
  await publishes('keyless,later');
  await migration.end();
  await receives('later', 'd1');
}

async function usersPublication({ name, sql, put, shows, publishes, receives }: Capture): Promise<void> {
  await sql(`CREATE TABLE theirs (id int PRIMARY KEY); CREATE TABLE ours (id int PRIMARY KEY);
    INSERT INTO theirs VALUES (1), (2); CREATE PUBLICATION ${name} FOR TABLE theirs WHERE (id > 1);
    COMMENT ON PUBLICATION ${name} IS 'it''s mine'`);
  const mode = { 'publication.autocreate.mode': 'filtered' };
  await put(mode);
  await publishes('ours,theirs');
  await receives('theirs', 'r2');
  await sql('CREATE TABLE keyless (id int)');
  await put({ ...mode, 'table.include.list': `${name}.keyless,orders` });
  await publishes('theirs');
  await shows(/No table matches orders/);
  await shows(/keyless (?:is not in the publication|are not captured)/);
  await sql('DELETE FROM keyless');
  const [row] = await sql(
    `SELECT obj_description(oid) AS text FROM pg_publication WHERE pubname = '${name}'`,
  );
  assert.match(String(row?.['text']), /^it's mine\n/);
}

async function partitions({ name, sql, put, shows, publishes, receives }: Capture): Promise<void> {
  await sql(`CREATE TABLE tree (id int) PARTITION BY LIST (id);
    CREATE TABLE one PARTITION OF tree (PRIMARY KEY (id)) FOR VALUES IN (1); CREATE TABLE whole (id int)`);
  const own = {
    'publication.autocreate.mode': 'filtered',
    'table.include.list': `${name}.tree,${name}.whole`,
  };
  await put(own);
  await shows(/one is not in the publication/);
  await put({
    ...own,
    'publish.via.partition.root': 'true',
    'replica.identity.autoset.values': `${name}.whole:FULL`,
  });
  await publishes('one,whole');
  await sql(`CREATE TABLE two PARTITION OF tree FOR VALUES IN (2); INSERT INTO tree VALUES (1), (2);
    DELETE FROM tree WHERE id = 2; INSERT INTO whole VALUES (1); DELETE FROM whole`);
  await receives('tree', 'c2');
  await receives('whole', 'd1');
}

async function privileges({ name, sql, put, shows, receives }: Capture): Promise<void> {
  await sql(`CREATE TABLE people (id int PRIMARY KEY, secret text); INSERT INTO people VALUES (1, 'x');
    CREATE ROLE reader LOGIN REPLICATION PASSWORD 'reader'; GRANT USAGE ON SCHEMA ${name} TO reader;
    GRANT SELECT (id) ON people TO reader; CREATE PUBLICATION ${name} FOR TABLE people`);
  await put({ 'database.user': 'reader', 'database.password': 'reader', 'column.exclude.list': '.*secret' });
  await receives('people', 'r1');
  await sql('CREATE TABLE backup AS TABLE people; ALTER TABLE people ENABLE ROW LEVEL SECURITY');
  await shows(/backup is not in the publication/);
  await shows(/BYPASSRLS/);
  await sql('INSERT INTO people VALUES (2)');
  await receives('people', 'c2');
}

export const connectPublicationsScenario: Scenario = {
  name: 'PostgreSQL publications',
  shows:
    'the source keeps tables writable, undoes what it added, and reports tables that it does not capture',
  async run({ toolbox }) {
    const workspace = new Workspace('publications');
    const broker = await startOurs(toolbox, { data: workspace.dir('data') });
    const { bootstrap } = broker;
    let worker: ConnectWorker | undefined;
    try {
      worker = await startOurConnect(toolbox, { bootstrap, workspace, config: {} });
      for (const version of POSTGRES_VERSIONS) {
        const postgres = await Postgres.create({}, version);
        try {
          for (const check of [usersPublication, partitions, privileges, allTables]) {
            const name = `${check.name.toLowerCase()}${version}`;
            await postgres.query(`CREATE SCHEMA ${name}`);
            await check(capture(postgres, worker, bootstrap, name), postgres);
            await worker.call('DELETE', `/connectors/${name}`);
          }
        } finally {
          await postgres.remove();
        }
      }
      return `tables stayed writable, and those not captured were in the status, on PostgreSQL ${POSTGRES_VERSIONS.join(' and ')}`;
    } finally {
      await worker?.stop('SIGKILL');
      await broker.stop('SIGKILL');
      workspace.remove();
    }
  },
};
