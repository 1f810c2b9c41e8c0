import { MalformedError } from '../../base/malformed-error.ts';
import { isPromise } from '../../base/realm.ts';
import { isSteps, type Steps } from '../../base/steps.ts';
import type { TimeSlicer } from '../../base/time-slicer.ts';
import type { Clock } from '../../env/clock.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import { batchAt } from '../../wire/kafka/records/batch.ts';
import type { TopicPartition } from '../../wire/kafka/topic-partition.ts';
import { DiskFullError } from '../log/common/disk-space.ts';
import { LogError } from '../log/common/log-error.ts';
import type { AppendOrigin } from '../log/common/log-types.ts';
import type { Verified } from '../log/producer/verifications.ts';
import type { UnifiedLog } from '../log/unified-log.ts';
import type { BatchSummary } from './batch-summaries.ts';
import type { PartitionAppend, PartitionAppended, PartitionSource, WorkMeter } from './delayed-produce.ts';
import { failedAppend, failureOf } from './failed-append.ts';
import { isRefused, type Partition } from './partition/partition.ts';
import { findRepeated, isOvertaken } from './repeated-batch.ts';
import type { TopicSettings } from './topic-settings.ts';
import { type ValidatedRecords, type ValidationOptions, validateRecords } from './validate-records.ts';
import type { ValidationBudget } from './validation-budget.ts';

export interface AppendsOptions {
  readonly clock: Clock;
  /** Time slicing for the later validation steps of large batches. */
  readonly pace: TimeSlicer;
  /** For first validation steps. Most batches need only one, so they do not queue behind large ones. */
  readonly budget: ValidationBudget;
  readonly partitions: PartitionSource;
  readonly settingsFor: (topic: string) => TopicSettings;
  /** See {@link ReplicaManagerOptions}. */
  readonly uncompressedLimitBytes: number;
  /** `transaction.partition.verification.enable` */
  readonly verifiesTransactions: () => boolean;
  /** See {@link ReplicaManagerOptions}. */
  readonly mayHandOver: ((partition: TopicPartition) => boolean) | undefined;
  /**
   * Called after each append, because followers wait for new records even if the high watermark has not
   * moved.
   */
  readonly onAppended: (partition: Partition) => void;
}

const UNMETERED: WorkMeter = { during: (work) => work(), excluding: (work) => work() };

export type Appended = PartitionAppended | Promise<PartitionAppended>;

/**
 * Appends to partitions that this broker leads. Client batches are validated first, in one turn or, if they
 * are large once decompressed, in many.
 */
export class Appends {
  private readonly options: AppendsOptions;
  private closed = false;

  constructor(options: AppendsOptions) {
    this.options = options;
  }

  /** Validates and appends a client's records, and charges the time to its quota. */
  append(partition: Partition, acks: number, request: PartitionAppend, summary?: BatchSummary): Appended {
    return (request.meter ?? UNMETERED).during(() => this.validate(partition, acks, request, summary));
  }

  /** Turns the result of {@link append} into that for the client. */
  finish(partition: Partition, records: Buffer, result: Appended): Appended {
    if (isPromise(result)) return result.then(this.finish.bind(this, partition, records));
    partition.traffic.appended(records.length, result);
    if (result.error !== ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER) return result;
    return this.unlessRepeated(partition, records, result);
  }

  /**
   * If an out-of-order batch is already in the log, returns its offsets. The search does not block other
   * appends.
   */
  private unlessRepeated(partition: Partition, records: Buffer, result: PartitionAppended): Appended {
    const log = partition.logFor(-1, true);
    const sent = batchAt(records, 0);
    if (isRefused(log) || sent === undefined || !isOvertaken(log, sent)) return result;
    return findRepeated(log, sent, this.options.pace).then(
      (found) => {
        if (found === undefined) return result;
        const { baseOffset, nextOffset, maxTimestamp: logAppendTimeMs } = found;
        return {
          error: ErrorCode.NONE,
          baseOffset,
          nextOffset,
          logAppendTimeMs,
          logStartOffset: log.logStartOffset,
        };
      },
      (error: unknown) => {
        // Retention or a disk error ended the search. Make the producer retry the same batch.
        if (error instanceof LogError) return failedAppend(ErrorCode.KAFKA_STORAGE_ERROR, error.message);
        if (error instanceof MalformedError) return result;
        throw error;
      },
    );
  }

