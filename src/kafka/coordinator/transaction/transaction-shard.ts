import { assert } from '../../../base/assert.ts';
import type { Clock } from '../../../env/clock.ts';
import type { Log } from '../../../env/log.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { NO_PRODUCER_EPOCH } from '../../../wire/kafka/records/batch.ts';
import type { CoordinatorResult, CoordinatorShard, ShardContext } from '../shard.ts';
import type { TimerTable } from '../timer-table.ts';
import { transactionWriteError } from './append-errors.ts';
import {
  ended,
  ending,
  extended,
  fenced,
  hasAll,
  isEnding,
  isExhausted,
  isSuccessor,
  mustRotate,
  newTransaction,
  type PartitionsByTopic,
  type ProducerIdentity,
  producerAfter,
  renewed,
  rotated,
  type Transaction,
  type TransactionProtocol,
  type TransactionRecord,
} from './transaction.ts';
import {
  additionError,
  endVerdict,
  identityError,
  type ProtocolRequest,
  type TransactionRequest,
} from './verdicts.ts';

const EXPIRY_TIMER = 'expire';
/** Maximum number of transactional ids expired in one write. */
const MAX_EXPIRED_PER_WRITE = 1000;
/** Delay before retrying a failed write. */
const RETRY_MS = 100;
/** How long a request that begins a transaction may wait for the previous one to complete. */
const MAX_WAIT_MS = 100;
/** Estimated microseconds to set a timer. */
const LOAD_US = 2;

export type TransactionTimer =
  | { readonly type: 'timeout' | 'complete' | 'resume'; readonly transactionalId: string }
  | { readonly type: 'expire' };
export type TransactionResult = CoordinatorResult<TransactionRecord> | undefined;

/** A transaction's outcome, which must be written to all its partitions as markers. */
export interface EndedTransaction extends ProducerIdentity {
  readonly transactionalId: string;
  /** The partition of `__transaction_state`. */
  readonly statePartition: number;
  readonly committed: boolean;
  readonly protocol: TransactionProtocol;
  readonly partitions: PartitionsByTopic;
}

export interface TransactionShardOptions {
  readonly clock: Clock;
  readonly log: Log;
  /** `transactional.id.expiration.ms` */
  readonly expirationMs: number;
  /** `transaction.remove.expired.transaction.cleanup.interval.ms` */
  readonly expiryIntervalMs: number;
  /**
   * Starts writing the markers. {@link TransactionShard.markersWritten} must be called when they are written.
   */
  readonly onEnded: (ended: EndedTransaction) => void;
}

export interface InitRequest {
  readonly transactionalId: string;
  readonly timeoutMs: number;
  /** The producer id and epoch that the producer claims to have had. */
  readonly expected: ProducerIdentity | undefined;
}

/** The producer's new id and epoch, unless there is an error. */
export interface InitResult extends ProducerIdentity {
  readonly error: number;
}

/** Returned instead of a result when the request needs a newly allocated producer id. */
export const NEEDS_PRODUCER_ID = Symbol('needs a producer id');

export function initError(error: number): InitResult {
  return { error, producerId: -1n, producerEpoch: NO_PRODUCER_EPOCH };
}

interface WaitingRequest {
  readonly retry: () => TransactionResult;
  readonly respond: (error: number) => void;
}

export interface EndRequest extends ProtocolRequest {
  readonly isCommit: boolean;
}

/**
 * The transactional ids of one partition of `__transaction_state`. Behaves like Kafka 3.9's
 * `TransactionCoordinator`, and like 4.3's for protocol 2 producers.
 *
 * Differences from Kafka: a timed-out transaction is aborted immediately, not by a periodic scan. A write
 * that times out but commits later has the same effects as any other. The next transaction waits briefly for
 * the completion of the previous one, because clients back off for 20 ms or more after CONCURRENT_TRANSACTIONS.
 */
