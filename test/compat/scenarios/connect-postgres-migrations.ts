import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type pg from 'pg';
import { SimRandom } from '../../../src/env/sim/sim-random.ts';
import { POSTGRES_VERSIONS } from '../../../tools/peers/postgres.ts';
import { until } from '../../../tools/until.ts';
import { AppendingApplication } from '../connect/appending-application.ts';
import { captureSettings, putConnector } from '../connect/capture-rig.ts';
import { runCompare } from '../connect/compare-command.ts';
import { MigratingApplication } from '../connect/migrating-application.ts';
import { sinkSettings } from '../connect/postgres-pipeline.ts';
import { ReplicaRig } from '../connect/replica-rig.ts';
import type { Scenario } from '../scenario.ts';

const SEEDS = (process.env['POSTGRES_SEEDS'] ?? '1,2').split(',').map(Number);
const DURATION_MS = 60_000;
const CATCH_UP_MS = 120_000;

type Row = Record<string, unknown>;
type Databases = Readonly<Record<'original' | 'copy', pg.Client>>;

async function rowsOf(client: pg.Client, table: string): Promise<Row[]> {
  const { rows: found } = await client.query(`SELECT WHERE to_regclass('${table}') IS NOT NULL`);
  if (found.length === 0) return [];
  const { rows } = await client.query<{ row: Row }>(`SELECT to_jsonb(t) AS row FROM ${table} t ORDER BY id`);
  return rows.map(({ row }) => row);
}

/** Describes the first row that differs in a column of the source. */
async function differenceOf(databases: Databases, table: string): Promise<string | undefined> {
  const [original, copy] = [await rowsOf(databases.original, table), await rowsOf(databases.copy, table)];
  const isEqual = (row: Row, index: number): boolean =>
    Object.entries(row).every(([column, value]) => isDeepStrictEqual(copy[index]?.[column], value));
  const index = original.findIndex((row, at) => !isEqual(row, at));
  if (index === -1 && original.length === copy.length) return undefined;
  const [wanted, found] = [original, copy].map((rows) => JSON.stringify(rows.at(index))?.slice(0, 400));
  return `${table} has ${original.length} rows and its copy ${copy.length}: ${wanted}, but ${found}`;
}

/** Waits until each table equals its copy, and `connector compare` agrees. */
async function settle(rig: ReplicaRig, databases: Databases, tables: readonly string[]): Promise<void> {
  let details: string[] = [];
  const isSettled = async (): Promise<boolean> => {
    const reports = (await rig.tasks()).flatMap(({ progress }) => (progress ? [progress, ...progress.resources] : []));
    const differences: string[] = [];
    for (const table of tables) {
      const difference = await differenceOf(databases, table);
      if (difference !== undefined) differences.push(difference);
    }
    if (differences.length === 0) {
      const flags = tables.flatMap((table) => ['--table', `public.${table}`]);
      const { code, stdout, stderr } = await runCompare(rig.toolbox, rig.postgres, flags);
      if (code !== 0) differences.push(stdout + stderr);
    }
    details = [...differences, ...reports.flatMap(({ error }) => error ?? [])];
    return differences.length === 0;
  };
  await until('the copies', isSettled, { withinMs: CATCH_UP_MS, everyMs: 2000 }).catch((error: unknown) => {
    throw new Error([`${error}`, ...details].join('\n'), { cause: error });
  });
}

async function run(rig: ReplicaRig, seed: number): Promise<string> {
  const { postgres } = rig;
  const [faults, client] = [new SimRandom(seed + 1_000_000), await postgres.connect()];
  const databases = { original: client, copy: await postgres.connect('copy') };
  const application = new MigratingApplication(client, new SimRandom(seed));
  const appending = new AppendingApplication(rig, client, new SimRandom(seed + 2_000_000));
  const capture = (excluded = 'none'): Promise<void> =>
    putConnector(
      rig.worker,
      'source',
      captureSettings(postgres, {
        'topic.prefix': 'shop',
        'publication.autocreate.mode': seed % 2 === 0 ? 'filtered' : 'all_tables',
        'publish.via.partition.root': 'true',
        'table.include.list': `public\\.(?!${excluded}$)(?:t|log)\\d+,public.payments`,
        'replica.mode': 'true',
        'topic.creation.default.partitions': `${1 + (seed % 3)}`,
        'topic.creation.default.replication.factor': '-1',
        'status.update.interval.ms': '1000',
      }),
    );
  const copy = (): Promise<void> =>
    putConnector(rig.worker, 'replica', {
      ...sinkSettings(postgres),
      topics: undefined,
      // A table without a key must not stop the others.
      'topics.regex': 'shop\\.public\\.(?:t|log)\\d+',
      // biome-ignore lint/suspicious/noTemplateCurlyInString: the connector's placeholder
      'collection.name.format': '${source.table}',
      'replica.mode': 'true',
      'tasks.max': '2',
    });
  const counts = { kills: 0, filters: 0 };
  let isWriting = true;
  const write = async (): Promise<void> => {
    // The number of steps is fixed, so that a seed gives the same statements on any machine.
    for (let step = 1; step <= DURATION_MS / 100; step++) {
      const paced = delay(100);
      await (step % 20 === 0 ? application.migrate() : application.write());
      if (step % 5 === 0) await (step % 100 === 0 ? appending.migrate() : appending.write());
      await paced;
    }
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
    await appending.start();
    await capture();
    await copy();
    const writing = write().finally(() => {
      isWriting = false;
    });
    for (const result of await Promise.allSettled([writing, disturb()]))
      if (result.status === 'rejected') throw result.reason;
    await rig.replaceWorker();
    const tables = application.tableNames.filter((name) => name.startsWith('t'));
    await settle(rig, databases, tables);
    await appending.check(databases.copy);
    // A snapshot that was still running must not have changed a copy.
    await settle(rig, databases, tables);
    const summary = `seed ${seed}: ${application.migrations.length} migrations, ${counts.kills} kills, ${counts.filters} filter changes`;
    return `${summary}; all ${tables.length} tables with a key equal; ${appending.count} rows appended once`;
  } catch (error) {
    throw new Error(`seed ${seed}: ${error}\n${application.migrations.join('\n')}`, { cause: error });
  } finally {
    await Promise.all([client.end(), databases.copy.end()]);
  }
}

export const connectPostgresMigrationsScenarios: readonly Scenario[] = POSTGRES_VERSIONS.map((version) => ({
  name: `connect, migrations on PostgreSQL ${version}`,
  shows:
    'through migrations, filter changes and kills, no statement fails, each table with a key equals its replica, and appended rows arrive once',
  fullOnly: true,
  plan: { minutes: 3 },
  async run(context) {
    for (const seed of SEEDS)
      context.say(await ReplicaRig.run(context.toolbox, version, (rig) => run(rig, seed)));
    return `${SEEDS.length} seeds of ${DURATION_MS / 1000} s`;
  },
}));
