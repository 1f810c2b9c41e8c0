import assert from 'node:assert/strict';
import { REPEATED_HEADER } from '../../../src/connect/connectors/postgres/replica-protocol.ts';
import { until } from '../../../tools/until.ts';
import { type Capture, filled, runChecks } from '../connect/schema-capture.ts';
import type { Scenario } from '../scenario.ts';

const DROP_SLOT = 'SELECT pg_drop_replication_slot(current_schema)';
const WRITES = 'DELETE FROM items WHERE id = 1; INSERT INTO items VALUES (3)';

/** Captures the rows 1 and 2, forgets their events, and runs the statements while the task is stopped. */
async function whileStopped(capture: Capture, ...statements: string[]): Promise<void> {
  await capture.sql(filled('items', 2));
  await capture.open();
  await capture.catchUp('items');
  await capture.close();
  capture.events.length = 0;
  for (const statement of statements) await capture.sql(statement);
}

/** Restarts the task, and returns its new events, such as `r2` for a snapshot's row 2. */
async function resume(capture: Capture, settings = {}, tables = ['items']): Promise<string[]> {
  await capture.open(settings);
  await capture.catchUp(...tables);
  return capture.events.splice(0).map(({ op, before, after }) => `${op}${(after ?? before)?.['id']}`);
}

async function resetsAfterDroppedSlot(capture: Capture): Promise<void> {
  await whileStopped(capture, WRITES, DROP_SLOT);
  await assert.rejects(capture.open(), /repeats all rows, and copies keep deleted rows/);
  capture.resetOffsets();
  assert.deepEqual(await resume(capture), ['r2', 'r3']);
}

async function resetsAfterAdvancedSlot(capture: Capture): Promise<void> {
  await whileStopped(
    capture,
    WRITES,
    'SELECT pg_replication_slot_advance(current_schema, pg_current_wal_lsn())',
  );
  await assert.rejects(capture.open(), /read by another client/);
  capture.resetOffsets();
  assert.deepEqual(await resume(capture), ['r2', 'r3']);
}

async function resetsAfterInvalidatedSlot(capture: Capture): Promise<void> {
  await whileStopped(capture, WRITES, ...Array(6).fill('SELECT pg_switch_wal(); CHECKPOINT'));
  await assert.rejects(capture.open(), /invalidated.*reset its offsets, and drop the slot/);
  capture.resetOffsets();
  await capture.sql(DROP_SLOT);
  assert.deepEqual(await resume(capture), ['r2', 'r3']);
}

async function resetsWithoutSnapshot(capture: Capture): Promise<void> {
  const settings = { 'snapshot.mode': 'no_data' };
  await whileStopped(capture, WRITES, DROP_SLOT);
  await assert.rejects(capture.open(settings), /no_data, none is taken/);
  capture.resetOffsets();
  assert.deepEqual(await resume(capture, settings), []);
}

async function refillsEmptiedCopies(capture: Capture): Promise<void> {
  const status = (): string => JSON.stringify(capture.progress.report());
  await whileStopped(capture, WRITES, DROP_SLOT);
  await resume(capture, { 'snapshot.mode': 'when_needed' });
  assert.match(status(), /empty the copies/);
  capture.records.length = 0;
  await capture.open({ 'snapshot.request.tables': '.*', 'snapshot.request.id': '1' });
  await capture.pollUntil('rows arrive', () => capture.events.length > 0);
  await capture.assertCopy('items');
  // A sink that appends would skip marked rows.
  assert.ok(!capture.records.some(({ headers }) => headers?.some(({ key }) => key === REPEATED_HEADER)));
  assert.doesNotMatch(status(), /empty the copies/);
}

