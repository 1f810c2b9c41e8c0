import assert from 'node:assert/strict';
import { SimRandom } from '../../../src/env/sim/sim-random.ts';
import { buildRelease, RELEASES } from '../../../tools/peers/earlier-release.ts';
import { POSTGRES_VERSIONS } from '../../../tools/peers/postgres.ts';
import { until } from '../../../tools/until.ts';
import { CopyPipeline, type Side } from '../connect/copy-pipeline.ts';
import { ReplicaRig } from '../connect/replica-rig.ts';
import type { Scenario } from '../scenario.ts';

const SEEDS = (process.env['POSTGRES_SEEDS'] ?? '1,2,3,4,5,6').split(',').map(Number);
/** Runs the worker of an earlier release, to show that the scenario finds its faults. */
const RELEASE = RELEASES.find((release) => `${release}` === process.env['CONNECT_RELEASE']);
const COLUMNS = 6;
const ROUNDS = 4;
const STEPS_PER_ROUND = 6;

const series = (aggregate: string, count: number): string =>
  `(SELECT ${aggregate} FROM generate_series(1, ${count}) n)`;

interface ColumnKind {
  readonly type: string;
  readonly values: readonly string[];
  /** Gives equal values the same text, also if the copy has another type. `$` is the column. */
  readonly compared?: string;
}

/** The values from `series` are so large that PostgreSQL omits them from an update that does not change them. */
const KINDS: readonly ColumnKind[] = [
  { type: 'bigint', values: ['0', '9007199254740993', '-9223372036854775807'] },
  { type: 'boolean DEFAULT true', values: ['true', 'false'] },
  { type: 'text', values: ["''", "'it''s \"é😀\"'", series("string_agg(md5(n::text), '')", 400)] },
  { type: 'bytea', values: ["''", "'\\x00ff'"] },
  { type: 'numeric(12, 4)', values: ['0.0049', '-19.99'], compared: 'trim_scale($)' },
  { type: 'numeric', values: ['1234.123456789012345678', '1e30'], compared: 'trim_scale($)' },
  { type: 'money', values: ['19.99', '-1250.5'], compared: '$::numeric' },
  { type: 'float8', values: ['0.1::float8 + 0.2', '1e300'] },
  { type: 'real[]', values: ["'{0.1,NULL}'", series('array_agg(sin(n))', 1536)] },
  { type: 'int[]', values: ["'{}'", "'{1,2}'", "'[0:1]={1,2}'"] },
  {
    type: 'timestamp[]',
    values: ["'{2020-01-01}'", series("array_agg('epoch'::timestamp + sin(n) * interval '999 days')", 900)],
  },
  { type: 'date', values: ["'2025-02-28'", "'0044-03-15 BC'", "'infinity'"] },
  { type: 'timestamptz', values: ["'2025-03-30 02:30:00.123456+02'", "'1900-01-01+00'"] },
  { type: 'timetz', values: ["'10:00+00'", "'23:00-05:30'", "'24:00+02'"] },
  {
    type: 'interval',
    values: ["'36 hours'", "'-1.5 seconds'", "'1 month'"],
    compared: "timestamp '2025-02-01' + $",
  },
  { type: 'varbit(8)', values: ["B'1100'", "B'10000001'", "B'0011'"] },
  { type: 'jsonb', values: [`'{"n": 12345678901234567890}'`, "'null'"] },
  { type: 'uuid', values: ["'b68a35a7-0000-35b3-af2a-ae46edb4545a'"] },
];

/** The statements of one seed, on the table `t`. */
class Application {
  private readonly random: SimRandom;
  private readonly columns: readonly (ColumnKind & { readonly name: string })[];
  private nextId = 1;

  constructor(seed: number) {
    this.random = new SimRandom(seed);
    // Consecutive seeds cover all kinds.
    this.columns = Array.from({ length: COLUMNS }, (_, at) => ({
      name: `c${at}`,
      ...(KINDS[(seed + at * (KINDS.length / COLUMNS)) % KINDS.length] ?? assert.fail()),
    }));
  }

  get query(): string {
    const cells = this.columns.map(
      ({ name, compared = '$' }) => `md5((${compared.replace('$', name)})::text) AS ${name}`,
    );
    return `SELECT id, version, role, ${cells} FROM t ORDER BY id`;
  }

  create(): string {
    const columns = this.columns.map(({ name, type }) => `${name} ${type}`);
    return `CREATE TABLE t (id int PRIMARY KEY, version int, role text, ${columns}); ${this.insert()}; ${this.insert()}`;
  }

  insert(): string {
    return `INSERT INTO t (id, version, role, ${this.columns.map(({ name }) => name)})
      VALUES (${this.nextId++}, 0, 'admin', ${this.columns.map((column) => this.valueOf(column))})`;
  }

