import assert from 'node:assert/strict';
import { until } from '../../../tools/until.ts';
import { type Capture, filled, runChecks } from '../connect/schema-capture.ts';
import type { Scenario } from '../scenario.ts';

const ALL_TABLES = { 'publication.autocreate.mode': 'all_tables' };
const NO_TRIGGER = { ...ALL_TABLES, 'publication.event.trigger': 'false' };

const withGaps = (capture: Capture, ...tables: string[]): string[] =>
  tables.filter((table) => capture.offsetOf(table)['gap']);

async function sendsMissedDeletes(capture: Capture): Promise<void> {
  await capture.open(NO_TRIGGER);
  await capture.catchUp();
  const writes = (table: string): string =>
    `${filled(table, 1500)} DELETE FROM ${table} WHERE id % 500 = 0; UPDATE ${table} SET id = 0 WHERE id = 1`;
  await capture.sql(writes('running'));
  await capture.pollUntil('the inserts arrive', () => capture.events.length > 500);
  await capture.close();
  await capture.sql(writes('stopped'));
  await capture.open({ ...NO_TRIGGER, 'snapshot.fetch.size': '400' });
  for (const table of ['running', 'stopped']) {
    await capture.assertCopy(table);
    assert.deepEqual([capture.of(table, 'd').length, withGaps(capture, table)], [4, []]);
  }
}

async function sendsDeletesFromBeforeTheKey(capture: Capture): Promise<void> {
  await capture.open(ALL_TABLES);
  await capture.catchUp();
  // While a commit waits for the absent standby, it is streamed but not visible.
  const migration = capture.sql(`SET LOCAL synchronous_commit = on; CREATE TABLE items (id int, note text);
    INSERT INTO items VALUES (1), (2); DELETE FROM items WHERE id = 1; ALTER TABLE items ADD PRIMARY KEY (id)`);
  const waiting = `FROM pg_stat_activity WHERE wait_event = 'SyncRep'`;
  await until('the commit waits', async () => (await capture.sql(`SELECT ${waiting}`)).length > 0);
  await Promise.all([
    migration,
    capture.pollUntil('the inserts arrive', () => capture.events.length > 0),
    capture.sql(`SELECT pg_sleep(0.3), pg_cancel_backend(pid) ${waiting}`),
  ]);
  await capture.assertCopy('items');
  assert.deepEqual(withGaps(capture, 'items'), []);
}

async function reportsMissedUpdatesWithoutSnapshots(capture: Capture): Promise<void> {
  await capture.open({ ...NO_TRIGGER, 'snapshot.mode': 'no_data' });
  await capture.catchUp();
  await capture.sql(
    `${filled('a', 2)} DELETE FROM a WHERE id = 1; ${filled('b', 1)} UPDATE b SET note = 'new'`,
  );
  await capture.catchUp('a', 'b');
  assert.equal(capture.events.map(({ op }) => op).join(''), 'cccd');
  assert.deepEqual(withGaps(capture, 'a', 'b'), ['b']);
}

async function addsToFilteredPublication(capture: Capture): Promise<void> {
  await capture.open();
  await capture.catchUp();
  await capture.sql(`${filled('items', 3)} DELETE FROM items WHERE id = 1`);
  await capture.assertCopy('items');
  assert.deepEqual(withGaps(capture, 'items'), []);
}

async function replacesPrimaryKeys(capture: Capture): Promise<void> {
  const tables = ['together', 'apart', 'deleted_together', 'deleted_apart'];
  const drop = (table: string): string => `ALTER TABLE ${table} DROP CONSTRAINT ${table}_pkey;`;
  const add = (table: string): string => `ALTER TABLE ${table} ADD PRIMARY KEY (id);`;
  for (const table of tables) await capture.sql(`${filled(table, 3)} DELETE FROM ${table} WHERE id = 3`);
  await capture.open(ALL_TABLES);
  await capture.catchUp(...tables);
  await capture.sql(`${(drop('together') + add('together')).repeat(2)} DELETE FROM together WHERE id = 1;
    ${drop('deleted_together')} DELETE FROM deleted_together; ${add('deleted_together')} ${drop('apart')} ${drop('deleted_apart')}`);
  await capture.pollUntil('the task sees a table without a key', () => 'counts' in capture.offsetOf('apart'));
  await capture.sql(
    `UPDATE apart SET note = 'new'; DELETE FROM deleted_apart; ${add('apart')} ${add('deleted_apart')}`,
  );
  await capture.pollUntil('the statistics are read', () =>
    tables.every((table) => !('counts' in capture.offsetOf(table))),
  );
  assert.deepEqual(withGaps(capture, ...tables), ['deleted_together', 'deleted_apart']);
  assert.equal(
    capture
      .of('together')
      .map(({ op }) => op)
      .join(''),
    'rrd',
  );
  await capture.assertCopy('apart');
}

async function startsDuringWraparoundVacuum(capture: Capture): Promise<void> {
  await capture.sql(`${filled('items', 3)} CREATE TABLE old (id int PRIMARY KEY, note text) WITH (fillfactor = 10, autovacuum_enabled = false,
      autovacuum_freeze_max_age = 100000, autovacuum_vacuum_cost_delay = 100, autovacuum_vacuum_cost_limit = 1);
    INSERT INTO old SELECT generate_series(1, 1000), repeat('x', 500)`);
  await capture.postgres.query(
    'DO $$ BEGIN FOR n IN 0..100000 LOOP PERFORM pg_current_xact_id(); ROLLBACK; END LOOP; END $$',
  );
  const vacuum = `FROM pg_stat_progress_vacuum WHERE relid = 'old'::regclass`;
  await until('autovacuum starts', async () => (await capture.sql(`SELECT ${vacuum}`)).length > 0);
  await capture.open({ ...ALL_TABLES, 'snapshot.fetch.size': '1000' });
  await capture.sql('DELETE FROM items WHERE id = 1');
  await capture.assertCopy('items');
  assert.equal((await capture.sql(`SELECT ${vacuum}`)).length, 1);
}

export const connectLateTablesScenario: Scenario = {
  name: 'PostgreSQL tables that are published late',
  shows: 'missed deletes are sent or reported, and a table that has missed none gets no error',
  fullOnly: true,
  run: (context) =>
    runChecks(
      context,
      [
        sendsDeletesFromBeforeTheKey,
        sendsMissedDeletes,
        reportsMissedUpdatesWithoutSnapshots,
        addsToFilteredPublication,
        replacesPrimaryKeys,
        startsDuringWraparoundVacuum,
      ],
      { autovacuum_naptime: '1', synchronous_standby_names: 'absent', synchronous_commit: 'local' },
    ),
};
