import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type pg from 'pg';
import { SimRandom } from '../../../src/env/sim/sim-random.ts';
import { POSTGRES_VERSIONS } from '../../../tools/peers/postgres.ts';
import { until } from '../../../tools/until.ts';
import { captureSettings, putConnector } from '../connect/capture-rig.ts';
import { MigratingApplication } from '../connect/migrating-application.ts';
import { sinkSettings } from '../connect/postgres-pipeline.ts';
import { ReplicaRig } from '../connect/replica-rig.ts';
import type { Scenario } from '../scenario.ts';

const SEEDS = (process.env['POSTGRES_SEEDS'] ?? '1,2').split(',').map(Number);
const DURATION_MS = 60_000;
const CATCH_UP_MS = 120_000;
const STABLE_MS = 10_000;

type Row = Record<string, unknown>;
type Databases = Readonly<Record<'original' | 'copy', pg.Client>>;

async function rowsOf(client: pg.Client, table: string): Promise<Row[]> {
  const { rows: found } = await client.query(`SELECT WHERE to_regclass('${table}') IS NOT NULL`);
  if (found.length === 0) return [];
  const { rows } = await client.query<{ row: Row }>(`SELECT to_jsonb(t) AS row FROM ${table} t ORDER BY id`);
  return rows.map(({ row }) => row);
}

/** Describes the first row that differs. The copy keeps dropped columns. */
async function differenceOf(
  databases: Databases,
  table: string,
  { keepsDeletedRows = false } = {},
): Promise<string | undefined> {
  const original = await rowsOf(databases.original, table);
  const ids = new Set(original.map(({ id }) => id));
  const copy = (await rowsOf(databases.copy, table)).filter(({ id }) => !keepsDeletedRows || ids.has(id));
  const isEqual = (row: Row, index: number): boolean =>
    Object.entries(row).every(([column, value]) => isDeepStrictEqual(copy[index]?.[column], value));
  const index = original.findIndex((row, at) => !isEqual(row, at));
  if (index === -1 && original.length === copy.length) return undefined;
  const [wanted, found] = [original, copy].map((rows) => JSON.stringify(rows.at(index))?.slice(0, 400));
  return `${table} has ${original.length} rows and its copy ${copy.length}: ${wanted}, but ${found}`;
}

/** Waits until each table equals its copy or has an error in the status, and stays so for several status reports. */
async function settle(rig: ReplicaRig, databases: Databases, tables: readonly string[]): Promise<string[]> {
  let unexplained: string[] = [];
  let named: string[] = [];
  let changedAtMs = performance.now();
  const isSettled = async (): Promise<boolean> => {
    const resources = (await rig.tasks()).flatMap(({ progress }) => progress?.resources ?? []);
    const before = named;
    [unexplained, named] = [[], []];
    for (const table of tables) {
      const difference = await differenceOf(databases, table);
      if (difference === undefined) continue;
      const errorOf = (suffix: string): string | null | undefined =>
        resources.find(({ name, error }) => name.endsWith(`public.${table}${suffix}`) && error !== null)
          ?.error;
      // The notice of missing deletes explains no other difference.
      const gap = errorOf(' (deleted rows)');
      const rest = gap ? await differenceOf(databases, table, { keepsDeletedRows: true }) : difference;
      const error = rest === undefined ? gap : errorOf('');
      if (error) named.push(`${table}: ${error}`);
      else unexplained.push(rest ?? difference);
    }
    if (unexplained.length > 0 || !isDeepStrictEqual(named, before)) changedAtMs = performance.now();
    return unexplained.length === 0 && (named.length === 0 || performance.now() - changedAtMs >= STABLE_MS);
  };
  await until('the copies', isSettled, { withinMs: CATCH_UP_MS, everyMs: 1000 }).catch((error: unknown) => {
    throw new Error([`${error}`, ...unexplained, ...named].join('\n'), { cause: error });
  });
  return named;
}

async function run(rig: ReplicaRig, seed: number): Promise<string> {
  const { postgres } = rig;
  const [faults, client] = [new SimRandom(seed + 1_000_000), await postgres.connect()];
  const databases = { original: client, copy: await postgres.connect('copy') };
  const application = new MigratingApplication(client, new SimRandom(seed));
  const capture = (excluded = 'none'): Promise<void> =>
    putConnector(
      rig.worker,
      'source',
      captureSettings(postgres, {
        'topic.prefix': 'shop',
        'publication.autocreate.mode': seed % 2 === 0 ? 'filtered' : 'all_tables',
        'publish.via.partition.root': 'true',
        'table.include.list': `public\\.(?!${excluded}$)(?:t|log)\\d+`,
        'skipped.operations': 'none',
        'status.update.interval.ms': '1000',
      }),
    );
  const copy = (name: string, own: object): Promise<void> =>
    putConnector(rig.worker, name, {
      ...sinkSettings(postgres),
      topics: undefined,
      'topics.regex': `shop\\.public\\.${name}\\d+`,
      // biome-ignore lint/suspicious/noTemplateCurlyInString: the connector's placeholder
      'collection.name.format': '${source.table}',
      'truncate.enabled': 'true',
      ...own,
    });
  const counts = { kills: 0, filters: 0 };
  let isWriting = true;
  const write = async (): Promise<void> => {
    // The number of steps is fixed, so that a seed gives the same statements on any machine.
    for (let step = 1; step <= DURATION_MS / 100; step++)
      await Promise.all([step % 20 === 0 ? application.migrate() : application.write(), delay(100)]);
  };
  const disturb = async (): Promise<void> => {
    for (await delay(faults.below(8000)); isWriting; await delay(4000 + faults.below(8000))) {
      const kind = faults.below(2) === 0 ? 'kills' : 'filters';
      counts[kind]++;
      if (kind === 'kills') await rig.replaceWorker();
      else await capture(faults.below(2) === 0 ? application.tableNames[faults.below(4)] : undefined);
    }
    await capture();
  };
  try {
    await application.start();
    await capture();
    await copy('t', {});
    await copy('log', { 'insert.mode': 'insert', 'primary.key.mode': 'none', 'delete.enabled': 'false' });
    const writing = write().finally(() => {
      isWriting = false;
    });
    for (const result of await Promise.allSettled([writing, disturb()]))
      if (result.status === 'rejected') throw result.reason;
    await application.finish();
    // What the status says of a table must survive a restart.
    await rig.replaceWorker();
    const tables = application.tableNames;
    const named = await settle(rig, databases, tables);
    assert.ok(named.length < tables.length, `no table equals its copy:\n${named.join('\n')}`);
    const summary = `seed ${seed}: ${application.migrations.length} migrations, ${counts.kills} kills, ${counts.filters} filter changes`;
    return [`${summary}; ${tables.length - named.length} of ${tables.length} tables equal`, ...named].join(
      '\n  ',
    );
  } catch (error) {
    throw new Error(`seed ${seed}: ${error}\n${application.migrations.join('\n')}`, { cause: error });
  } finally {
    await Promise.all([client.end(), databases.copy.end()]);
  }
}

export const connectPostgresMigrationsScenarios: readonly Scenario[] = POSTGRES_VERSIONS.map((version) => ({
  name: `connect, migrations on PostgreSQL ${version}`,
  shows:
    'through migrations, filter changes and kills, no statement fails, and each table equals its copy or is named in the status',
  fullOnly: true,
  plan: { minutes: 3 },
  async run(context) {
    for (const seed of SEEDS)
      context.say(await ReplicaRig.run(context.toolbox, version, (rig) => run(rig, seed)));
    return `${SEEDS.length} seeds of ${DURATION_MS / 1000} s`;
  },
}));
