import assert from 'node:assert/strict';
import type pg from 'pg';
import type { SimRandom } from '../../../src/env/sim/sim-random.ts';

/** The type of a column, a value of it, and the index of the type to which a migration may widen it. */
const TYPES: readonly { name: string; value(number: number): string; wider?: number }[] = [
  { name: 'integer', value: (number) => `${number}`, wider: 1 },
  { name: 'bigint', value: (number) => `${number}0000000000` },
  { name: 'real', value: (number) => `${number % 1000}.5`, wider: 3 },
  { name: 'double precision', value: (number) => `${number}.123456789` },
  { name: 'date', value: (number) => `date '2020-01-01' + ${number % 1000}`, wider: 5 },
  { name: 'timestamp', value: (number) => `timestamp '2020-01-01' + interval '${number} seconds'` },
  { name: 'numeric(10, 2)', value: (number) => `${number}.25`, wider: 7 },
  { name: 'numeric(14, 4)', value: (number) => `${number}.1234` },
  { name: 'boolean', value: (number) => `${number % 2 === 0}` },
  { name: 'text', value: (number) => `'{"n":${number}}'`, wider: 10 },
  { name: 'jsonb', value: (number) => `'{"n":${number}}'` },
  { name: 'interval', value: (number) => `'${number % 30} months -${number} seconds'` },
  { name: 'varbit', value: (number) => `B'00${number.toString(2)}'` },
  { name: 'integer[]', value: (number) => `'{{${number}},{NULL}}'` },
  { name: 'stage', value: () => 'enum_first(NULL::stage)' },
];
/** Too large for the row, so that an update of another column omits it. */
const LARGE = `(SELECT string_agg(md5(random()::text), '') FROM generate_series(1, 100))`;
const MAX_TABLES = 10;
const PARTITION_SIZE = 1_000_000;

interface Table {
  /** `tN` has a primary key, and `logN` has none. */
  readonly name: string;
  /** The indexes in `TYPES` of the columns besides `id` and `note`. */
  readonly columns: Map<string, number>;
  /** The numbers of its partitions besides the first, if it is partitioned. */
  readonly partitions: number[] | undefined;
  readonly ids: number[];
}

/** Draws the writes and migrations of an application. Each statement is valid, so only a connector can make one fail. */
export class MigratingApplication {
  readonly migrations: string[] = [];
  private readonly client: pg.Client;
  private readonly random: SimRandom;
  private readonly tables: Table[] = [];
  private counter = 0;
  /** The only value of the enum `stage`. */
  private stage = 0;

  constructor(client: pg.Client, random: SimRandom) {
    this.client = client;
    this.random = random;
  }

  get tableNames(): string[] {
    return this.tables.map(({ name }) => name);
  }

  async start(): Promise<void> {
    // A migration that waits longer for a lock fails.
    await this.run("SET lock_timeout = '10s'");
    await this.run(`CREATE TYPE stage AS ENUM ('${this.stage}')`);
    for (const kind of ['plain', 'plain', 'plain', 'partitioned'] as const) await this.run(this.create(kind));
  }

  write(): Promise<void> {
    return this.run(
      Array.from({ length: 1 + this.random.below(4) }, () => this.change(this.pick(this.tables))).join(';'),
    );
  }

  async migrate(): Promise<void> {
    const statement = this.migration(this.pick(this.tables));
    if (statement === undefined) return this.migrate();
    this.migrations.push(statement.slice(0, 160));
    await this.run(statement);
  }

  private async run(statement: string): Promise<void> {
    await this.client.query(statement).catch((cause: unknown) => {
      throw new Error(`The application's statement failed with ${cause}: ${statement.slice(0, 500)}`, {
        cause,
      });
    });
  }

  private pick<T>(items: readonly T[]): T {
    return items[this.random.below(items.length)] ?? assert.fail();
  }

  private value(type: number): string {
    return (TYPES[type] ?? assert.fail()).value(++this.counter);
  }

  private insert(table: Table, count: number, { into = table.name, partition = 0 } = {}): string {
    const rows = Array.from({ length: count }, () => {
      const id = partition * PARTITION_SIZE + ++this.counter;
      table.ids.push(id);
      const note = this.random.below(20) === 0 ? LARGE : `'it''s ${id}'`;
      return `(${[id, note, ...[...table.columns.values()].map((type) => this.value(type))].join(', ')})`;
    });
    return `INSERT INTO ${into} (${['id', 'note', ...table.columns.keys()].join(', ')}) VALUES ${rows.join(', ')}`;
  }

  private change(table: Table): string {
    const draw = this.random.below(10);
    if (draw < 4 || table.ids.length === 0) return this.insert(table, 1 + this.random.below(3));
    const [id] = table.ids.splice(this.random.below(table.ids.length), 1);
    if (draw < 6) return `DELETE FROM ${table.name} WHERE id = ${id}`;
    if (draw === 6) {
      table.ids.push(++this.counter);
      return `UPDATE ${table.name} SET id = ${this.counter}, note = 'moved' WHERE id = ${id}`;
    }
    table.ids.push(id ?? assert.fail());
    const [column, type] = this.pick([...table.columns]);
    return `UPDATE ${table.name} SET ${column} = ${this.value(type)} WHERE id = ${id}`;
  }