  /** A sink that appends skips the snapshot after a migration, so migrations wait until it has met an update. */
  step(mayMigrate: boolean): string[] {
    const { random } = this;
    const row = `id = (SELECT id FROM t ORDER BY md5(id || '${random.below(1000)}') LIMIT 1)`;
    const column = this.pick(this.columns);
    return this.pick<() => string[]>([
      () => [this.insert()],
      () => [this.insert(), this.insert()],
      () => [`UPDATE t SET version = version + 1 WHERE ${row}`],
      () => [`UPDATE t SET ${column.name} = ${this.valueOf(column)} WHERE ${row}`],
      () => [`DELETE FROM t WHERE ${row}`],
      () => ['TRUNCATE t', this.insert()],
      () => (mayMigrate ? [`UPDATE t SET id = ${this.nextId++} WHERE ${row}`] : []),
      () =>
        mayMigrate ? ['ALTER TABLE t DROP role', 'SELECT pg_sleep(0.8)', 'ALTER TABLE t ADD role text'] : [],
    ])();
  }

  private valueOf({ values }: ColumnKind): string {
    return this.pick(['NULL', ...values]);
  }

  private pick<T>(list: readonly T[]): T {
    return list[this.random.below(list.length)] ?? assert.fail();
  }
}

/** Does what the error says, as a user who wants an equal copy would: it sets the keys of the first sentence that has any. */
async function followRemedy(pipeline: CopyPipeline, side: Side, trace: string): Promise<string> {
  const remedy =
    trace.split(/\. (?=[A-Z])/).find((sentence) => /\bset [a-z.]+=/i.test(sentence)) ??
    assert.fail(`no remedy: ${trace}`);
  const pairs = [...remedy.matchAll(/([a-z.]+)=(\w+)/g)].map(([, key = '', value = '']) => [key, value]);
  const changes = Object.fromEntries(pairs);
  // The status shows the old failure until the task has restarted.
  if (pairs.every(([key = '', value]) => pipeline.settings[side][key] === value)) return `${pairs[0]?.[0]}`;
  if (remedy.includes('give the table that primary key'))
    await pipeline.sql('ALTER TABLE t ADD PRIMARY KEY (id)', 'copy');
  if (remedy.includes('on the sink and the source'))
    await pipeline.put('sink', { ...changes, 'errors.tolerance': undefined });
  await pipeline.put(side, changes);
  if (remedy.includes('request a snapshot')) await requestSnapshot(pipeline);
  return `${pairs[0]?.[0]}`;
}

function requestSnapshot(pipeline: CopyPipeline): Promise<void> {
  const id = Number(pipeline.settings.source['snapshot.request.id'] ?? 0) + 1;
  return pipeline.put('source', { 'snapshot.request.tables': '.*', 'snapshot.request.id': `${id}` });
}

async function runSeed(rig: ReplicaRig, seed: number, remedies: Set<string>): Promise<void> {
  const pipeline = await CopyPipeline.create(rig, `seed${seed}`);
  const application = new Application(seed);
  const settle = async (): Promise<void> => {
    await pipeline.settle(
      [application.query],
      async (side, trace) => void remedies.add(await followRemedy(pipeline, side, trace)),
    );
    if (pipeline.settings.sink['errors.tolerance'])
      await pipeline.put('sink', { 'errors.tolerance': undefined });
  };
  await pipeline.sql(application.create());
  await pipeline.put('source');
  await pipeline.put('sink');
  await settle();
  for (let round = 0; round < ROUNDS; round++) {
    for (let step = 0; step < STEPS_PER_ROUND; step++)
      for (const statement of application.step(round > 0)) await pipeline.sql(statement);
    // The tables cannot be equal before the sink has all earlier changes.
    await pipeline.sql(
      `${application.insert()}; UPDATE t SET version = version + 1 WHERE id = (SELECT max(id) FROM t)`,
    );
    await settle();
  }
  await until('the tasks run', async () => (await rig.tasks()).length === 2);
  await pipeline.remove();
}

export const connectPostgresCopiesScenario: Scenario = {
  name: 'connect PostgreSQL copies with default settings',
  shows:
    'for seeded tables and changes, the copy is equal, or a task fails with a remedy that makes it equal',
  fullOnly: true,
  async run({ toolbox, say }) {
    const root = RELEASE && (await buildRelease(toolbox, RELEASE));
    const remedies = new Set<string>();
    for (const [index, version] of POSTGRES_VERSIONS.entries()) {
      const seeds = SEEDS.filter((_, at) => at % POSTGRES_VERSIONS.length === index);
      const body = async (rig: ReplicaRig): Promise<void> => {
        for (const seed of seeds) {
          say(`seed ${seed} on PostgreSQL ${version}`);
          await runSeed(rig, seed, remedies);
        }
      };
      if (seeds.length > 0) await ReplicaRig.run(toolbox, version, body, root);
    }
    return `${SEEDS.length} equal copies, after setting ${[...remedies].sort().join(', ')}`;
  },
};
