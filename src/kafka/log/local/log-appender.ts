import type { Log } from '../../../env/log.ts';
import { isInternalTopic } from '../../../wire/kafka/topic-name.ts';
import type { TopicPartition } from '../../../wire/kafka/topic-partition.ts';
import type { DiskSpace, WriteKind } from '../common/disk-space.ts';
import type { LogDirFailures } from '../common/log-dir-failures.ts';
import { damageAsLogError } from '../common/log-error.ts';
import type { AppendInfo, AppendOrigin } from '../common/log-types.ts';
import { abortsTransaction, checkProducers } from '../producer/producer-check.ts';
import type { ProducerStateManager } from '../producer/producer-state-manager.ts';
import type { Verifications, Verified } from '../producer/verifications.ts';
import type { LogSegment } from '../segment/segment.ts';
import type { HotTail } from './hot-tail.ts';
import type { LeaderEpochCache } from './leader-epoch-cache.ts';
import type { LocalLog } from './local-log.ts';
import {
  type AnalyzedAppend,
  appendedInfo,
  checkSize,
  duplicateInfo,
  nothingAppended,
} from './log-append.ts';
import type { LogOffsets } from './log-offsets.ts';

export interface LogAppenderDependencies {
  readonly topicPartition: TopicPartition;
  readonly space: DiskSpace;
  readonly local: LocalLog;
  readonly offsets: LogOffsets;
  readonly producers: ProducerStateManager;
  readonly verifications: Verifications;
  readonly failures: LogDirFailures;
  readonly hotTail: HotTail;
  readonly log: Log;
  readonly epochs: () => LeaderEpochCache | undefined;
  /** Throws KAFKA_STORAGE_ERROR if the log is closed. */
  readonly checkOpen: () => void;
  /** Writes the topic id and the leader epochs again. */
  readonly rewriteMetadata: () => void;
}

/** Appends batches to a log: checks their producers, rolls, writes, and updates the state that follows from them. */
export class LogAppender {
  private readonly deps: LogAppenderDependencies;

  constructor(deps: LogAppenderDependencies) {
    this.deps = deps;
  }

  append(analyzed: AnalyzedAppend | undefined, origin: AppendOrigin, verified?: Verified): AppendInfo {
    const { deps } = this;
    const { local, offsets, failures } = deps;
    if (analyzed === undefined) return nothingAppended(offsets.logStart);
    checkSize(analyzed, origin, local.config.segmentBytes);
    deps.checkOpen();
    failures.check(local.logDir);
    this.checkSpace(analyzed, origin);
    try {
      if (deps.epochs()?.appended(analyzed.batches) === true)
        deps.log.warn(
          `Records in an old format were appended to ${local.directory}: clearing its leader epoch cache`,
        );
      const duplicate = checkProducers(deps.producers, analyzed.batches, origin);
      if (duplicate !== undefined) return duplicateInfo(duplicate, offsets.logStart);
      if (verified !== undefined) deps.verifications.require(analyzed.batches, verified);
      this.write(analyzed);
      return appendedInfo(analyzed, offsets.logStart);
    } catch (error) {
      throw failures.translate(local.logDir, `append in ${local.directory}`, damageAsLogError(error));
    }
  }

  /** Precedes the check of sequences: after a refused batch, the next is out of order, which is fatal to some producers. */
  private checkSpace({ batches, records }: AnalyzedAppend, origin: AppendOrigin): void {
    const { space, producers, topicPartition } = this.deps;
    let kind: WriteKind = origin === 'client' ? 'client' : 'copy';
    if (space.hasRoom(kind, records.length)) return;
    if (origin === 'client') {
      const isStored = batches.some(({ producerId, producerEpoch, baseSequence, lastSequence }) =>
        producers.entry(producerId)?.findDuplicate(producerEpoch, baseSequence, lastSequence),
      );
      if (isStored) return;
    } else if (isInternalTopic(topicPartition.topic) || batches.every(({ isControl }) => isControl))
      kind = 'internal';
    if (!space.hasRoom(kind, records.length)) throw space.refuse(kind, records.length, topicPartition);
  }

  private write(analyzed: AnalyzedAppend): void {
    const { local, producers, hotTail, verifications, offsets } = this.deps;
    const { records, batches, lastOffset, firstOffset, lastOffsetOfFirstBatch } = analyzed;
    const segment = this.segmentFor(analyzed);
    if (abortsTransaction(producers, batches)) this.createTransactionIndex(segment);
    let position = local.append(records, batches, lastOffset);
    const from = firstOffset >= 0 ? firstOffset : lastOffsetOfFirstBatch;
    hotTail.add(records, from, lastOffset, segment.baseOffset, position);
    for (const batch of batches) {
      const completed = producers.apply(batch, segment.baseOffset, position);
      if (completed?.aborted === true) segment.transactionIndex.append(completed);
      position += batch.sizeInBytes;
    }
    verifications.appended(batches);
    producers.appended(lastOffset + 1, records.length);
    offsets.producersChanged();
    this.deps.space.wrote(records.length, local.writes);
  }

  /** Precedes the marker's write, so that if no file descriptor is free, the whole append fails and can be retried. */
  private createTransactionIndex({ transactionIndex }: LogSegment): void {
    const { local, failures } = this.deps;
    const what = `index an aborted transaction in ${local.directory}`;
    failures.guardRepeatable(local.logDir, what, () => transactionIndex.create());
  }

  /** Space is low, and all records are trimmed. One more record would keep the whole segment until it expires. */
  get mustFreeActiveSegment(): boolean {
    const { space, offsets, local } = this.deps;
    return space.isLow && offsets.logStart === local.logEndOffset && local.segments.active.sizeBytes > 0;
  }

  /** A full disk refuses the append that would roll a compacted log, and the cleaner skips the active segment. */
  mustRollForCleaner(nowMs: number): boolean {
    const { config, segments, logEndOffset } = this.deps.local;
    if (!config.compact || !this.deps.space.isNearlyFull || segments.active.sizeBytes === 0) return false;
    return segments.active.shouldRoll(config, 0, nowMs, logEndOffset);
  }

  /** The active segment, after a roll if this append needs one. */
  private segmentFor({ records, maxTimestamp, lastOffset }: AnalyzedAppend): LogSegment {
    const { local } = this.deps;
    const { active } = local.segments;
    const isDue = active.shouldRoll(local.config, records.length, maxTimestamp, lastOffset);
    if (!isDue && !this.mustFreeActiveSegment) return active;
    // Roll at the log end even if compaction removed the leader's next offsets, because recovery treats a gap
    // between segments as a lost tail. But a segment spans at most 2^31 offsets.
    return this.roll(Math.max(local.logEndOffset, lastOffset - 0x7fff_ffff));
  }

  /** Starts a new segment. The old one is flushed in the background. */
  roll(expectedNextOffset?: number): LogSegment {
    const { local, producers, offsets } = this.deps;
    const wasDeleted = local.segments.active.deletion !== undefined;
    const segment = local.roll(expectedNextOffset);
    if (wasDeleted) this.deps.rewriteMetadata();
    producers.mapEndOffset = segment.baseOffset;
    offsets.holdHighWatermarkAtEnd();
    local.inBackground('write a producer snapshot', () => producers.takeSnapshotIfPossible());
    local.flushAfterRoll();
    return segment;
  }
}
