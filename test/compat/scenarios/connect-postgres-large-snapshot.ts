import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { createAdmin } from '../../../src/clients/index.ts';
import { SimRandom } from '../../../src/env/sim/sim-random.ts';
import { until } from '../../../tools/until.ts';
import { captureSettings, putConnector, topicReader } from '../connect/capture-rig.ts';
import { ReplicaRig } from '../connect/replica-rig.ts';
import type { Context, Scenario } from '../scenario.ts';

const ROWS = 2_000_000;
const KILLS = 3;
const TOPIC = 'db.public.items';
const WAIT = { withinMs: 900_000, everyMs: 100 };

/** The highest resident memory of the worker so far. */
function peakMegabytes({ worker }: ReplicaRig): number {
  const status = readFileSync(`/proc/${worker.daemon.child.pid}/status`, 'utf8');
  return Math.round(Number(/VmHWM:\s*(\d+)/.exec(status)?.[1]) / 1024);
}

/** Updates, deletes, inserts and moves rows throughout the table. */
async function write({ postgres }: ReplicaRig, rows: number, signal: AbortSignal): Promise<void> {
  const random = new SimRandom(rows);
  const client = await postgres.connect();
  const anyId = (): number => 1 + random.below(rows);
  try {
    for (let step = 1; !signal.aborted; step++) {
      await client.query(`UPDATE items SET version = version + 1 WHERE id IN (${Array.from({ length: 10 }, anyId)});
        DELETE FROM items WHERE id = ${anyId()}; INSERT INTO items VALUES (${rows + step}, 0, 'new');
        UPDATE items SET id = ${-step} WHERE id = ${anyId()}`);
      await delay(50);
    }
  } finally {
    await client.end();
  }
}

/** Returns the peak memory of the workers. */
async function snapshot(rig: ReplicaRig, rows: number, context: Context): Promise<number> {
  const { postgres, bootstrap } = rig;
  await postgres.query(`CREATE TABLE items (id integer PRIMARY KEY, version integer NOT NULL, note text);
    INSERT INTO items SELECT id, 0, md5(id::text) FROM generate_series(1, ${rows}) id`);
  await using admin = createAdmin({ bootstrapServers: bootstrap });
  await admin.createTopics([{ name: TOPIC, partitions: 1 }]);
  await using reader = topicReader(bootstrap, [TOPIC]);
  const versions = new Map<number, number>();
  let rowsRead = 0;
  const read = async (): Promise<number> => {
    await rig.tasks();
    let records = 0;
    for (const endMs = Date.now() + 200; Date.now() < endMs; ) {
      for (const { value } of await reader.poll({ timeoutMs: 100 })) {
        records++;
        if (value === null) continue;
        const { op, before, after } = JSON.parse(`${value}`);
        if (op === 'r') rowsRead++;
        if (op === 'd') versions.delete(before.id);
        else versions.set(after.id, after.version);
      }
    }
    return records;
  };
  const written = new AbortController();
  const writing = write(rig, rows, written.signal);
  const peaks: number[] = [];
  try {
    const own = {
      'topic.prefix': 'db',
      'value.converter': 'JsonConverter',
      'value.converter.schemas.enable': 'false',
    };
    await putConnector(rig.worker, 'source', captureSettings(postgres, own));
    for (let part = 1; part <= KILLS + 1; part++) {
      const wanted = (rows * part) / (KILLS + 1.5);
      await until(`${wanted} rows`, () => read().then(() => rowsRead >= wanted), { ...WAIT, everyMs: 0 });
      if (part > KILLS) break;
      assert.ok(rowsRead < rows * 0.95, 'the snapshot ended before the kill');
      peaks.push(peakMegabytes(rig));
      context.say(`killing the worker after ${rowsRead} of ${rows} rows, at ${peaks.at(-1)} MB`);
      await rig.replaceWorker();
    }
  } finally {
    written.abort();
    await writing;
  }
  const table = await postgres.query<{ id: number; version: number }>('SELECT id, version FROM items');
  const isEqual = (): boolean =>
    versions.size === table.length && table.every(({ id, version }) => versions.get(id) === version);
  await until('the topic equals the table', async () => (await read()) === 0 && isEqual(), WAIT);
  assert.ok(
    rowsRead <= rows * 1.02,
    `${rowsRead} rows were read from ${rows}, so the snapshot did not resume`,
  );
  return Math.max(...peaks, peakMegabytes(rig));
}

export const connectPostgresLargeSnapshotScenario: Scenario = {
  name: 'connect, large PostgreSQL snapshot',
  shows:
    'a snapshot that is killed three times under writes resumes and ends equal, and its memory does not depend on its size',
  fullOnly: true,
  plan: { minutes: 5 },
  async run(context) {
    const peakOf = (rows: number): Promise<number> =>
      ReplicaRig.run(context.toolbox, 18, (rig) => snapshot(rig, rows, context));
    const [small, large] = [await peakOf(ROWS / 10), await peakOf(ROWS)];
    const summary = `${large} MB for ${ROWS} rows, and ${small} MB for ${ROWS / 10}`;
    assert.ok(large <= small * 1.2, summary);
    return summary;
  },
};
