import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { LogConfig } from '../../../../src/kafka/log/common/log-config.ts';
import type { UnifiedLog } from '../../../../src/kafka/log/unified-log.ts';
import { endMarker, testBatch } from '../../../support/kafka/log-batches.ts';
import { loadedManager, logConfig, logEnv, refused } from '../../../support/kafka/log-env.ts';
import { runRetention } from '../../../support/kafka/run-retention.ts';

const EXPIRATION_MS = 1000;

async function openLog(changes: Partial<LogConfig> = {}, hotTailBytes = 1024 * 1024) {
  const env = logEnv();
  const configFor = () => logConfig(changes);
  const producerIdExpirationMs = () => EXPIRATION_MS;
  const manager = await loadedManager(env, { configFor, producerIdExpirationMs, hotTailBytes });
  const log = manager.getOrCreate({ topic: 't', partition: 0 }, { isNew: true, topicId: undefined });
  return { env, log };
}

const data = (producerId: bigint, baseSequence: number) =>
  testBatch({ producerId, baseSequence, transactional: true });

function lead(log: UnifiedLog, ...batches: Buffer[]): void {
  for (const batch of batches) log.appendAsLeader(batch, 0, 'coordinator');
  log.updateHighWatermark(log.logEnd);
}

/** A leader's whole log, in one response to a follower. */
async function followerOf(leader: UnifiedLog): Promise<UnifiedLog> {
  const { log } = await openLog();
  const options = { startOffset: 0, maxBytes: 1_000_000, isolation: 'log-end', minOneMessage: true } as const;
  log.appendAsFollower(Buffer.concat(leader.read(options).chunks), 0);
  log.updateHighWatermark(leader.highWatermark);
  return log;
}

function readCommitted(maxBytes = 1_000_000) {
  return { startOffset: 0, maxBytes, isolation: 'last-stable-offset', minOneMessage: true } as const;
}

describe('transactions that a follower gets all at once', () => {
  it('hold its last stable offset back where the oldest of them begins', async () => {
    const { log } = await openLog();
    lead(log, data(1n, 0), endMarker('COMMIT', 1n), data(2n, 0), data(1n, 1));
    assert.equal(log.lastStableOffset, 2);
    assert.equal((await followerOf(log)).lastStableOffset, 2);
  });

  it('are reported to its readers if they were aborted, also consecutive ones of one producer', async () => {
    const { log } = await openLog();
    lead(log, data(1n, 0), endMarker('ABORT', 1n), data(1n, 1), data(2n, 0));
    const follower = await followerOf(log);
    const ends = [endMarker('ABORT', 1n), endMarker('COMMIT', 2n)];
    lead(log, ...ends);
    lead(follower, ...ends);
    const firstThree = data(1n, 0).length * 2 + endMarker('ABORT', 1n).length;
    const expected = [0, 2].map((firstOffset) => ({ producerId: 1n, firstOffset }));
    assert.deepEqual(log.read(readCommitted(firstThree)).abortedTransactions, expected);
    assert.deepEqual(follower.read(readCommitted(firstThree)).abortedTransactions, expected);
  });
});

describe('transactions in a log that is truncated', () => {
  it('leave the last stable offset where it was when their ends are replicated', async () => {
    const { log } = await openLog();
    lead(log, data(1n, 0), endMarker('COMMIT', 1n));
    for (let index = 0; index < 2; index++) log.appendAsLeader(testBatch(), 0);
    assert.equal(log.lastStableOffset, 2);
    log.truncateTo(3);
    assert.equal(log.lastStableOffset, 2);
  });

  it('are not open again when their producers were forgotten', async () => {
    const { env, log } = await openLog();
    lead(log, data(1n, 0));
    log.roll();
    lead(log, endMarker('COMMIT', 1n), testBatch(), testBatch());
    env.time.advance(EXPIRATION_MS);
    log.removeExpiredProducers();
    log.truncateTo(3);
    log.updateHighWatermark(log.logEnd);
    assert.equal(log.lastStableOffset, 3);
  });
});

describe('a reader of committed records', () => {
  it('gets no records whose transaction outcome can no longer be determined', async () => {
    const { log } = await openLog({ retentionMs: -1 }, 0);
    lead(log, data(1n, 0), endMarker('ABORT', 1n));
    log.roll();
    lead(log, testBatch());
    const reading = log.readAsync(readCommitted());
    log.maybeIncrementLogStartOffset(2, 'a test wants it');
    assert.equal(runRetention(log), 1);
    await assert.rejects(reading, { error: 'OFFSET_OUT_OF_RANGE' });
  });
});

describe('the first records of a transaction', () => {
  it('keep their order when the first of several requests could not be verified', async () => {
    const { log } = await openLog();
    const produce = (baseSequence: number) => {
      const verification = log.verifications.begin({
        producerId: 1n,
        producerEpoch: 0,
        firstSequence: baseSequence,
        hasOwnEpoch: false,
      });
      return () => log.appendAsLeader(data(1n, baseSequence), 0, 'client', { verification });
    };
    produce(0);
    refused('OUT_OF_ORDER_SEQUENCE_NUMBER', produce(1));
    produce(0)();
    produce(1)();
    assert.equal(log.logEndOffset, 2);
  });
});
