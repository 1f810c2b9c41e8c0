import assert from 'node:assert/strict';
import { type Capture, filled, runChecks, sorted } from '../connect/schema-capture.ts';
import type { Scenario } from '../scenario.ts';

async function resumes(capture: Capture): Promise<void> {
  await capture.sql(filled('items'));
  await capture.open();
  await capture.pollUntil('rows arrive', () => capture.events.length >= 20);
  await capture.sql(`DELETE FROM items WHERE id IN (1, 90); UPDATE items SET note = 'new' WHERE id % 7 = 0;
    INSERT INTO items VALUES (0, 'new'), (500, 'new')`);
  await capture.open();
  await capture.pollUntil('more rows arrive', () => capture.of('items', 'r').length >= 50);
  await capture.sql('UPDATE items SET id = -id WHERE id IN (55, 95)');
  await capture.assertCopy('items');
  const read = capture.of('items', 'r').map(({ after }) => after?.['id']);
  assert.equal(new Set(read).size, read.length);
  assert.ok(!read.includes(500), 'a streamed insert is not read again');
}

/** Streams `writes` during a snapshot, and restarts the task before the snapshot reaches their rows. */
async function restartAfter(capture: Capture, writes: string): Promise<void> {
  await capture.sql(filled('items', 300));
  await capture.open();
  await capture.pollUntil('rows arrive', () => capture.events.length > 0);
  await capture.sql(
    `BEGIN; SAVEPOINT s; INSERT INTO items VALUES (500, 'new'); RELEASE s; ${writes}; COMMIT`,
  );
  await capture.open({ 'skipped.operations': 'u' });
  await capture.pollUntil('the insert arrives', () => capture.of('items', 'c').length > 0);
  await capture.open();
  assert.ok(capture.events.length < 280, 'the snapshot is unfinished');
  await capture.assertCopy('items');
}

async function omitsInsertsAfterRestart(capture: Capture): Promise<void> {
  await restartAfter(capture, 'DELETE FROM items WHERE id = 300');
  assert.equal(capture.of('items', 'r').length, 299);
  const { lsn, lsn_tx_commit } = capture.position ?? {};
  assert.ok(Number(lsn_tx_commit) > Number(lsn), 'the offset has the commit LSN of its last change');
}

const readsUpdatedRows = (capture: Capture): Promise<void> =>
  restartAfter(capture, `UPDATE items SET note = 'new' WHERE id = 300`);

const readsRewrittenRows = (capture: Capture): Promise<void> =>
  restartAfter(capture, `ALTER TABLE items ALTER note TYPE text USING note || ''`);

async function readsJoiningTables(capture: Capture): Promise<void> {
  await capture.sql(filled('items', 20));
  await capture.open();
  await capture.catchUp('items');
  const markers = capture.events.map(({ source }) => source.snapshot);
  assert.deepEqual(markers, ['first', ...Array(18).fill('true'), 'last']);
  await capture.sql(`CREATE TYPE no_labels AS ENUM ();
    CREATE TABLE pairs (a text, "B" int, unset no_labels, PRIMARY KEY ("B", a));
    INSERT INTO pairs SELECT 'it''s \\' || n, n % 3 FROM generate_series(1, 35) n;
    CREATE TABLE keyless AS SELECT n % 5 AS n FROM generate_series(1, 35) n; ALTER TABLE keyless REPLICA IDENTITY FULL;
    CREATE TABLE parts (n int) PARTITION BY LIST ((n % 2)); ALTER TABLE parts REPLICA IDENTITY FULL;
    CREATE TABLE even PARTITION OF parts FOR VALUES IN (0); ALTER TABLE even REPLICA IDENTITY FULL;
    CREATE TABLE odd PARTITION OF parts FOR VALUES IN (1); ALTER TABLE odd REPLICA IDENTITY FULL;
    INSERT INTO parts SELECT generate_series(1, 35)`);
  await capture.open();
  await capture.catchUp('pairs', 'keyless', 'parts');
  for (const table of ['pairs', 'keyless', 'parts'])
    assert.deepEqual(
      sorted(capture.of(table).map(({ after }) => after)),
      sorted(await capture.sql(`TABLE ${table}`)),
    );
}