export class TransactionShard implements CoordinatorShard<TransactionRecord, TransactionTimer> {
  private readonly options: TransactionShardOptions;
  private readonly partition: number;
  private readonly timers: TimerTable<TransactionTimer>;
  private readonly transactions = new Map<string, Transaction>();
  /** Transactional ids with a write in flight. */
  private readonly changing = new Set<string>();
  /** Fencing epochs whose write failed. The producer is still fenced in memory. */
  private readonly fences = new Map<string, number>();
  /** Transactional ids whose markers are being written, or have been. */
  private readonly endings = new Map<string, 'writing' | 'written'>();
  /** The request of each transactional id that waits for the completion of the previous transaction. */
  private readonly waiting = new Map<string, WaitingRequest>();
  private isActive = false;

  constructor(options: TransactionShardOptions, { partition, timers }: ShardContext<TransactionTimer>) {
    this.options = options;
    this.partition = partition;
    this.timers = timers;
  }

  get all(): ReadonlyMap<string, Transaction> {
    return this.transactions;
  }

  /** The stored transaction, with any in-memory fencing epoch applied. */
  find(transactionalId: string): Transaction | undefined {
    const transaction = this.transactions.get(transactionalId);
    const producerEpoch = this.fences.get(transactionalId);
    if (transaction === undefined || producerEpoch === undefined) return transaction;
    return { ...transaction, producerEpoch, lastProducerEpoch: NO_PRODUCER_EPOCH };
  }

  // --- replay

  replay({ transactionalId, value }: TransactionRecord): void {
    const wasOngoing = this.transactions.get(transactionalId)?.state === 'Ongoing';
    if (value === null) this.transactions.delete(transactionalId);
    else this.transactions.set(transactionalId, value);
    if (!this.isActive) return;
    if (value === null || !isEnding(value)) this.endings.delete(transactionalId);
    this.fences.delete(transactionalId);
    // Adding a partition keeps the deadline, because the wall clock may have jumped since the start.
    if (!wasOngoing || value?.state !== 'Ongoing') this.watchTimeout(transactionalId, value);
  }

  /** This topic has no transactional writes. */
  replayEndTransaction(): void {}

  *loaded(): Generator<number, void> {
    this.isActive = true;
    const decided: string[] = [];
    for (const [transactionalId, transaction] of this.transactions) {
      this.watchTimeout(transactionalId, transaction);
      if (isEnding(transaction)) decided.push(transactionalId);
      yield LOAD_US;
    }
    this.setExpiry();
    // Do this in the turn in which the partition becomes active, because a loading shard would miss the
    // markers' completion.
    for (const transactionalId of decided) this.endIfDecided(transactionalId);
  }

  unloaded(): void {
    this.isActive = false;
    for (const { respond } of this.waiting.values()) respond(ErrorCode.NOT_COORDINATOR);
    this.waiting.clear();
  }

  // --- producer requests

  /** Gives a producer its id and an exclusive epoch. `newId` is set if the previous attempt needed one. */
  init(
    request: InitRequest,
    newId: bigint | undefined,
    respond: (result: InitResult | typeof NEEDS_PRODUCER_ID) => void,
  ): TransactionResult {
    const { transactionalId, timeoutMs, expected } = request;
    const refuse = (error: number): undefined => {
      respond(initError(error));
      return undefined;
    };
    if (this.changing.has(transactionalId)) return refuse(ErrorCode.CONCURRENT_TRANSACTIONS);
    const known = this.find(transactionalId);
    if (known !== undefined && expected !== undefined && !isSuccessor(known, expected))
      return refuse(ErrorCode.PRODUCER_FENCED);
    if (known !== undefined && isEnding(known)) return refuse(ErrorCode.CONCURRENT_TRANSACTIONS);
    if (known?.state === 'Ongoing') {
      // `TransactionCoordinator` (4.3) aborts here too, so the epoch bump of a fenced producer fences its successor.
      if (expected !== undefined && expected.producerEpoch !== known.producerEpoch)
        return refuse(ErrorCode.PRODUCER_FENCED);
      // The fencing epoch is never returned. When the producer retries, it gets a later one.
      const why = expected === undefined ? 'replaced' : 'given up';
      return this.fence({ transactionalId, why }, known, (error) =>
        respond(initError(error === ErrorCode.NONE ? ErrorCode.CONCURRENT_TRANSACTIONS : error)),
      );
    }
    if (newId === undefined && (known === undefined || mustRotate(known, expected))) {
      respond(NEEDS_PRODUCER_ID);
      return undefined;
    }
    const nowMs = this.options.clock.nowMs();
    const next = this.nextProducer(known, newId, { timeoutMs, expected, nowMs });
    if (next === undefined) return refuse(ErrorCode.PRODUCER_FENCED);
    const { producerId, producerEpoch } = next;
    return this.write(transactionalId, next, (error) =>
      respond(error === ErrorCode.NONE ? { error, producerId, producerEpoch } : initError(error)),
    );
  }