  private create(kind: 'plain' | 'partitioned' | 'keyless'): string {
    const name = `${kind === 'keyless' ? 'log' : 't'}${this.tables.length}`;
    const columns = new Map([0, 1, 2].map(() => [`c${++this.counter}`, this.random.below(TYPES.length)]));
    const table: Table = { name, columns, partitions: kind === 'partitioned' ? [] : undefined, ids: [] };
    this.tables.push(table);
    const definitions = [...columns].map(([column, type]) => `${column} ${TYPES[type]?.name}`);
    const create = `CREATE TABLE ${name} (id integer ${kind === 'keyless' ? '' : 'PRIMARY KEY'}, note text, ${definitions.join(', ')})`;
    const partitioning = ` PARTITION BY RANGE (id); CREATE TABLE ${name}_p0 PARTITION OF ${name} FOR VALUES FROM (0) TO (${PARTITION_SIZE})`;
    return `${create}${kind === 'partitioned' ? partitioning : ''}; ${this.insert(table, 1 + this.random.below(300))}`;
  }

  /** Returns undefined if the drawn migration does not apply to the table. */
  private migration(table: Table): string | undefined {
    const { name, columns, partitions } = table;
    const [column, type] = this.pick([...columns]);
    const alter = `ALTER TABLE ${name}`;
    const add = (added: number, suffix: string): string => {
      const created = `c${++this.counter}`;
      columns.set(created, added);
      return `${alter} ADD ${created} ${TYPES[added]?.name} ${suffix}`;
    };
    const retype = (next: number, using: string): string => {
      columns.set(column, next);
      const target = TYPES[next]?.name;
      return `${alter} ALTER ${column} DROP DEFAULT, ALTER ${column} TYPE ${target} USING (${using})::${target}`;
    };
    const hasKey = name.startsWith('t');
    const addKey = `ADD CONSTRAINT ${name}_pkey PRIMARY KEY`;
    const anyType = this.random.below(TYPES.length);
    return this.pick<() => string | undefined>([
      () =>
        this.tables.length < MAX_TABLES
          ? this.create(this.pick(['plain', 'partitioned', 'keyless'] as const))
          : undefined,
      () => add(anyType, ''),
      () => add(anyType, `NOT NULL DEFAULT ${this.value(anyType)}`),
      () => add(5, this.pick(['DEFAULT now()', 'NOT NULL DEFAULT clock_timestamp()'])),
      () => `${alter} ALTER ${column} SET DEFAULT ${this.value(type)}`,
      () => (columns.size > 1 && columns.delete(column) ? `${alter} DROP ${column}` : undefined),
      () => {
        const wider = TYPES[type]?.wider;
        return wider === undefined ? undefined : retype(wider, column);
      },
      () => retype(anyType, this.value(anyType)),
      () => `${alter} DROP ${column}, ADD ${column} ${TYPES[type]?.name}`,
      () => {
        columns.delete(column);
        columns.set(`c${++this.counter}`, type);
        return `${alter} RENAME ${column} TO c${this.counter}`;
      },
      () => `ALTER TYPE stage RENAME VALUE '${this.stage}' TO '${++this.stage}'`,
      () => (partitions === undefined ? `${alter} ALTER id TYPE bigint` : undefined),
      () =>
        hasKey && partitions === undefined
          ? `CREATE TABLE next (LIKE ${name} INCLUDING DEFAULTS); INSERT INTO next SELECT * FROM ${name} WHERE id % 3 > 0;
             DROP TABLE ${name}; ALTER TABLE next RENAME TO ${name}; ${alter} ${addKey} (id)`
          : undefined,
      () =>
        hasKey
          ? `${alter} ADD IF NOT EXISTS region integer NOT NULL DEFAULT 1; ${alter} DROP CONSTRAINT ${name}_pkey, ${addKey} (region, id)`
          : undefined,
      () =>
        `UPDATE ${name} SET ${column} = ${this.value(type)} WHERE ${column} IS NULL; ${alter} ALTER ${column} SET NOT NULL`,
      () => `${alter} ADD UNIQUE (id, ${column}), ADD CHECK (id > 0)`,
      () => (hasKey ? `${alter} DROP CONSTRAINT ${name}_pkey, ${addKey} (id)` : undefined),
      () => {
        table.ids.length = 0;
        return `TRUNCATE ${name}`;
      },
      () => {
        if (partitions === undefined) return undefined;
        const partition = this.migrations.length + 1;
        partitions.push(partition);
        const into = `${name}_p${partition}`;
        const bounds = `FROM (${partition * PARTITION_SIZE}) TO (${(partition + 1) * PARTITION_SIZE})`;
        const rows = this.insert(table, 20, { into, partition });
        return `CREATE TABLE ${into} (LIKE ${name} INCLUDING CONSTRAINTS INCLUDING DEFAULTS); ${rows}; ${alter} ATTACH PARTITION ${into} FOR VALUES ${bounds}`;
      },
      () => (partitions?.length ? `DROP TABLE ${name}_p${partitions.shift()}` : undefined),
      () => (partitions?.length ? `${alter} DETACH PARTITION ${name}_p${partitions.shift()}` : undefined),
      () => partitions && `TRUNCATE ${name}_p${partitions[0] ?? 0}`,
    ])();
  }
}