async function readsRowsInsertedBeforeMigration(capture: Capture): Promise<void> {
  await capture.sql(filled('items', 30));
  await capture.open();
  await capture.catchUp('items');
  await capture.close();
  await capture.sql("INSERT INTO items SELECT generate_series(31, 35), 'new'");
  await capture.sql('ALTER TABLE items ADD rank int DEFAULT 7');
  await capture.open();
  await capture.pollUntil('the new snapshot', () => capture.of('items', 'r').length >= 60);
  await capture.assertCopy('items');
}

async function readsAttachedPartition(capture: Capture): Promise<void> {
  await capture.sql(`CREATE TABLE ranges (id int PRIMARY KEY, note text) PARTITION BY RANGE (id);
    CREATE TABLE high PARTITION OF ranges FOR VALUES FROM (100) TO (200); INSERT INTO ranges VALUES (100)`);
  await capture.open({ 'table.include.list': '.*\\.ranges' });
  await capture.catchUp('ranges');
  await capture.sql(
    `${filled('low', 25)} ALTER TABLE ranges ATTACH PARTITION low FOR VALUES FROM (0) TO (100)`,
  );
  await capture.pollUntil('the partition is read', () => capture.events.length >= 26);
  await capture.assertCopy('ranges');
  assert.equal(capture.events.length, 26);
}

async function readsOnlyUnstreamedTables(capture: Capture): Promise<void> {
  await capture.sql('CREATE PUBLICATION everything FOR ALL TABLES');
  const settings = {
    'publication.name': 'everything',
    'publication.autocreate.mode': 'disabled',
    'publish.via.partition.root': 'false',
    'table.include.list': '.*\\.(created|renamed)',
    // Without a snapshot, no event shows the rows.
    'skipped.operations': 'c',
  };
  await capture.open(settings);
  await capture.catchUp();
  await capture.sql(`${filled('created', 5)} ${filled('draft', 5)} ALTER TABLE draft RENAME TO renamed`);
  await capture.catchUp('created', 'renamed');
  assert.deepEqual([capture.of('created').length, capture.of('renamed').length], [0, 5]);
}

async function yieldsToMigration(capture: Capture): Promise<void> {
  await capture.sql(filled('items'));
  await capture.open();
  await capture.pollUntil('rows arrive', () => capture.events.length > 0);
  await capture.sql(`SET lock_timeout = '10s'; ALTER TABLE items ALTER note SET NOT NULL`);
  await capture.assertCopy('items');
  assert.equal(capture.events.length, 100);
}

async function rereadsMovedRow(capture: Capture): Promise<void> {
  await capture.sql(`${filled('items')} ALTER TABLE items ALTER note SET STORAGE EXTERNAL;
    UPDATE items SET note = repeat('x', 5000) WHERE id = 99`);
  await capture.open();
  await capture.pollUntil('rows arrive', () => capture.events.length > 0);
  await capture.sql('UPDATE items SET id = 0 WHERE id = 99');
  await capture.open();
  await capture.assertCopy('items');
}

async function readsBeforeUnflushedLog(capture: Capture): Promise<void> {
  await capture.sql(filled('items', 30));
  await capture.open({ 'snapshot.mode': 'no_data' });
  await capture.catchUp('items');
  await capture.open({ 'snapshot.request.tables': '.*\\.items', 'snapshot.request.id': '1' });
  await capture.pollUntil('the first chunk arrives', () => capture.events.length > 0);
  // No commit follows this record, so the server flushes only its full pages.
  const unflushed = `SELECT pg_logical_emit_message(false, 'test', repeat('x', 20000)); SELECT 1 / 0`;
  await assert.rejects(capture.sql(unflushed), /division by zero/);
  const startMs = performance.now();
  await capture.pollUntil('the rows arrive', () => capture.events.length === 30);
  assert.ok(performance.now() - startMs < 5000, 'a chunk does not wait for the background writer');
}

