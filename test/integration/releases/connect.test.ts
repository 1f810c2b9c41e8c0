import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFileSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterEach, describe, it } from 'node:test';
import { createProducer } from '../../../src/clients/index.ts';
import { positionOf } from '../../../src/connect/connectors/postgres-source/server/position.ts';
import { startConnect } from '../../../src/connect/index.ts';
import type { Servers } from '../../../src/embedded/index.ts';
import { until } from '../../../tools/until.ts';
import { committedRecords, ENDINGS, Recording, releasesWith } from '../../support/releases.ts';

/** What `tools/golden/release-data/connect.mjs` has stored. */
interface Stored {
  readonly worker: Record<string, string>;
  /** By the path below `/connectors`. */
  readonly responses: Readonly<Record<string, unknown>>;
}

interface Offsets {
  readonly offsets: readonly { offset: Record<string, number> }[];
}

interface Status {
  readonly connector: { state: string };
}

const LINES = ['one', 'twö', 'three', 'four'];

// The stored connectors have relative paths, and take their addresses from the environment.
const directory = process.cwd();
afterEach(() => {
  delete process.env.RELEASE_HOOK;
  delete process.env.RELEASE_EAST;
});

/** Waits for the last of `wanted`, so that a gap or a repeated record fails at once. */
async function assertBecomes(what: string, read: () => Promise<string[]> | string[], wanted: string[]) {
  await until(`${wanted.at(-1)} in ${what}`, async () => (await read()).includes(wanted.at(-1) ?? ''));
  assert.deepEqual(await read(), wanted, what);
}

/** A running mirror or file source adds these to a stored offset, at any time after the start. */
const ADDED = ['copyId', 'isPastMarker', 'crc', 'verified'];

function withoutAdded(response: unknown): unknown {
  return JSON.parse(JSON.stringify(response), (key, value) => (ADDED.includes(key) ? undefined : value));
}

function linesOf(path: string): string[] {
  return readFileSync(path, 'utf8').split('\n').slice(0, -1);
}

/** The database is not recorded, so this checks the position at which the stopped connector would resume. */
function assertCapturePosition({ offsets: [first] }: Offsets): void {
  const { lsn = 0, lsn_commit = 0, txId, ts_usec } = first?.offset ?? {};
  // From release 4 on.
  const { lsn_tx_commit, system_id, timeline, timeline_start = 0 } = first?.offset ?? {};
  assert.deepEqual(positionOf(first?.offset), {
    commitLsn: BigInt(lsn_commit),
    change: {
      txId,
      lsn: BigInt(lsn),
      ordinal: 1,
      timeUs: ts_usec,
      ...(lsn_tx_commit !== undefined && { txCommitLsn: BigInt(lsn_tx_commit) }),
    },
    ...(system_id !== undefined && {
      server: { systemId: system_id, timeline: { id: timeline, startLsn: BigInt(timeline_start) } },
    }),
  });
}

async function assertContinues(servers: Servers, east: Servers, stored: Stored, posted: string[]) {
  await using connect = await startConnect({
    bootstrapServers: servers.bootstrapServers,
    config: stored.worker,
    allowedPaths: ['files'],
  });
  const get = async <Body>(path: string) =>
    (await (await fetch(`${connect.url}/connectors/${path}`)).json()) as Body;
  for (const [path, wanted] of Object.entries(stored.responses))
    assert.deepEqual(withoutAdded(await get(path)), withoutAdded(wanted), path);
  assertCapturePosition(await get('capture/offsets'));

  appendFileSync('files/in.txt', 'four\n');
  appendFileSync('files/in.csv', '3;eve\n');
  await using producer = createProducer({ bootstrapServers: east.bootstrapServers });
  await producer.send({ topic: 'events', value: 'e4' });
  const rows = ['ada', 'bob', 'eve'].map((name, index) => JSON.stringify({ id: `${index + 1}`, name }));
  for (const [topic, wanted] of Object.entries({
    lines: LINES,
    rows,
    'east.events': ['e1', 'e2', 'e3', 'e4'],
  }))
    await assertBecomes(topic, () => committedRecords(servers, topic), wanted);
  await assertBecomes('the file', () => linesOf('files/out.txt'), LINES);
  await assertBecomes('the requests', () => posted, ['four']);

  for (const [name, state] of Object.entries({ paused: 'PAUSED', capture: 'STOPPED' }))
    await until(
      `${name} is ${state}`,
      async () => (await get<Status>(`${name}/status`)).connector.state === state,
    );
  assert.deepEqual(linesOf('files/paused.txt'), LINES.slice(0, -1));
  await fetch(`${connect.url}/connectors/paused/resume`, { method: 'PUT' });
  await assertBecomes('the file of the resumed sink', () => linesOf('files/paused.txt'), LINES);
}

describe('the connectors of an earlier release', { timeout: 120_000 }, () => {
  for (const ending of ENDINGS) {
    for (const release of releasesWith(`services-${ending}`)) {
      it(`continue at their offsets without gaps or repeats: release ${release}, ${ending}`, async () => {
        using recording = new Recording<{ connect: Stored }>(release, `services-${ending}`);
        await using servers = await recording.start('data');
        await using east = await recording.start('east');
        const posted: string[] = [];
        const hook = createServer(async (request, response) => {
          posted.push(await text(request));
          response.end();
        });
        await once(hook.listen(0, '127.0.0.1'), 'listening');
        process.env.RELEASE_HOOK = `http://127.0.0.1:${(hook.address() as AddressInfo).port}/`;
        process.env.RELEASE_EAST = east.bootstrapServers;
        process.chdir(recording.path());
        try {
          await assertContinues(servers, east, recording.stored.connect, posted);
        } finally {
          process.chdir(directory);
          hook.close();
        }
      });
    }
  }
});
