import assert from 'node:assert/strict';
import { MARKER_HEADER } from '../../../../src/clients/kafka/common/replica-marker.ts';
import {
  GENERATION_HEADER,
  SUPERSEDED,
} from '../../../../src/connect/connectors/postgres/replica-protocol.ts';
import { UNAVAILABLE } from '../../../../src/connect/connectors/postgres/unchanged-values.ts';
import type { SinkRecord } from '../../../../src/connect/core/record.ts';
import {
  type Fields,
  matchAll,
  type Origin,
  type SinkBed,
  withSink,
} from '../../../support/connect/postgres-sink-bed.ts';

const REPLICA = { 'replica.mode': 'true' };
const SECOND = { partition: 1 };
const UNIQUE = 'CREATE TABLE t (id int PRIMARY KEY, s text UNIQUE)';
const HELD = "(SELECT cells ->> 'id', cells ->> 's' FROM streamkeeper_sink_held_rows) AS held";

/** The records of one generation of a source table. */
function generationOf(
  bed: SinkBed,
  generation: number,
  {
    types = { id: 'int4', s: 'text' } as Record<string, string>,
    key = ['id'],
    partitions = 1,
    table = 't',
  } = {},
) {
  const columns = Object.entries(types).map(([name, type]) => ({
    name,
    type,
    modifier: -1,
    schema: { type: 'string', optional: true },
  }));
  const source = { name: 'shop', db: 'd', schema: 'public', table };
  const marker = (phase: string) => (origin?: Origin) =>
    bed.record(
      {
        value: { phase, generation, source, key, columns },
        headers: [{ key: MARKER_HEADER, value: `${partitions}` }],
      },
      origin,
    );
  const stamp = (record: SinkRecord) => ({
    ...record,
    headers: [{ key: GENERATION_HEADER, value: `${generation}` }],
  });
  const row = (id: number, fields?: Fields, origin?: Origin) => stamp(bed.row(id, fields, origin));
  return { start: marker('start'), end: marker('end'), row, stamp };
}

/** A test whose task has made its first check. */
function withReplica(name: string, body: (bed: SinkBed) => Promise<void>): void {
  withSink(name, async (bed) => {
    await bed.open(REPLICA);
    assert.deepEqual([await bed.check(), bed.timers.size], ['', 0]);
    await body(bed);
  });
}

