import assert from 'node:assert/strict';
import { RetriableError } from '../../../../src/connect/core/errors.ts';
import { matchAll, type SinkBed, withSink } from '../../../support/connect/postgres-sink-bed.ts';

/** The table has no key, so it shows each repeated write. */
async function open(bed: SinkBed): Promise<void> {
  await bed.sql('CREATE TABLE t (id int CHECK (id > 0))');
  await bed.open();
}

export function offsetTests(): void {
  withSink('a new task skips the records that the database has', async (bed) => {
    await open(bed);
    const records = [bed.row(1, {}), bed.row(2, {}), bed.row(3, {}, { partition: 1 })];
    await bed.put(records);
    assert.deepEqual(bed.calls, ['commit']);
    assert.deepEqual([bed.epochs.get('t-0')?.stored, bed.epochs.get('t-1')?.stored], [2, 1]);
    await bed.open();
    await bed.put(records.slice(0, 1));
    assert.deepEqual(await bed.offsets(), ['t 0 2', 't 1 1']);
    await bed.put([...records, bed.row(4, {})]);
    assert.deepEqual(bed.calls, []);
    await bed.has('t', '1', '2', '3', '4');
    assert.deepEqual(await bed.offsets(), ['t 0 3', 't 1 1']);
  });

  withSink('a record is written once, wherever the connection breaks', async (bed) => {
    await open(bed);
    await bed.put([bed.row(1, {})]);
    const faults = [
      ['RETURNING topic', 'after'],
      ['SAVEPOINT', 'after'],
      ['excluded.next_offset', 'after'],
      ['COMMIT\0', 'before'],
      ['COMMIT\0', 'after'],
    ] as const;
    for (const [at, [statement, when]] of faults.entries()) {
      const records = [bed.row(at + 2, {})];
      bed.server.breaks = (request) => (request.includes(statement) ? when : undefined);
      await assert.rejects(bed.put(records), RetriableError);
      assert.equal(bed.epochs.get('t-0')?.stored, at + 1);
      bed.server.breaks = undefined;
      await bed.put(records);
    }
    await bed.has('t', '1', '2', '3', '4', '5', '6');
  });

  withSink('nothing is stored until the new epoch and the dead letters are committed', async (bed) => {
    await open(bed);
    const failing = async (records: Parameters<SinkBed['put']>[0]) => {
      bed.onCommit = () => assert.fail('the partitions are lost');
      await assert.rejects(bed.put(records), /the partitions are lost/);
      bed.onCommit = undefined;
    };
    const first = [bed.row(1, {})];
    await failing(first);
    assert.deepEqual(await bed.offsets(), []);
    await bed.put(first);
    const second = [bed.row(2, {}), bed.row(-1, {})];
    await failing(second);
    await bed.has('t', '1');
    await bed.put(second);
    matchAll(bed.calls, /^reject 2/, /^commit/);
    assert.deepEqual(await bed.offsets(), ['t 0 3']);
  });

  withSink('records that a restored database lacks are read again', async (bed) => {
    await open(bed);
    await bed.put([bed.row(1, {}), bed.row(2, {})]);
    await bed.sql('DELETE FROM t WHERE id = 2; UPDATE streamkeeper_sink_offsets SET next_offset = 1');
    await bed.put([bed.row(3, {})]);
    matchAll(bed.calls, /^postpone t-0@1: .*only up to offset 1 instead of 2/);
    assert.deepEqual([bed.epochs.get('t-0')?.stored, await bed.offsets()], [1, ['t 0 1']]);
    await bed.has('t', '1');
  });

  withSink('a reset voids the stored offset, an older epoch fails, and a lost one warns', async (bed) => {
    await open(bed);
    const records = [bed.row(1, {})];
    await bed.put(records);
    bed.epochs.set('t-0', { id: 'second' });
    await bed.put(records);
    await bed.sql("UPDATE streamkeeper_sink_offsets SET epoch = 'first'");
    const next = [bed.row(2, {})];
    await assert.rejects(bed.put(next), /from before the last change/);
    await bed.sql('DELETE FROM streamkeeper_sink_offsets');
    await bed.put(next);
    matchAll(bed.warnings, /has lost the offset of t-0/);
    await bed.has('t', '1', '1', '2');
  });

  withSink('after a restore, offsets that are set to where the database ends repeat no row', async (bed) => {
    await open(bed);
    const records = [1, 2, 3].map((id) => bed.row(id, {}));
    await bed.put(records.slice(0, 1));
    bed.epochs.set('t-0', { id: 'after the backup', stored: 2 });
    await assert.rejects(bed.put(records.slice(2)), /where the database ends, or reset.*repeats rows/);
    bed.epochs.set('t-0', { id: 'altered' });
    await bed.open();
    await bed.put(records.slice(1));
    await bed.has('t', '1', '2', '3');
  });

  withSink('under a publication, the offsets are unlogged and outlast a crash', async (bed) => {
    await bed.sql('CREATE PUBLICATION everything FOR TABLES IN SCHEMA public');
    await open(bed);
    const records = [bed.row(1, {})];
    await bed.put(records);
    const persistence = "SELECT relpersistence FROM pg_class WHERE relname = 'streamkeeper_sink_offsets'";
    assert.deepEqual(await bed.sql(persistence), ['u']);
    assert.deepEqual(await bed.sql("SELECT lomacl::text ~ ',=r/' FROM pg_largeobject_metadata"), ['true']);
    await bed.sql('TRUNCATE streamkeeper_sink_offsets');
    await bed.put([...records, bed.row(2, {})]);
    await bed.has('t', '1', '2');
    await bed.sql(`CREATE ROLE no_objects; GRANT ALL ON SCHEMA public TO no_objects;
      GRANT ALL ON ALL TABLES IN SCHEMA public TO no_objects; REVOKE EXECUTE ON FUNCTION lo_put FROM PUBLIC; SET ROLE no_objects`);
    await bed.open({ 'offsets.storage': 'database' });
    await assert.rejects(bed.put(records), /cannot use the table .*lo_put/);
  });

  withSink('a role that cannot store offsets warns, unless it has stored some', async (bed) => {
    await open(bed);
    await bed.put([bed.row(1, {})]);
    await bed.sql(
      'CREATE ROLE writer; GRANT USAGE ON SCHEMA public TO writer; GRANT ALL ON t TO writer; SET ROLE writer',
    );
    const records = [bed.row(2, {})];
    await assert.rejects(bed.put(records), /permission denied/);
    await assert.rejects(bed.put(records), /the sink cannot use the table/);
    await bed.open();
    await bed.put(records);
    matchAll(bed.warnings, /may be written twice/);
    await bed.has('t', '1', '2');
  });
}
