import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import {
  generationOf,
  repeatReasonOf,
  type SnapshotMarker,
  SUPERSEDED,
} from '../../../src/connect/connectors/postgres/replica-protocol.ts';
import { isMarker } from '../../../src/connect/core/markers.ts';
import { type Capture, type Event, filled, runChecks, sorted } from '../connect/schema-capture.ts';
import type { Scenario } from '../scenario.ts';

const REPLICA = { 'replica.mode': 'true', 'table.include.list': 'case\\d+\\.copied' };
/** The test source runs no transforms, so events keep their envelope. */
const OUTBOX = { transforms: 'route', 'transforms.route.type': 'io.debezium.transforms.outbox.EventRouter' };

const range = (length: number): number[] => Array.from({ length }, (_, index) => index + 1);

/** The column's values that a consumer appends if it skips repeated rows. */
function appended({ records }: Capture, column = 'id'): number[] {
  return records.flatMap((record) => {
    const event = record.value as Event | null;
    return event?.after && event.op !== 'u' && !repeatReasonOf(record) ? Number(event.after[column]) : [];
  });
}

/** The rows of the newest generation if it has ended. Checks each record against its marker. */
function replicated({ records }: Capture): string[] | undefined {
  const rows = new Map<string, unknown>();
  let marker: SnapshotMarker | undefined;
  for (const record of records) {
    if (isMarker(record)) {
      const previous = marker?.generation ?? 0;
      marker = record.value as SnapshotMarker;
      assert.ok(marker.phase === 'start' ? marker.generation > previous : marker.generation === previous);
      if (marker.phase === 'start') rows.clear();
    } else if (marker !== undefined && generationOf(record) !== SUPERSEDED) {
      assert.equal(generationOf(record), marker.generation);
      assert.deepEqual(Object.keys(record.key as object), marker.key);
      const after = (record.value as Event | null)?.after;
      if (after) {
        assert.deepEqual(
          Object.keys(after),
          marker.columns.map(({ name }) => name),
        );
        rows.set(JSON.stringify(record.key), after);
      } else rows.delete(JSON.stringify(record.key));
    }
  }
  return marker?.phase === 'end' ? sorted(rows.values()) : undefined;
}

async function awaitReplica(capture: Capture, what: string): Promise<void> {
  const rows = sorted(await capture.sql('TABLE copied'));
  await capture.catchUp('copied');
  await capture.pollUntil(`the replica is equal after ${what}`, () =>
    isDeepStrictEqual(replicated(capture), rows),
  );
}

async function appendsOnceThroughMigrations(capture: Capture): Promise<void> {
  await capture.sql(filled('items'));
  await capture.open();
  await capture.pollUntil('rows arrive', () => capture.events.length >= 20);
  await capture.close();
  await capture.sql(
    'INSERT INTO items VALUES (101); ALTER TABLE items ALTER id TYPE bigint, ADD rank int DEFAULT 7',
  );
  await capture.open();
  await capture.catchUp('items');
  assert.deepEqual(
    appended(capture).sort((a, b) => a - b),
    range(101),
  );
  const ranked = capture.events.filter(({ after }) => after?.['rank'] === 7);
  assert.equal(new Set(ranked.map(({ after }) => after?.['id'])).size, 101);
}

async function appendsStreamedInsertOnceAfterRewrite(capture: Capture): Promise<void> {
  await capture.sql(filled('items'));
  await capture.open();
  await capture.pollUntil('rows arrive', () => capture.events.length > 0);
  await capture.sql('INSERT INTO items VALUES (101)');
  await capture.open();
  await capture.pollUntil('the insert arrives', () => appended(capture).includes(101));
  await capture.close();
  await capture.sql('ALTER TABLE items ADD rank float8 DEFAULT random()');
  await capture.open();
  await capture.catchUp('items');
  assert.deepEqual(
    appended(capture).sort((a, b) => a - b),
    range(101),
  );
}

async function appendsRowsFromGaps(capture: Capture): Promise<void> {
  const resume = async (settings = {}): Promise<number[]> => {
    await capture.open(settings);
    await capture.pollUntil('the first poll', () => true);
    await capture.catchUp('items');
    return appended(capture).sort((a, b) => a - b);
  };
  await capture.sql(filled('items', 3) + filled('others', 0));
  await resume();
  await capture.sql('INSERT INTO items VALUES (4)');
  await capture.catchUp('items');
  await capture.close();
  await capture.sql('INSERT INTO items VALUES (5)');
  await resume({ 'table.include.list': '.*\\.others' });
  await capture.sql('INSERT INTO items VALUES (6)');
  assert.deepEqual(await resume(), range(6), 'after an exclusion');
  await capture.sql('ALTER TABLE items ADD unsupported pg_lsn; INSERT INTO items VALUES (7)');
  await capture.open({ 'errors.tolerance': 'all' });
  await capture.catchUp();
  await capture.sql('ALTER TABLE items DROP unsupported');
  assert.deepEqual(await resume(), range(7), 'after dropped changes');
  await capture.close();
  await capture.sql(`ALTER PUBLICATION ${capture.schema} DROP TABLE items; INSERT INTO items VALUES (8)`);
  assert.ok((await resume()).includes(8), 'after a time outside the publication');
}