  private nextProducer(
    known: Transaction | undefined,
    newId: bigint | undefined,
    renewal: { timeoutMs: number; expected: ProducerIdentity | undefined; nowMs: number },
  ): Transaction | undefined {
    if (known !== undefined && !mustRotate(known, renewal.expected)) return renewed(known, renewal);
    assert(newId !== undefined, 'no new producer id was allocated for a producer that needs one');
    if (known !== undefined) return rotated(known, newId, renewal);
    return renewed(newTransaction(newId, renewal.timeoutMs, renewal.nowMs), renewal);
  }

  /**
   * Adds partitions that the transaction is about to write to. A request of protocol 2 never waits: it comes from a
   * partition's leader, which retries by itself, and batches it with those of other producers.
   */
  addPartitions(
    request: ProtocolRequest,
    partitions: PartitionsByTopic,
    respond: (error: number) => void,
    mayWait: boolean = request.protocol === 1 && !this.waiting.has(request.transactionalId),
  ): TransactionResult {
    const { transactionalId, protocol } = request;
    const respondNow = (error: number): undefined => {
      respond(error);
      return undefined;
    };
    const transaction = this.find(transactionalId);
    if (transaction === undefined) return respondNow(ErrorCode.INVALID_PRODUCER_ID_MAPPING);
    const error = additionError(transaction, request, this.changing.has(transactionalId));
    if (error === ErrorCode.CONCURRENT_TRANSACTIONS && isEnding(transaction) && mayWait) {
      const retry = () => this.addPartitions(request, partitions, respond, false);
      this.waiting.set(transactionalId, { retry, respond });
      const deadlineMs = this.options.clock.monotonicMs() + MAX_WAIT_MS;
      this.timers.set(`resume/${transactionalId}`, deadlineMs, { type: 'resume', transactionalId });
      return undefined;
    }
    if (error !== ErrorCode.NONE) return respondNow(error);
    if (transaction.state === 'Ongoing' && hasAll(transaction, partitions)) return respondNow(ErrorCode.NONE);
    const nowMs = this.options.clock.nowMs();
    return this.write(transactionalId, extended(transaction, partitions, { protocol, nowMs }), respond);
  }

  private resume(transactionalId: string): TransactionResult {
    const request = this.waiting.get(transactionalId);
    if (request === undefined) return undefined;
    this.waiting.delete(transactionalId);
    this.timers.cancel(`resume/${transactionalId}`);
    return request.retry();
  }

  /** Checks whether the transaction may write to a partition, for a leader that has not seen it yet. */
  verify(request: TransactionRequest, topic: string, partition: number): number {
    const transaction = this.find(request.transactionalId);
    if (transaction === undefined) return ErrorCode.INVALID_PRODUCER_ID_MAPPING;
    const error = identityError(transaction, request);
    if (error !== ErrorCode.NONE) return error;
    if (isEnding(transaction)) return ErrorCode.CONCURRENT_TRANSACTIONS;
    const isIn = transaction.partitions.get(topic)?.has(partition) === true;
    return isIn ? ErrorCode.NONE : ErrorCode.TRANSACTION_ABORTABLE;
  }