export function replicaTests(): void {
  withReplica('a snapshot deletes the rows that it lacks when all partitions have ended', async (bed) => {
    const first = generationOf(bed, 10, { partitions: 2 });
    await bed.put([first.start(), first.start(SECOND), ...[1, 2, 3].map((id) => first.row(id, { s: 'a' }))]);
    const next = generationOf(bed, 20, { partitions: 2 });
    await bed.put([first.row(7, { s: 'old' }), next.start(), next.row(1, { s: 'b' }), next.end()]);
    await bed.put([first.row(8, { gone: 'old' }, SECOND)]);
    await bed.has('t', '1 b', '2 a', '3 a');
    await bed.open(REPLICA);
    await bed.put([next.start(SECOND), next.row(2, { s: 'b' }, SECOND), next.end(SECOND)]);
    await bed.has('t', '1 b', '2 b');
    await bed.has('streamkeeper_sink_keys');
    assert.deepEqual([bed.progress.report().skipped, await bed.check()], [0, '']);
  });

  withReplica('a snapshot that replaces an unfinished one forgets its keys and held rows', async (bed) => {
    await bed.sql(`${UNIQUE}; INSERT INTO t VALUES (1, 'a')`);
    const first = generationOf(bed, 10);
    await bed.put([first.start(), first.row(1, { s: 'a' }), first.row(2, { s: 'a' })]);
    await bed.has(HELD, '2 a');
    const next = generationOf(bed, 20);
    await bed.put([next.start(), next.row(3, { s: 'c' }), next.end()]);
    await bed.has('t', '3 c');
    await bed.has(HELD);
  });

  withReplica('a row replaces a stale row with its unique value, or is held to the end', async (bed) => {
    await bed.sql(`${UNIQUE}; INSERT INTO t VALUES (1, 'a'), (9, 'z')`);
    const { start, row, end } = generationOf(bed, 10);
    await bed.put([start(), row(2, { s: 'a' }), row(3, { s: 'a' }), row(2, { s: 'b' })]);
    await bed.has('t', '2 b', '9 z');
    assert.match(await bed.check(), /Rows wait .* 1 of public.t/);
    await bed.put([end()]);
    await bed.has('t', '2 b', '3 a');
  });

  withReplica(
    'an update without its large value reaches a held row, and waits for a missing one',
    async (bed) => {
      await bed.sql('CREATE TABLE t (id int PRIMARY KEY, s text UNIQUE, body text)');
      const { start, row, end } = generationOf(bed, 10, { types: { id: 'int4', s: 'text', body: 'text' } });
      await bed.put([start(), end(), ...[1, 2].map((id) => row(id, { s: 'a', body: 'large' }))]);
      await bed.put([row(2, { s: 'b', body: UNAVAILABLE })]);
      await bed.check();
      await bed.has('t', '1 a large', '2 b large');
      await bed.put([row(3, { s: 'c', body: UNAVAILABLE })]);
      matchAll(bed.calls, /^postpone t-0@5: .*does not have its row/);
      await bed.has('t', '1 a large', '2 b large');
    },
  );

  withReplica(
    'a replica takes events from before its first snapshot, although earlier ones are deleted',
    async (bed) => {
      bed.logStart = 5;
      const row = bed.row(1, { s: 'a' });
      await bed.put([{ ...row, valueSchema: { type: 'struct', ...row.valueSchema, name: 'shop.t.Value' } }]);
      await bed.has('t', '1 a');
    },
  );

  withReplica('a held row takes its later changes, and returns when it fits', async (bed) => {
    await bed.sql(UNIQUE);
    const { start, row, end, stamp } = generationOf(bed, 10);
    await bed.put([start(), end(), row(1, { s: 'a' }), row(2, { s: 'b' })]);
    assert.deepEqual([await bed.check(), bed.timers.size], ['', 0]);
    await bed.put([row(3, { s: 'a' }), row(4, { s: 'a' })]);
    await bed.put([row(3, { s: 'b' }), row(4)]);
    await bed.has(HELD, '3 b');
    assert.match(await bed.check(), /1 of public.t \(duplicate key/);
    await bed.sql('DELETE FROM t WHERE id = 2');
    assert.deepEqual([await bed.check(), bed.timers.size], ['', 0]);
    await bed.has('t', '1 a', '3 b');
    await bed.put([
      row(5, { s: 'a' }),
      stamp(bed.record({ value: { op: 't', source: { connector: 'p' } } })),
    ]);
    await bed.has('t');
  });

  withReplica('a snapshot gives the table the columns, types and key of its source', async (bed) => {
    await bed.sql("CREATE TABLE t (id int, s text NOT NULL, n text, gone text, own text DEFAULT 'own')");
    const first = generationOf(bed, 10, { types: { id: 'int4', s: 'text', n: 'text', gone: 'text' } });
    await bed.put([first.start(), first.row(1, { s: null, n: 'x', gone: 'x' }), first.end()]);
    await bed.has('t', '1 null x x own');
    const types = { id: 'int4', s: 'text', n: 'int4', added: 'int4' };
    const next = generationOf(bed, 20, { types, key: ['id', 'added'] });
    await bed.put([next.start()]);
    const rows = [1, 2].map((added) => ({
      ...next.row(1, { s: 'a', n: 5, added }),
      keySchema: undefined,
      key: { id: 1, added },
    }));
    await bed.put(rows);
    await bed.has('t', '1 a 5 own 1', '1 a 5 own 2');
    assert.deepEqual(await bed.sql('SELECT DISTINCT pg_typeof(n)::text FROM t'), ['integer']);
  });

  withSink('a snapshot creates the schema of its table', async (bed) => {
    await bed.open({ ...REPLICA, 'table.name.format': 'copies.t' });
    const { start, row } = generationOf(bed, 10);
    await bed.put([start(), row(1, { s: 'a' })]);
    await bed.has('copies.t', '1 a');
  });

  withReplica(
    'a refused row or a lost column postpones its partition, and nothing is dropped',
    async (bed) => {
      await bed.sql("CREATE TABLE t (id int PRIMARY KEY, s text CHECK (s <> 'bad'))");
      const { start, row, end } = generationOf(bed, 10);
      const records = [start(), row(1, { s: 'a' }), row(2, { s: 'bad' }), row(3, { s: 'c' }), end()];
      await bed.put(records);
      matchAll(bed.calls, /^commit/, /^postpone t-0@2: .*check constraint/);
      assert.deepEqual([bed.failing(), await bed.offsets()], [['public.t'], ['t 0 2']]);
      await bed.has('t', '1 a');
      await bed.sql('ALTER TABLE t DROP s');
      await bed.put(records.slice(2));
      matchAll(bed.calls, /^postpone t-0@2: .*has lost the column s/);
      await bed.sql('ALTER TABLE t ADD s text');
      await bed.put(records.slice(2));
      await bed.has('t', '1 null', '2 bad', '3 c');
      assert.deepEqual(bed.failing(), []);
      await bed.put([bed.record({ value: 1, headers: [{ key: MARKER_HEADER, value: '1' }] })]);
      matchAll(bed.calls, /^postpone t-0@5: .*not a snapshot marker/);
    },
  );

  withReplica('a table that cannot be altered waits, unless a newer snapshot fits it', async (bed) => {
    await bed.sql("CREATE TABLE t (id int PRIMARY KEY, s text); INSERT INTO t VALUES (1, 'a')");
    const unfit = generationOf(bed, 10, { types: { id: 'int4', s: 'int4' } }).start();
    const other = generationOf(bed, 10, { table: 'u' });
    await bed.put([unfit, other.start({ topic: 'u' }), other.row(1, { s: 'u' }, { topic: 'u' })]);
    matchAll(bed.calls, /^postpone t-0@0: .*Remove the cause/, /^commit/);
    assert.deepEqual(bed.failing(), ['public.t']);
    await bed.has('u', '1 u');
    const { start, row, end } = generationOf(bed, 20);
    await bed.put([unfit, start(), row(2, { s: 'b' }), end()]);
    await bed.has('t', '2 b');
  });

  withReplica('a snapshot whose stale rows cannot be deleted waits at its end marker', async (bed) => {
    await bed.sql(`${UNIQUE}; INSERT INTO t VALUES (1, 'a');
      CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'no'; END$$;
      CREATE TRIGGER fail BEFORE DELETE ON t EXECUTE FUNCTION fail(); ALTER TABLE t ENABLE ALWAYS TRIGGER fail`);
    const { start, end } = generationOf(bed, 10);
    await bed.put([start()]);
    const last = [end()];
    await bed.put(last);
    matchAll(bed.calls, /^postpone t-0@1/);
    await bed.sql('DROP TRIGGER fail ON t');
    await bed.put(last);
    await bed.has('t');
  });

  withReplica('a copy that has missed changes asks for a snapshot until one starts', async (bed) => {
    const { start, row, end } = generationOf(bed, 10);
    await bed.put([start(), end()]);
    bed.followsGap = true;
    await bed.put([row(1, { s: 'deleted' }), row(2, { s: 'a' })].slice(1));
    await bed.open(REPLICA);
    assert.match(await bed.check(), /missed later changes: request a snapshot/);
    const next = generationOf(bed, 20);
    await bed.put([row(3, { s: 'deleted' }), next.start(), next.end()].slice(1));
    assert.equal(await bed.check(), '');
  });

  const faults: [string, RegExp, (bed: SinkBed) => unknown][] = [
    [
      'retention has removed records',
      /has not read its latest snapshot/,
      (bed) => {
        bed.logStart = bed.row(1).original.offset + 1;
      },
    ],
    [
      'the offsets were changed',
      /has not read its latest snapshot/,
      (bed) => bed.epochs.set('t-0', { id: 'second' }),
    ],
    ['the key was altered', /its key was altered/, (bed) => bed.sql('ALTER TABLE t ALTER id TYPE bigint')],
    [
      'another source table is written to the table',
      /records of both shop\/d.public.t and shop\/d.public.other/,
      (bed) => bed.put([generationOf(bed, 20, { table: 'other' }).start()]),
    ],
    [
      'another topic is written to the table',
      /records of both shop\/d.public.t and u/,
      (bed) => bed.put([{ ...generationOf(bed, 10).row(5, undefined, { topic: 'u' }), topic: 't' }]),
    ],
  ];
  for (const [fault, problem, cause] of faults)
    withReplica(`a snapshot deletes no row and is reported if ${fault}`, async (bed) => {
      await bed.sql(`${UNIQUE}; INSERT INTO t VALUES (1, 'a')`);
      const { start, end } = generationOf(bed, 10);
      await bed.put([start()]);
      assert.equal(await bed.check(), '');
      await cause(bed);
      await bed.put([end()]);
      await bed.has('t', '1 a');
      await bed.has('(SELECT open_topic FROM streamkeeper_sink_snapshots) AS s', 'null');
      assert.match(await bed.check(), problem);
      assert.equal(bed.timers.size, 1);
    });

  withReplica('source tables that shared a table get equal copies after the advised steps', async (bed) => {
    const snapshot = (generation: number, table: string, id: number, origin?: Origin) => {
      const { start, row, end } = generationOf(bed, generation, { table });
      return bed.put([start(origin), row(id, { s: table }, origin), end(origin)]);
    };
    await snapshot(10, 't', 1);
    await snapshot(20, 'other', 2);
    assert.match(await bed.check(), /request a snapshot of both/);
    await bed.sql('DELETE FROM streamkeeper_sink_snapshots');
    await snapshot(30, 't', 1);
    await bed.has('t', '1 t');
    await snapshot(40, 'other', 2, { topic: 'u' });
    await bed.has('u', '2 other');
    assert.equal(await bed.check(), '');
  });

  withSink('a snapshot whose noted keys were dropped deletes no row', async (bed) => {
    await bed.sql(`${UNIQUE}; INSERT INTO t VALUES (1, 'a')`);
    await bed.open(REPLICA);
    const { start, row, end } = generationOf(bed, 10);
    await bed.put([start(), row(1, { s: 'b' })]);
    await bed.sql('DROP TABLE streamkeeper_sink_keys');
    await bed.open(REPLICA);
    await bed.put([end()]);
    await bed.has('t', '1 b');
    assert.match(await bed.check(), /has not read its latest snapshot/);
  });

  withSink('records from before replica mode are reported until a snapshot starts', async (bed) => {
    await bed.sql(UNIQUE);
    await bed.open();
    await bed.put([bed.row(1, { s: 'a' })]);
    await bed.open(REPLICA);
    assert.match(await bed.check(), /for these topics: t\./);
    await bed.put([bed.row(2, { s: 'b' })]);
    assert.match(await bed.check(), /its records have no generation/);
    await bed.put([generationOf(bed, 10).start(), generationOf(bed, SUPERSEDED).row(3, { s: 'c' })]);
    assert.equal(await bed.check(), '');
    await bed.has('t', '1 a', '2 b');
  });

  withReplica('a source table without a key is reported until it is dropped', async (bed) => {
    const keyless = generationOf(bed, 10, { key: [] });
    await bed.put([keyless.start(), keyless.stamp(bed.record({ value: { id: 1 } }))]);
    assert.match(await bed.check(), /public.t is not copied/);
    assert.deepEqual([bed.progress.report().skipped, bed.timers.size], [1, 0]);
    const dropped = generationOf(bed, SUPERSEDED);
    await bed.put([keyless.end(), dropped.end()]);
    assert.equal(await bed.check(), '');
    await bed.put([dropped.end(), generationOf(bed, 20, { key: [] }).start()]);
    assert.match(await bed.check(), /public.t is not copied/);
  });

  withSink('a failed check is repeated, and one that outlasts its task reports nothing', async (bed) => {
    await bed.open(REPLICA);
    bed.server.breaks = () => 'before';
    assert.match(await bed.check(), /cannot check its held rows/);
    const [fire] = bed.timers;
    const reached = new Promise<void>((resolve) => {
      bed.server.breaks = () => {
        bed.server.breaks = undefined;
        resolve(bed.close());
        return 'before';
      };
    });
    fire?.();
    await reached;
    await bed.sql('SELECT');
  });

  withSink('a role that cannot turn off triggers writes no table that has one', async (bed) => {
    await bed.sql(`CREATE ROLE copier; GRANT ALL ON SCHEMA public TO copier; SET ROLE copier;
      CREATE TABLE t (id int PRIMARY KEY, parent int REFERENCES t)`);
    matchAll(await bed.validate(REPLICA), /^replica.mode: .*the foreign key t_parent_fkey on t/);
    await bed.open(REPLICA);
    const records = [generationOf(bed, 10).row(1, { parent: 9 })];
    await bed.put(records);
    matchAll(bed.calls, /^postpone t-0@0: .*would fire the foreign key/, /^commit/);
    await bed.sql('RESET ROLE');
    await bed.put(records);
    await bed.has('t', '1 9');
  });

  withReplica('a repeated or older start marker does not restart a snapshot', async (bed) => {
    await bed.sql(`${UNIQUE}; INSERT INTO t VALUES (1, 'a'), (2, 'b')`);
    const { start, row, end } = generationOf(bed, 20, { partitions: 2 });
    await bed.put([start(), row(1, { s: 'a' }), end()]);
    await bed.put([generationOf(bed, 10).start(SECOND), start(SECOND), end(SECOND)]);
    await bed.has('t', '1 a');
    await bed.sql('DROP TABLE t');
    await bed.put([generationOf(bed, 10).start()]);
    assert.deepEqual(await bed.sql("SELECT to_regclass('t')"), ['null']);
  });

  withReplica('missed records are reported even if the batch has no row of the table', async (bed) => {
    await bed.put([generationOf(bed, 10).start()]);
    assert.equal(await bed.check(), '');
    bed.epochs.set('t-0', { id: 'second' });
    await bed.put([generationOf(bed, SUPERSEDED).row(1)]);
    assert.match(await bed.check(), /has not read its latest snapshot/);
  });

  withSink('tables are created and emptied under their locks, and savepoints are released', async (bed) => {
    const requests: string[] = [];
    bed.server.breaks = (request) => void requests.push(request);
    await bed.open(REPLICA);
    const first = generationOf(bed, 10);
    await bed.put([first.start(), first.row(1, { s: 'a' })]);
    const { start, end } = generationOf(bed, 20);
    await bed.put([start(), end()]);
    const transactions = requests.join().split('COMMIT\0');
    const creating = transactions.filter((text) => text.includes('CREATE TABLE'));
    matchAll(creating, ...Array(3).fill(/pg_advisory_xact_lock.*CREATE TABLE/s));
    matchAll(
      transactions.filter((text) => text.includes('DELETE FROM ONLY')),
      /LOCK public.t .*nestloop = off.*DELETE FROM ONLY.*nestloop TO DEFAULT/s,
    );
    for (const text of transactions)
      assert.equal(text.split('SAVEPOINT').length, text.split('RELEASE').length);
  });
}
