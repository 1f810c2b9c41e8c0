import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { batchesOfRead, bytesBetween } from '../../../../src/kafka/share/read-batches.ts';
import { bytesFrom, ShareReader } from '../../../../src/kafka/share/share-reader.ts';
import { buildBatch } from '../../../../src/wire/kafka/records/builder.ts';
import { GROUP_SETTINGS } from '../../../support/kafka/group-harness.ts';
import { buildLegacySet } from '../../../support/kafka/legacy-set.ts';
import { endMarker, testBatch } from '../../../support/kafka/log-batches.ts';
import { NoRoom } from '../../../support/kafka/no-room.ts';
import { ShareLeader } from '../../../support/kafka/share-leader.ts';

const LIMITS = { maxRecords: 500, maxBytes: 1_000_000, isFirst: true, room: undefined };
const READ_COMMITTED = { ...GROUP_SETTINGS, shareIsolationLevel: 'read_committed' } as const;
const transactional = (producerId: bigint, baseSequence: number) =>
  testBatch({ producerId, baseSequence, transactional: true });

async function logWith(...batches: Buffer[]) {
  const { log } = await ShareLeader.started(0);
  const add = (batch: Buffer) => {
    log.appendAsLeader(batch, 5, 'coordinator');
    log.updateHighWatermark(log.logEnd);
  };
  batches.forEach(add);
  return { log, add, reader: new ShareReader() };
}

describe('the reader of a share partition', () => {
  it('marks only the data of aborted transactions', async () => {
    const { log, reader } = await logWith(
      transactional(1n, 0),
      endMarker('COMMIT', 1n),
      transactional(1n, 1),
      transactional(2n, 0),
      testBatch(),
      endMarker('COMMIT', 2n),
      transactional(1n, 2),
      endMarker('ABORT', 1n),
      transactional(1n, 3),
      endMarker('COMMIT', 1n),
    );
    const batches = await reader.read(log, 0, READ_COMMITTED, LIMITS);
    assert.deepEqual(
      batches.filter(({ isAborted }) => isAborted).map(({ first }) => first),
      [2, 6],
    );
  });

  for (const [settings, count] of [
    [READ_COMMITTED, 1],
    [GROUP_SETTINGS, 2],
  ] as const) {
    it(`sees an open transaction only if ${settings.shareIsolationLevel} allows it`, async () => {
      const { log, reader } = await logWith(testBatch(), transactional(1n, 0));
      assert.deepEqual(
        [
          (await reader.read(log, 0, settings, LIMITS)).length,
          await bytesFrom(log, 0, settings),
          reader.hasRecordsAt(log, 1, settings),
        ],
        [count, count * testBatch().length, count === 2],
      );
    });
  }

  it('counts bytes in several segments as enough for any fetch', async () => {
    const { log, add } = await logWith(testBatch());
    log.roll();
    add(testBatch());
    assert.equal(await bytesFrom(log, 0, GROUP_SETTINGS), Infinity);
  });

  it('reads less when the memory for responses is exhausted', async () => {
    const { log, reader } = await logWith(
      testBatch({ valueBytes: 10_000 }),
      testBatch({ valueBytes: 10_000 }),
    );
    for (const hasMemory of [true, false]) {
      const room = Object.assign(new NoRoom(), { take: () => hasMemory });
      assert.equal(
        (await reader.read(log, 0, GROUP_SETTINGS, { ...LIMITS, room })).length,
        hasMemory ? 2 : 1,
      );
    }
  });

  it('does not read a compacted tail again until the log grows', async () => {
    const { log, add, reader } = await logWith(testBatch(), testBatch());
    log.readSoon = (options) => ({ ...log.read(options), chunks: [] });
    await reader.read(log, 1, GROUP_SETTINGS, LIMITS);
    assert.deepEqual(
      [0, 1].map((offset) => reader.hasRecordsAt(log, offset, GROUP_SETTINGS)),
      [true, false],
    );
    add(testBatch());
    assert.ok(reader.hasRecordsAt(log, 1, GROUP_SETTINGS));
  });
});

describe('the batches of a read', () => {
  const parse = (...chunks: Buffer[]) => batchesOfRead({ chunks, abortedTransactions: undefined }, 0);
  const record = { timestamp: 0, key: null, value: Buffer.from('job') };
  const batchFrom = (offset: number) => {
    const bytes = buildBatch([record, record], { compression: 'gzip' });
    bytes.writeBigInt64BE(BigInt(offset));
    return bytes;
  };

  it('start at their base offset, except compressed messages of an old format', () => {
    const plain = buildLegacySet([{ offset: 2, ...record }], { magic: 1, compression: 'none' });
    const compressed = buildLegacySet(
      [5, 6].map((offset) => ({ offset, ...record })),
      { magic: 1, compression: 'gzip' },
    );
    assert.deepEqual(
      parse(plain, compressed, batchFrom(9)).map(({ first, last }) => `${first}-${last}`),
      ['2-2', '3-6', '9-10'],
    );
  });

  it('are sent only if they overlap the acquired range, in one piece per chunk', () => {
    const chunk = (...offsets: number[]) => Buffer.concat(offsets.map(batchFrom));
    assert.deepEqual(bytesBetween(parse(chunk(0, 2, 4), chunk(6, 8)), 3, 6), [chunk(2, 4), chunk(6)]);
  });
});