  /**
   * Commits or aborts. Responds once the decision is committed; markers are written afterwards. `newId` is
   * set if the previous attempt needed one.
   */
  end(
    request: EndRequest,
    newId: bigint | undefined,
    respond: (result: InitResult | typeof NEEDS_PRODUCER_ID) => void,
  ): TransactionResult {
    const { transactionalId, protocol, isCommit } = request;
    const respondNow = (result: InitResult | typeof NEEDS_PRODUCER_ID): undefined => {
      respond(result);
      return undefined;
    };
    const transaction = this.find(transactionalId);
    if (transaction === undefined) return respondNow(initError(ErrorCode.INVALID_PRODUCER_ID_MAPPING));
    const verdict = endVerdict(transaction, request, this.changing.has(transactionalId));
    if (verdict === 'repeated') return respondNow({ error: ErrorCode.NONE, ...producerAfter(transaction) });
    if (verdict !== 'end') return respondNow(initError(verdict));
    const needsId = protocol === 2 && isExhausted(transaction.producerEpoch);
    if (needsId && newId === undefined) return respondNow(NEEDS_PRODUCER_ID);
    const step = { protocol, nowMs: this.options.clock.nowMs(), nextProducerId: needsId ? newId : undefined };
    const decided = ending(transaction, isCommit, step);
    return this.write(transactionalId, decided, (error) =>
      respond(error === ErrorCode.NONE ? { error, ...producerAfter(decided) } : initError(error)),
    );
  }

  /**
   * Aborts a transaction in a new epoch, so that its producer cannot continue it. A protocol 2 producer
   * learns that epoch when it aborts too, and continues in it, unless it was replaced or is in its last
   * epoch. `TransactionCoordinator` (4.3) returns the epoch in those two cases too, so a replaced producer
   * can keep restarting before its successor retries.
   */
  private fence(
    { transactionalId, why }: { transactionalId: string; why: 'replaced' | 'given up' },
    transaction: Transaction,
    respond: (error: number) => void,
  ): TransactionResult {
    const nowMs = this.options.clock.nowMs();
    if (transaction.protocol === 2 && why === 'given up' && !isExhausted(transaction.producerEpoch))
      return this.write(transactionalId, ending(transaction, false, { protocol: 2, nowMs }), respond);
    // Reuse a fencing epoch whose write failed, since no producer has seen it.
    const isRetry = this.fences.has(transactionalId);
    const aborted = fenced(transaction, transaction.producerEpoch + (isRetry ? 0 : 1), nowMs);
    return this.write(transactionalId, aborted, (error) => {
      if (error !== ErrorCode.NONE && this.isActive) this.fences.set(transactionalId, aborted.producerEpoch);
      respond(error);
    });
  }

  private write(
    transactionalId: string,
    value: Transaction | null,
    respond: (error: number) => void,
  ): CoordinatorResult<TransactionRecord> {
    this.changing.add(transactionalId);
    return {
      records: [{ transactionalId, value }],
      settled: () => {
        this.changing.delete(transactionalId);
        this.endIfDecided(transactionalId);
      },
      committed: (error) => {
        respond(transactionWriteError(error));
        return this.resume(transactionalId);
      },
    };
  }

  // --- completing transactions

  private endIfDecided(transactionalId: string): void {
    const transaction = this.transactions.get(transactionalId);
    if (!this.isActive || transaction === undefined || !isEnding(transaction)) return;
    if (this.endings.has(transactionalId)) return;
    this.endings.set(transactionalId, 'writing');
    const { producerId, producerEpoch, partitions, protocol, state } = transaction;
    const committed = state === 'PrepareCommit';
    const statePartition = this.partition;
    const producer = { transactionalId, producerId, producerEpoch };
    this.options.onEnded({ statePartition, committed, protocol, partitions, ...producer });
  }

