import assert from 'node:assert/strict';
import { isDamageError, LogError } from '../../../src/kafka/log/common/log-error.ts';
import type { UnifiedLog } from '../../../src/kafka/log/unified-log.ts';
import type { GoldenCheck, GoldenFile } from '../../support/golden-checks/check.ts';
import {
  type Expected,
  type ExpectedPartition,
  type ExpectedProducer,
  filesOf,
  type OpenedArchive,
  openArchive,
} from './kafka-log-archive.ts';
import { checkCompacted, cleanedBetween, halfIndexed } from './kafka-log-cleaned.ts';
import { checkLeft } from './kafka-log-left.ts';
import { describeRecord, type ExpectedRecord, normalize, type Reader, readAll } from './kafka-log-reading.ts';

/** Reads until the log reports damage, and stores the offset of that read. */
function untilError(read: Reader, damage: { offset?: number }): Reader {
  return async (startOffset, isolation) => {
    try {
      return await read(startOffset, isolation);
    } catch (error) {
      if (!isDamageError(error)) throw error;
      damage.offset = startOffset;
      return { bytes: 0, chunks: [], abortedTransactions: undefined };
    }
  };
}

async function checkTimes(log: UnifiedLog, expected: ExpectedPartition): Promise<void> {
  for (const { query, offset, timestamp, error } of expected.offsetsForTimes) {
    if (error !== undefined) {
      // Apache's broker returns a different error if the batch is compressed, and neither error is retriable.
      const isDamage = (thrown: unknown) => thrown instanceof LogError && thrown.error === 'INVALID_RECORD';
      await assert.rejects(log.offsetForTimestamp(query), isDamage, `${query}: ${error}`);
      continue;
    }
    const found = await log.offsetForTimestamp(query);
    const plain = { query, offset: found?.offset ?? -1, timestamp: found?.timestamp ?? -1 };
    // Apache finds nothing beyond a segment that the cleaner has emptied, although it serves later records.
    const missed = offset < 0 ? expected.records.find((record) => record.timestamp >= query) : undefined;
    assert.deepEqual(plain, {
      query,
      offset: missed?.offset ?? offset,
      timestamp: missed?.timestamp ?? timestamp,
    });
  }
  const MAX_TIMESTAMP = -3;
  if (expected.maxTimestampError !== undefined) {
    await assert.rejects(log.offsetForTimestamp(MAX_TIMESTAMP), (error) => {
      return error instanceof LogError && error.error === 'UNSUPPORTED_FOR_MESSAGE_FORMAT';
    });
    return;
  }
  const latest = await log.offsetForTimestamp(MAX_TIMESTAMP);
  const plain = { offset: latest?.offset ?? -1, timestamp: latest?.timestamp ?? -1 };
  assert.deepEqual(plain, expected.maxTimestamp);
}

function checkProducers(log: UnifiedLog, expected: ExpectedPartition, archive: OpenedArchive): void {
  const found = log.activeProducers().map((producer) => ({
    ...producer,
    producerId: Number(producer.producerId),
  }));
  const byId = (a: { producerId: number }, b: { producerId: number }) => a.producerId - b.producerId;
  // Ours remembers producers for longer than Apache's, which goes by the times of their records when it starts.
  const isLive = (producer: (typeof found)[number] | ExpectedProducer) =>
    producer.currentTxnStartOffset >= 0 || archive.isLive(producer);
  assert.deepEqual(found.filter(isLive).sort(byId), expected.producers.filter(isLive).sort(byId));
}

/** A partition of an archive, and what may differ from what Apache's broker served of it. */
interface Served {
  readonly archive: OpenedArchive;
  /** Apache's broker compacted it meanwhile. */
  readonly isCleaned: boolean;
  /** Apache's broker lacked indexes that ours has rebuilt. */
  readonly isHalfIndexed: boolean;
}

async function checkRecords(
  log: UnifiedLog,
  expected: ExpectedPartition,
  { isCleaned, isHalfIndexed }: Served,
): Promise<void> {
  const records = expected.records.map(normalize);
  for (const maxBytes of [1, 700, 1024 * 1024]) {
    const options = { maxBytes, minOneMessage: true };
    const blocking: Reader = (startOffset, isolation) => log.read({ ...options, startOffset, isolation });
    const waiting: Reader = (startOffset, isolation) => log.readAsync({ ...options, startOffset, isolation });
    for (const read of [blocking, waiting]) {
      const damage: { offset?: number } = {};
      const all = await readAll(log.logStartOffset, 'high-watermark', untilError(read, damage));
      if (isCleaned) {
        checkCompacted(all.map(describeRecord), records);
        continue;
      }
      assert.deepEqual(all.map(describeRecord), records, `records by ${maxBytes} bytes`);
      if (isHalfIndexed) continue;
      const committed = await readAll(log.logStartOffset, 'last-stable-offset', untilError(read, damage));
      assert.deepEqual(
        committed.map(({ record }) => record.offset),
        expected.committedOffsets,
        `committed by ${maxBytes} bytes`,
      );
      // Apache serves old corruption unchanged, and its reader detects it. Here the log does, at the same offset.
      const isDamaged = expected.fetchError_read_uncommitted !== undefined;
      assert.equal(damage.offset, isDamaged ? expected.endPosition : undefined, 'damage');
    }
  }
}