async function passesDeleteWithoutKey(capture: Capture): Promise<void> {
  await whileStopped(
    capture,
    'ALTER TABLE items ADD code serial UNIQUE; ALTER TABLE items REPLICA IDENTITY USING INDEX items_code_key',
    WRITES,
  );
  const settings = { 'message.key.columns': `${capture.schema}.items:id`, 'snapshot.repeat': 'false' };
  await assert.rejects(resume(capture, settings), /lacks the column id.*REPLICA IDENTITY FULL/);
  await capture.sql('ALTER TABLE items REPLICA IDENTITY FULL');
  await assert.rejects(resume(capture, settings), /has no key.*copies keep those rows/);
  // A new snapshot is no remedy, because the slot still has the delete.
  capture.resetOffsets();
  await assert.rejects(resume(capture, settings), /has no key/);
  const events = await resume(capture, { ...settings, 'skipped.operations': 'd,t' });
  assert.deepEqual(
    events.filter((event) => !event.startsWith('r')),
    ['c3'],
  );
  await capture.sql('DELETE FROM items WHERE id = 2');
  assert.deepEqual(await resume(capture, settings), ['d2']);
  // The remedy for replica mode, which refuses to skip deletes.
  await capture.close();
  await capture.sql('ALTER TABLE items REPLICA IDENTITY USING INDEX items_code_key');
  await capture.sql('DELETE FROM items WHERE id = 3; INSERT INTO items VALUES (4)');
  await capture.sql('ALTER TABLE items REPLICA IDENTITY FULL');
  capture.resetOffsets();
  await capture.sql(DROP_SLOT);
  assert.deepEqual(await resume(capture, settings), ['r4']);
}

async function namesKeyOfDroppedTable(capture: Capture): Promise<void> {
  await whileStopped(
    capture,
    'ALTER TABLE items REPLICA IDENTITY FULL',
    WRITES,
    'DROP TABLE items',
    filled('others', 0),
  );
  await assert.rejects(resume(capture, {}, []), /Name the key in message.key.columns/);
  assert.deepEqual(await resume(capture, { 'message.key.columns': `${capture.schema}.items:id` }, []), [
    'd1',
    'c3',
  ]);
}

async function excludesDroppedTable(capture: Capture): Promise<void> {
  await capture.sql(filled('others', 0));
  await whileStopped(
    capture,
    'ALTER TABLE items REPLICA IDENTITY FULL',
    `${WRITES}; INSERT INTO others VALUES (7)`,
    'DROP TABLE items',
  );
  await assert.rejects(resume(capture, {}, []), /exclude the table.*loses those changes/);
  const settings = { 'table.include.list': `${capture.schema}.others` };
  assert.deepEqual(await resume(capture, settings, ['others']), ['c7']);
}

async function removesSystemId(capture: Capture): Promise<void> {
  await whileStopped(capture, WRITES);
  // pg_upgrade changes the system id, and starts again at timeline 1.
  capture.alterOffset((offset) => ({ ...offset, system_id: '1', timeline: 3 }));
  await assert.rejects(capture.open(), /remove system_id from the offset/);
  capture.alterOffset(({ system_id: _, ...offset }) => offset);
  assert.deepEqual(await resume(capture), ['d1', 'c3']);
}

async function resetsMalformedOffset(capture: Capture): Promise<void> {
  await whileStopped(capture, WRITES);
  capture.alterOffset((offset) => ({ ...offset, lsn: 'x' }));
  await assert.rejects(capture.open(), /or reset it.*repeats all rows/);
  capture.resetOffsets();
  // The snapshot may omit row 3, whose insert the slot still has.
  const events = (await resume(capture)).filter((event) => event !== 'r3');
  assert.deepEqual(events.sort(), ['c3', 'd1', 'r2']);
}

/** A fast shutdown ends the SQL connections, and then waits for the replication connection. */
async function disconnectsWithoutPoll(capture: Capture): Promise<void> {
  await whileStopped(capture, 'INSERT INTO items VALUES (4)');
  await resume(capture);
  await capture.sql(WRITES);
  await capture.sql(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity
    WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()`);
  await until('replication ends', async () => (await capture.sql('TABLE pg_stat_replication')).length === 0);
  await assert.rejects(capture.catchUp(), { retriable: true });
  assert.deepEqual(await resume(capture), ['d1', 'c3']);
}

export const connectPostgresRemediesScenario: Scenario = {
  name: 'connect PostgreSQL remedies',
  shows: "the advice in the source's errors ends them, and loses or repeats only what it announces",
  fullOnly: true,
  run(context) {
    const checks = [
      resetsAfterDroppedSlot,
      resetsAfterAdvancedSlot,
      resetsAfterInvalidatedSlot,
      resetsWithoutSnapshot,
      refillsEmptiedCopies,
      disconnectsWithoutPoll,
      passesDeleteWithoutKey,
      namesKeyOfDroppedTable,
      excludesDroppedTable,
      removesSystemId,
      resetsMalformedOffset,
    ];
    return runChecks(context, checks, { max_slot_wal_keep_size: '48MB' });
  },
};