  /** Called when all partitions have the transaction's marker. */
  markersWritten({ transactionalId, producerId, producerEpoch }: TransactionRequest): TransactionResult {
    const transaction = this.transactions.get(transactionalId);
    if (transaction?.producerId !== producerId || transaction.producerEpoch !== producerEpoch)
      return undefined;
    if (!isEnding(transaction)) return undefined;
    this.endings.set(transactionalId, 'written');
    return this.complete(transactionalId);
  }

  private complete(transactionalId: string): TransactionResult {
    const transaction = this.transactions.get(transactionalId);
    // A retry can outlive its transaction, and must not complete the next one before that has its markers.
    if (transaction === undefined || this.endings.get(transactionalId) !== 'written') return undefined;
    if (this.changing.has(transactionalId)) {
      this.completeLater(transactionalId);
      return undefined;
    }
    return this.write(transactionalId, ended(transaction, this.options.clock.nowMs()), (error) => {
      if (error !== ErrorCode.NONE && this.isActive) this.completeLater(transactionalId);
    });
  }

  private completeLater(transactionalId: string): void {
    const deadlineMs = this.options.clock.monotonicMs() + RETRY_MS;
    this.timers.set(`complete/${transactionalId}`, deadlineMs, { type: 'complete', transactionalId });
  }

  // --- timeouts and expiry

  timer(event: TransactionTimer): TransactionResult {
    if (event.type === 'expire') return this.expire();
    if (event.type === 'complete') return this.complete(event.transactionalId);
    if (event.type === 'resume') return this.resume(event.transactionalId);
    return this.timeOut(event.transactionalId);
  }

  private watchTimeout(transactionalId: string, transaction: Transaction | null): void {
    const key = `timeout/${transactionalId}`;
    if (transaction?.state !== 'Ongoing') {
      this.timers.cancel(key);
      return;
    }
    const { clock } = this.options;
    // The start is in the future if the clock has jumped back, or is behind the previous coordinator's.
    const elapsedMs = Math.max(0, clock.nowMs() - transaction.startedMs);
    const leftMs = Math.max(0, transaction.timeoutMs - elapsedMs);
    this.timers.set(key, clock.monotonicMs() + leftMs, { type: 'timeout', transactionalId });
  }

  private timeOut(transactionalId: string): TransactionResult {
    const transaction = this.find(transactionalId);
    if (transaction?.state !== 'Ongoing') return undefined;
    const again = (): void => {
      const deadlineMs = this.options.clock.monotonicMs() + RETRY_MS;
      this.timers.set(`timeout/${transactionalId}`, deadlineMs, { type: 'timeout', transactionalId });
    };
    if (this.changing.has(transactionalId)) {
      again();
      return undefined;
    }
    const { log } = this.options;
    return this.fence({ transactionalId, why: 'given up' }, transaction, (error) => {
      if (error === ErrorCode.NONE) log.info('aborted a transaction that timed out', { transactionalId });
      else if (this.isActive) again();
    });
  }

  private setExpiry(inMs = this.options.expiryIntervalMs): void {
    this.timers.set(EXPIRY_TIMER, this.options.clock.monotonicMs() + inMs, { type: 'expire' });
  }

  /** Deletes transactional ids that have expired. */
  private expire(): TransactionResult {
    const latestMs = this.options.clock.nowMs() - this.options.expirationMs;
    const expired: string[] = [];
    for (const [transactionalId, transaction] of this.transactions) {
      if (transaction.state === 'Ongoing' || isEnding(transaction) || transaction.updatedMs > latestMs)
        continue;
      if (!this.changing.has(transactionalId)) expired.push(transactionalId);
      if (expired.length === MAX_EXPIRED_PER_WRITE) break;
    }
    this.setExpiry(expired.length === MAX_EXPIRED_PER_WRITE ? RETRY_MS : undefined);
    if (expired.length === 0) return undefined;
    for (const transactionalId of expired) this.changing.add(transactionalId);
    return {
      records: expired.map((transactionalId) => ({ transactionalId, value: null })),
      splittable: true,
      settled: () => {
        for (const transactionalId of expired) this.changing.delete(transactionalId);
      },
    };
  }
}