async function readsOnRequest(capture: Capture): Promise<void> {
  await capture.sql(filled('items', 5) + filled('others', 5));
  await capture.open();
  await capture.catchUp('items', 'others');
  capture.removeTableStates();
  const request = { 'snapshot.request.tables': '.*\\.items', 'snapshot.request.id': '1' };
  for (const [settings, rows] of [
    [{}, 5],
    [request, 10],
    [request, 10],
  ] as const) {
    await capture.open(settings);
    await capture.sql(`UPDATE items SET note = note || '+'`);
    await capture.assertCopy('items');
    assert.deepEqual([capture.of('items', 'r').length, capture.of('others').length], [rows, 5]);
  }
}

async function replacesLostSlot(capture: Capture): Promise<void> {
  await capture.sql(filled('items', 5));
  await capture.open();
  await capture.catchUp('items');
  await capture.close();
  await capture.sql(`UPDATE items SET note = 'new'; SELECT pg_drop_replication_slot(current_schema)`);
  await assert.rejects(capture.open(), /no longer exists/);
  await capture.open({ 'snapshot.mode': 'when_needed' });
  await capture.assertCopy('items');
  await capture.open({ 'snapshot.mode': 'always' });
  await capture.pollUntil('the third snapshot', () => capture.events.length === 15);
}

async function resumesWithoutStream(capture: Capture): Promise<void> {
  await capture.sql(filled('items'));
  for (const rows of [20, 100]) {
    await capture.open({ 'snapshot.mode': 'initial_only' });
    await capture.pollUntil('rows arrive', () => capture.events.length >= rows);
  }
  assert.deepEqual(
    capture.events.map(({ after }) => after),
    await capture.sql('TABLE items ORDER BY id'),
  );
}

async function comparesKeysByTheirType(capture: Capture): Promise<void> {
  await capture.sql(`CREATE EXTENSION citext; CREATE TABLE users (tenant int, id citext, PRIMARY KEY (tenant, id));
    INSERT INTO users SELECT 1, CASE WHEN n % 7 = 3 THEN 'User' ELSE 'user' END || 100 + n FROM generate_series(1, 50) n`);
  await capture.open({ 'snapshot.mode': 'no_data' });
  await capture.catchUp('users');
  await capture.open({ 'snapshot.request.tables': '.*', 'snapshot.request.id': '1' });
  await capture.pollUntil('rows arrive', () => capture.events.length > 0);
  await capture.assertCopy('users');
  assert.equal(capture.events.length, 50);
}

async function marksLastRowOnExistingSlot(capture: Capture): Promise<void> {
  await capture.sql(`${filled('a', 5)} ${filled('b', 20)} ${filled('c', 0)}`);
  await capture.open({ 'snapshot.mode': 'no_data' });
  await capture.catchUp('a');
  capture.resetOffsets();
  await capture.open();
  await capture.catchUp('a', 'b', 'c');
  assert.deepEqual(
    capture.events.map(({ source }) => source.snapshot),
    [...Array(24).fill('incremental'), 'last'],
  );
}

export const connectPostgresSnapshotsScenario: Scenario = {
  name: 'connect PostgreSQL snapshots',
  shows: 'snapshots resume, yield to migrations, and run for new tables, on request and after a lost slot',
  fullOnly: true,
  async run(context) {
    const checks = [
      resumes,
      omitsInsertsAfterRestart,
      readsUpdatedRows,
      readsRewrittenRows,
      readsJoiningTables,
      yieldsToMigration,
      rereadsMovedRow,
      readsOnRequest,
      readsBeforeUnflushedLog,
      replacesLostSlot,
      resumesWithoutStream,
      readsAttachedPartition,
      readsRowsInsertedBeforeMigration,
      comparesKeysByTheirType,
      marksLastRowOnExistingSlot,
      readsOnlyUnstreamedTables,
    ];
    return runChecks(context, checks);
  },
};