async function keepsEqualKeysInOnePartition(capture: Capture): Promise<void> {
  await capture.sql('CREATE TABLE copied (id numeric PRIMARY KEY); INSERT INTO copied VALUES (1.0)');
  await capture.open(REPLICA);
  await capture.sql('UPDATE copied SET id = 1.00');
  await awaitReplica(capture, 'an update to an equal key');
  const partitions = () => capture.records.filter((each) => !isMarker(each)).map((each) => each.partition);
  assert.deepEqual(partitions(), [0, 0, 0, 0]);
  await capture.sql('ALTER TABLE copied ALTER id TYPE numeric(9, 3)');
  await awaitReplica(capture, 'a fixed scale');
  assert.equal(partitions().at(-1), undefined);
  await capture.sql(`CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
    ALTER TABLE copied ALTER id TYPE text COLLATE caseless USING 'a'`);
  await awaitReplica(capture, 'a collation that ignores case');
  assert.equal(partitions().at(-1), 0);
  await capture.sql('DROP TABLE copied');
}

async function publishesOutboxOnceInOrder(capture: Capture): Promise<void> {
  await capture.sql(`CREATE TABLE outbox (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), n int);
    INSERT INTO outbox (n) SELECT generate_series(1, 50)`);
  await capture.open(OUTBOX);
  await capture.pollUntil('rows arrive', () => capture.events.length >= 20);
  await capture.open(OUTBOX);
  await capture.catchUp('outbox');
  await capture.sql(
    'ALTER TABLE outbox ADD at timestamptz DEFAULT now(); INSERT INTO outbox (n) VALUES (51)',
  );
  await capture.open(OUTBOX);
  await capture.catchUp('outbox');
  assert.deepEqual(
    capture.events.map(({ after }) => after?.['n']),
    range(51),
  );
}

/** Runs each migration between two changes, beside the task or while it is stopped. */
async function replicate(capture: Capture, create: string, migrations: readonly string[]): Promise<void> {
  let id = 50;
  const insert = (): string => `INSERT INTO copied VALUES (${++id})`;
  for (const stops of [false, true]) {
    await capture.sql(create);
    await capture.open(REPLICA);
    await awaitReplica(capture, create);
    for (const migration of migrations) {
      if (stops) await capture.close();
      await capture.sql(`${insert()}; ${migration}; ${insert()}`);
      if (stops) await capture.open(REPLICA);
      await awaitReplica(capture, migration);
    }
    await capture.sql('DROP TABLE copied');
  }
}

const replicatesMigrations = (capture: Capture): Promise<void> =>
  replicate(capture, `${filled('copied', 25)} ALTER TABLE copied ALTER note SET STORAGE EXTERNAL`, [
    `UPDATE copied SET note = repeat('x', 5000) WHERE id = 1; UPDATE copied SET id = 0 WHERE id = 1`,
    'ALTER TABLE copied ALTER id TYPE int USING id + 1000',
    'ALTER TABLE copied DROP note, ADD note text',
    'ALTER TABLE copied ADD rank int NOT NULL DEFAULT 7',
    'ALTER TABLE copied RENAME id TO number',
    'ALTER TABLE copied RENAME TO away; DELETE FROM away WHERE number = 1002; ALTER TABLE away RENAME TO copied',
    'TRUNCATE copied',
    `${filled('staged', 3)} DROP TABLE copied; ALTER TABLE staged RENAME TO copied`,
  ]);

const replicatesPartitions = (capture: Capture): Promise<void> =>
  replicate(
    capture,
    `CREATE TABLE copied (id int PRIMARY KEY, note text) PARTITION BY RANGE (id);
     CREATE TABLE high PARTITION OF copied FOR VALUES FROM (50) TO (500)`,
    [
      `${filled('low', 25)} ALTER TABLE copied ATTACH PARTITION low FOR VALUES FROM (0) TO (50)`,
      'TRUNCATE high',
      'DROP TABLE low',
      'CREATE TABLE low PARTITION OF copied DEFAULT; INSERT INTO copied VALUES (1); DROP TABLE low',
    ],
  );

async function startsGenerationsOnlyWhenNeeded(capture: Capture): Promise<void> {
  await capture.sql(filled('copied', 25));
  await capture.open({ ...REPLICA, 'replica.mode': 'false' });
  await capture.catchUp('copied');
  for (const id of [26, 27]) {
    await capture.open(REPLICA);
    await capture.sql(
      `CREATE INDEX ON copied (note); CLUSTER copied USING copied_pkey; INSERT INTO copied VALUES (${id})`,
    );
    await awaitReplica(capture, 'a restart');
  }
  assert.equal(capture.records.filter(isMarker).length, 2);
  assert.deepEqual(appended(capture), range(27));
  capture.resetOffsets();
  await capture.open(REPLICA);
  await awaitReplica(capture, 'a reset of the offsets');
  assert.equal(capture.records.filter(isMarker).length, 4);
}

export const connectPostgresRepeatsScenario: Scenario = {
  name: 'connect PostgreSQL repeats',
  shows: 'consumers that append get each row once, and the newest generation of a table has exactly its rows',
  fullOnly: true,
  run: (context) =>
    runChecks(context, [
      appendsOnceThroughMigrations,
      appendsStreamedInsertOnceAfterRewrite,
      appendsRowsFromGaps,
      keepsEqualKeysInOnePartition,
      publishesOutboxOnceInOrder,
      replicatesMigrations,
      replicatesPartitions,
      startsGenerationsOnlyWhenNeeded,
    ]),
};