  /** Appends batches that the broker built itself, without validation. */
  appendHere(topicPartition: TopicPartition, records: Buffer, verification?: symbol): PartitionAppended {
    const partition = this.options.partitions.lookup(topicPartition);
    if (isRefused(partition)) return failedAppend(partition.error);
    const validated = { records, logAppendTimeMs: -1, tookUs: 0 };
    const result = this.write(partition, validated, -1, 'coordinator', { verification });
    partition.traffic.appended(records.length, result);
    return result;
  }

  /** Rejects all further appends. */
  close(): void {
    this.closed = true;
  }

  private validate(
    partition: Partition,
    acks: number,
    request: PartitionAppend,
    summary: BatchSummary | undefined,
  ): Appended {
    const log = partition.logFor(-1, true);
    if (isRefused(log)) return failedAppend(log.error);
    if (this.closed) return failedAppend(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    try {
      const validation = validateRecords(request.records, this.validationOptions(partition, log, summary));
      if (isSteps(validation)) return this.runSteps(partition, acks, request, validation, log);
      return this.accept(partition, acks, request, validation);
    } catch (error) {
      return this.refuse(request.records, error, log);
    }
  }

  /** Runs the first step of a validation now, and the others in later turns. */
  private runSteps(
    partition: Partition,
    acks: number,
    request: PartitionAppend,
    steps: Steps<ValidatedRecords>,
    log: UnifiedLog,
  ): Appended {
    const step = steps.next();
    if (step.done === true) return this.accept(partition, acks, request, step.value);
    const { records, meter = UNMETERED } = request;
    const { config, logEndOffset } = log;
    this.options.budget.count(records, step.value);
    this.options.pace.spend(step.value);
    return this.options.pace
      .run({ next: () => meter.during(() => steps.next()) }, () => partition.isLeader && !this.closed)
      .then(
        (validated) => {
          // Old-format messages have their offsets built in. Other client appends were queued, but another
          // leader may have written meanwhile.
          const isMisplaced =
            config.messageFormatMagic < 2 && partition.localLog?.logEndOffset !== logEndOffset;
          if (validated === undefined || isMisplaced) return failedAppend(ErrorCode.NOT_LEADER_OR_FOLLOWER);
          return meter.during(() => this.accept(partition, acks, request, validated));
        },
        (error: unknown) => this.refuse(records, error, log),
      );
  }

  private accept(
    partition: Partition,
    acks: number,
    request: PartitionAppend,
    validated: ValidatedRecords,
  ): PartitionAppended {
    this.options.budget.count(request.records, validated.tookUs);
    return this.write(partition, validated, acks, 'client', request);
  }

  private refuse(records: Buffer, error: unknown, log: UnifiedLog): PartitionAppended {
    this.options.budget.countRefused(records);
    return failureOf(error, log.logStartOffset);
  }

  private validationOptions(
    { topicPartition }: Partition,
    log: UnifiedLog,
    summary: BatchSummary | undefined,
  ): ValidationOptions {
    const { clock, settingsFor, uncompressedLimitBytes } = this.options;
    return {
      settings: settingsFor(topicPartition.topic),
      maxMessageBytes: log.config.maxMessageBytes,
      compact: log.config.compact,
      magic: log.config.messageFormatMagic,
      nextOffset: log.logEndOffset,
      nowMs: clock.nowMs(),
      uncompressedLimitBytes,
      summary,
    };
  }

  private write(
    partition: Partition,
    { records, logAppendTimeMs }: ValidatedRecords,
    acks: number,
    origin: AppendOrigin,
    verified: Verified,
  ): PartitionAppended {
    const log = partition.logFor(-1, true);
    if (isRefused(log)) return failedAppend(log.error);
    if (this.closed) return failedAppend(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    try {
      const mustVerify = verified.verification !== undefined || this.options.verifiesTransactions();
      const info = partition.append(records, acks, origin, mustVerify ? verified : undefined);
      if (isRefused(info)) return failedAppend(info.error);
      this.options.onAppended(partition);
      return {
        error: ErrorCode.NONE,
        baseOffset: info.firstOffset,
        nextOffset: info.lastOffset + 1,
        logAppendTimeMs: info.duplicate ? info.duplicateTimestamp : logAppendTimeMs,
        logStartOffset: info.logStartOffset,
      };
    } catch (error) {
      // Some clients do not retry KAFKA_STORAGE_ERROR, but all follow a leader change.
      if (
        error instanceof DiskFullError &&
        origin === 'client' &&
        this.options.mayHandOver?.(log.topicPartition)
      )
        return failedAppend(ErrorCode.NOT_LEADER_OR_FOLLOWER, error.message);
      return failureOf(error, log.logStartOffset);
    }
  }
}