async function checkPartition(log: UnifiedLog, expected: ExpectedPartition, served: Served): Promise<void> {
  log.updateHighWatermark(log.logEnd);
  assert.equal(log.logStartOffset, expected.earliest, 'log start');
  assert.equal(log.highWatermark, expected.highWatermark, 'high watermark');
  assert.equal(log.lastStableOffset, expected.lastStableOffset, 'last stable offset');
  if (log.config.messageFormatMagic === 2) {
    assert.equal(log.latestEpoch ?? 0, expected.leaderEpochAtEnd, 'leader epoch');
  }
  await checkRecords(log, expected, served);
  if (!served.isCleaned && !served.isHalfIndexed) await checkTimes(log, expected);
  checkProducers(log, expected, served.archive);
}

async function checkServed(file: GoldenFile, after: GoldenFile, expected: Expected): Promise<void> {
  const archive = await openArchive(file, expected);
  const before = filesOf(file);
  const cleaned = after.exists() ? cleanedBetween(before, filesOf(after)) : new Set();
  const half = halfIndexed(before);
  for (const [topic, { topicId, partitions }] of Object.entries(expected.topics)) {
    for (const [partition, expectedPartition] of Object.entries(partitions)) {
      const name = `${topic}-${partition}`;
      const log = archive.manager.get({ topic, partition: Number(partition) });
      assert.ok(log, `${name} is not there`);
      assert.equal(log.topicId, topicId);
      try {
        await checkPartition(log, expectedPartition, {
          archive,
          isCleaned: cleaned.has(name),
          isHalfIndexed: half.has(name),
        });
      } catch (error) {
        assert.ok(error instanceof Error);
        error.message = `${name}: ${error.message}`;
        throw error;
      }
    }
  }
  await archive.manager.shutdown();
}

async function checkReplica(file: GoldenFile, expected: Expected): Promise<void> {
  const { manager } = await openArchive(file, expected);
  for (const [topic, { partitions }] of Object.entries(expected.topics)) {
    // The brokers' own topics have replicas that were written to after the clients read them.
    if (topic.startsWith('__')) continue;
    for (const [partition, { records }] of Object.entries(partitions)) {
      const log = manager.get({ topic, partition: Number(partition) });
      assert.ok(log);
      await checkReplicaOf(log, records.map(normalize), file.name.includes('killed'));
    }
  }
  await manager.shutdown();
}

async function checkReplicaOf(log: UnifiedLog, records: ExpectedRecord[], wasKilled: boolean): Promise<void> {
  const checkpointed = log.highWatermark;
  if (!wasKilled) assert.equal(log.logEndOffset, records.length);
  assert.ok(checkpointed > 0 && checkpointed <= log.logEndOffset);
  const found = await readAll(log.logStartOffset, 'log-end', (startOffset, isolation) =>
    log.read({ startOffset, isolation, maxBytes: 5000, minOneMessage: true }),
  );
  assert.deepEqual(found.map(describeRecord), records.slice(0, log.logEndOffset));
  for (const epoch of new Set(found.map(({ batch }) => batch.leaderEpoch))) {
    const last = found.findLast(({ batch }) => batch.leaderEpoch === epoch)?.record.offset ?? -1;
    assert.deepEqual(log.endOffsetForEpoch(epoch), { leaderEpoch: epoch, endOffset: last + 1 });
  }
}

/** Brokers by id, each shut down cleanly or killed (`N-killed`). */
function replicasOf(file: GoldenFile): GoldenFile[] {
  const found: GoldenFile[] = [];
  for (let id = 1; ; id++) {
    const archives = [`${id}`, `${id}-killed`].map((name) => file.sibling(`replicated-${name}.tar.gz`));
    const there = archives.filter((archive) => archive.exists());
    if (there.length === 0) return found;
    found.push(...there);
  }
}

/** Log directories of Apache's brokers, with what those served from them and what they left behind. */
export const kafkaLogDirectories: GoldenCheck = {
  name: 'Kafka log directories',
  matches: (path) => /^kafka\/logdirs\/[^/]+\.expected\.json\.gz$/.test(path),
  *cases(file) {
    const expected = file.json<Expected>();
    const name = file.name.replace('.expected.json.gz', '');
    if (name === 'replicated') {
      for (const archive of replicasOf(file)) {
        const label = `${archive.name} has the same records and epochs as its peers`;
        yield { label, run: () => checkReplica(archive, expected) };
      }
      return;
    }
    const archive = file.sibling(`${name}.tar.gz`);
    const after = file.sibling(`${name}.after.tar.gz`);
    yield { label: 'serves what Apache serves', run: () => checkServed(archive, after, expected) };
    if (after.exists()) {
      yield { label: 'is left as Apache leaves it', run: () => checkLeft(archive, after, expected) };
    }
  },
};
