import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { callConnect } from '../../../tools/peers/connect.ts';
import { Postgres } from '../../../tools/peers/postgres.ts';
import { until } from '../../../tools/until.ts';
import type { Scenario } from '../scenario.ts';

/** What `tools/golden/release-data/replica.mjs` has stored. The rows are those of the source. */
interface Stored {
  readonly worker: Record<string, string>;
  readonly items: readonly object[];
  readonly seats: readonly object[];
  /** From release 6 on: tables without a key. Each has an unread insert, and the dropped one also its last marker. */
  readonly keyless?: { readonly kept: string; readonly dropped: string };
}

const HELD_GUESTS = "SELECT cells ->> 'guest' AS guest FROM streamkeeper_sink_held_rows ORDER BY 1";

async function assertBecomes(postgres: Postgres, query: string, expected: readonly object[]): Promise<void> {
  const isEqual = async (): Promise<boolean> => isDeepStrictEqual(await postgres.query(query), expected);
  await until(query, isEqual, { withinMs: 60_000, everyMs: 100 }).catch(async () =>
    assert.deepEqual(await postgres.query(query), expected, query),
  );
}

async function assertContinues(postgres: Postgres, url: string, { items, seats }: Stored): Promise<void> {
  const noted = await postgres.query<{ id: number }>(
    'SELECT id, xmin FROM items WHERE stock = 7 ORDER BY id',
  );
  assert.ok(noted.length > 0 && noted.length < items.length, 'the snapshot is in progress');
  await postgres.query('ALTER TABLE items DROP CONSTRAINT obstacle');
  for (const [method, path, body] of [
    ['PATCH', 'config', { 'connection.url': postgres.jdbcUrl() }],
    ['PUT', 'resume', undefined],
  ] as const) {
    const response = await callConnect(url, method, `/connectors/sink/${path}`, body);
    assert.ok(response.status < 300, JSON.stringify(response.body));
  }

  // The end of the snapshot deletes the row that the source lacks, and none that the release has noted.
  await assertBecomes(postgres, 'SELECT * FROM items ORDER BY id', items);
  const versions = `SELECT id, xmin FROM items WHERE id IN (${noted.map(({ id }) => id)}) ORDER BY id`;
  assert.deepEqual(await postgres.query(versions), noted, 'no row is written again');

  // A change finds its held row, and both rows enter the table once their codes are free.
  await assertBecomes(postgres, HELD_GUESTS, [{ guest: 'bea' }, { guest: 'cy' }]);
  await postgres.query('DELETE FROM seats WHERE id >= 90');
  await assertBecomes(postgres, 'SELECT * FROM seats ORDER BY id', seats);
  await assertBecomes(postgres, HELD_GUESTS, []);
}

async function assertReportsKeyless(url: string, { keyless }: Stored): Promise<void> {
  if (keyless === undefined) return;
  const isReported = async (): Promise<boolean> => {
    const status = JSON.stringify((await callConnect(url, 'GET', '/connectors/sink/status')).body);
    const reports = (table: string): boolean => status.includes(`${table} is not copied`);
    return reports(keyless.kept) && !reports(keyless.dropped);
  };
  await until(`the sink reports ${keyless.kept}, and not ${keyless.dropped}`, isReported, {
    withinMs: 30_000,
    everyMs: 100,
  });
}

export const connectReplicaUpgradeScenario: Scenario = {
  name: 'connect replica tables of an earlier release',
  shows: 'the sink completes a snapshot that the release has begun, and writes the rows that it has held',
  fullOnly: true,
  async run() {
    // They load the servers, which most scenarios do not need.
    const { startConnect } = await import('../../../src/connect/index.ts');
    const { Recording, releasesWith } = await import('../../support/releases.ts');
    const releases = releasesWith('replica');
    assert.notEqual(releases.length, 0);
    for (const release of releases) {
      using recording = new Recording<Stored>(release, 'replica');
      await using servers = await recording.start('data');
      const postgres = await Postgres.create();
      try {
        await postgres.runClient('psql', '--set', 'ON_ERROR_STOP=1', '--file', recording.path('copy.sql'));
        const { bootstrapServers } = servers;
        await using connect = await startConnect({ bootstrapServers, config: recording.stored.worker });
        await assertContinues(postgres, connect.url, recording.stored);
        await assertReportsKeyless(connect.url, recording.stored);
      } finally {
        await postgres.remove();
      }
    }
    return `equal tables after release ${releases.join(', ')}`;
  },
};
