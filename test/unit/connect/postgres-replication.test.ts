import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { it } from 'node:test';
import { serializeQueries } from '../../../src/connect/connectors/postgres-source/server/database.ts';
import { checkHistory } from '../../../src/connect/connectors/postgres-source/server/history.ts';
import { offsetOf, positionOf } from '../../../src/connect/connectors/postgres-source/server/position.ts';
import type { CaptureConfig } from '../../../src/connect/connectors/postgres-source/settings/config.ts';
import { Replication } from '../../../src/connect/connectors/postgres-source/stream/replication.ts';
import type { OffsetMap } from '../../../src/connect/core/record.ts';
import type { Env } from '../../../src/env/env.ts';
import type { PostgresClient } from '../../../src/env/node/postgres-driver.ts';

const SYSTEM = '7456789012345678901';

function check(offset: OffsetMap, standby = false) {
  const content = '1\t0/100\tno recovery target specified\n\n2\t0/200\tno recovery target specified\n';
  const query = async () => ({ rows: [{ standby, systemid: SYSTEM, timeline: 4, content }] });
  return checkHistory({ query } as unknown as PostgresClient, positionOf(offset));
}

it('a PostgreSQL offset continues if it has no identity or is in the history of the server', async () => {
  const server = await check({ lsn: 0x300 });
  const offset = offsetOf({ commitLsn: 0x300n, server });
  assert.deepEqual([offset['system_id'], offset['timeline'], offset['timeline_start']], [SYSTEM, 4, 0x200n]);
  assert.deepEqual(await check(offset), server);
  assert.deepEqual(await check({ lsn: 0x100, system_id: SYSTEM, timeline: 1 }), server);
  assert.equal((await check(offset, true)).timeline, undefined);
});

it('a PostgreSQL offset outside the history of the server is a lost position', async () => {
  for (const [offset, message] of [
    [{ system_id: '1' }, /database system 1,/],
    [{ lsn: 0x101 }, /left timeline 1 at 0\/100/],
    [{ lsn: 0x101, lsn_commit: 0x90, txId: 7 }, /left timeline 1/],
    [{ timeline: 3 }, /not in the server's history/],
    [{ timeline: 4, timeline_start: 0x180 }, /not in the server's history/],
  ] as const) {
    const checked = check({ lsn: 1, system_id: SYSTEM, timeline: 1, ...offset });
    await assert.rejects(checked, { name: 'PositionLostError', message });
  }
});

it('a PostgreSQL offset inside a transaction is a lost position if the failover lost the commit', async () => {
  const server = { systemId: SYSTEM, timeline: { id: 1, startLsn: 0n } };
  const inside = (txCommitLsn: bigint) =>
    offsetOf({
      commitLsn: 0x80n,
      server,
      change: { txId: 7, lsn: 0x90n, ordinal: 1, timeUs: 0, txCommitLsn },
    });
  await assert.rejects(check(inside(0x100n)), { name: 'PositionLostError' });
  assert.equal((await check(inside(0xd0n))).systemId, SYSTEM);
});

it('a shared PostgreSQL connection runs one query at a time, also after an error', async () => {
  const steps: string[] = [];
  const query = async (text: string) => {
    steps.push(`start ${text}`);
    await new Promise(setImmediate);
    steps.push(`end ${text}`);
    if (text === 'a') throw new Error('refused');
  };
  const client = serializeQueries({ query } as unknown as PostgresClient);
  await Promise.all([assert.rejects(client.query('a'), /refused/), client.query('b')]);
  assert.deepEqual(steps, ['start a', 'end a', 'start b', 'end b']);
});

it('the status interval of a replication connection is at most a quarter of wal_sender_timeout', async () => {
  const intervals: number[] = [];
  for (const ms of [5000, 60_000, 0]) {
    const connection = new EventEmitter();
    const query = (text: string) =>
      text.startsWith('START') ? new Promise(() => connection.emit('replicationStart')) : { rows: [{ ms }] };
    const env = { timers: { every: (intervalMs: number) => intervals.push(intervalMs) } } as unknown as Env;
    const config = { slotName: 's', statusUpdateIntervalMs: 10_000 } as CaptureConfig;
    await new Replication({ connection, query } as unknown as PostgresClient, env).start(config, 0n, 'p');
  }
  assert.deepEqual(intervals, [1250, 10_000, 10_000]);
});
