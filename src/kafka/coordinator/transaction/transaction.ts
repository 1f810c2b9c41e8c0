import { NO_PRODUCER_EPOCH, NO_PRODUCER_ID } from '../../../wire/kafka/records/batch.ts';
import type { TRANSACTION_STATES } from '../../../wire/kafka/transaction-states.ts';

export type TransactionState = (typeof TRANSACTION_STATES)[number];

/** Partitions by topic. */
export type PartitionsByTopic = ReadonlyMap<string, ReadonlySet<number>>;

export const NO_PARTITIONS: PartitionsByTopic = new Map();
export const NO_TIMESTAMP = -1;

/** The last epoch given to a producer. The next one is reserved for fencing it. */
export const LAST_EPOCH = 0x7fff - 1;

/**
 * The transaction protocol version (KIP-890). In protocol 1 the producer adds partitions itself and keeps its
 * epoch. In protocol 2 leaders add the partitions, and every commit or abort bumps the epoch, so late records
 * cannot join the next transaction.
 */
export type TransactionProtocol = 1 | 2;

/**
 * The stored state of a transactional id: its producer, and its current or last transaction.
 *
 *   Empty -> Ongoing -> PrepareCommit -> CompleteCommit -> Ongoing ...
 *                    -> PrepareAbort  -> CompleteAbort  -> Ongoing ...
 *
 * Protocol 2 can also abort when no transaction has started, because its producer cannot know whether a
 * leader has added a partition.
 */
export interface Transaction {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  /**
   * The producer's previous id and epoch, for recognizing retries. The log stores the id in protocol 2, and
   * never the epoch.
   */
  readonly lastProducerId: bigint;
  readonly lastProducerEpoch: number;
  /** If ending the transaction exhausts the epochs: the producer id to use once it completes. */
  readonly nextProducerId: bigint;
  /** The protocol of the last request that added a partition or ended the transaction. */
  readonly protocol: TransactionProtocol;
  readonly timeoutMs: number;
  readonly state: TransactionState;
  /** The partitions that the transaction has written to, or is about to. */
  readonly partitions: PartitionsByTopic;
  /** When the first partition was added. -1 without a transaction. */
  readonly startedMs: number;
  readonly updatedMs: number;
}

export interface TransactionRecord {
  readonly transactionalId: string;
  /** Null deletes the transactional id. */
  readonly value: Transaction | null;
}

export interface ProducerIdentity {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

/** The state of an unused producer id. Its first epoch will be 0. */
export function newTransaction(producerId: bigint, timeoutMs: number, nowMs: number): Transaction {
  return {
    producerId,
    producerEpoch: NO_PRODUCER_EPOCH,
    lastProducerId: NO_PRODUCER_ID,
    lastProducerEpoch: NO_PRODUCER_EPOCH,
    nextProducerId: NO_PRODUCER_ID,
    protocol: 1,
    timeoutMs,
    state: 'Empty',
    partitions: NO_PARTITIONS,
    startedMs: NO_TIMESTAMP,
    updatedMs: nowMs,
  };
}

export function isExhausted(producerEpoch: number): boolean {
  return producerEpoch >= LAST_EPOCH;
}

/** Whether the outcome is decided but the markers are not all written. */
export function isEnding({ state }: Transaction): boolean {
  return state === 'PrepareCommit' || state === 'PrepareAbort';
}

/**
 * Whether a producer may continue under this transactional id: it has the current producer id, or it
 * exhausted the previous id's epochs and missed the response with the new one.
 */
export function isSuccessor(transaction: Transaction, expected: ProducerIdentity): boolean {
  const { producerId, producerEpoch, lastProducerId } = transaction;
  if (producerEpoch === NO_PRODUCER_EPOCH || expected.producerId === producerId) return true;
  return expected.producerId === lastProducerId && isExhausted(expected.producerEpoch);
}

/** Whether the next epoch needs a new producer id. */
export function mustRotate({ producerEpoch }: Transaction, expected: ProducerIdentity | undefined): boolean {
  return isExhausted(producerEpoch) && (expected === undefined || expected.producerEpoch === producerEpoch);
}

interface Renewal {
  readonly timeoutMs: number;
  readonly expected: ProducerIdentity | undefined;
  readonly nowMs: number;
}

/** Reinitializes the producer under a new producer id. */
export function rotated(
  transaction: Transaction,
  producerId: bigint,
  { timeoutMs, expected, nowMs }: Renewal,
): Transaction {
  return {
    ...newTransaction(producerId, timeoutMs, nowMs),
    producerEpoch: 0,
    lastProducerId: transaction.producerId,
    lastProducerEpoch: expected === undefined ? NO_PRODUCER_EPOCH : transaction.producerEpoch,
  };
}

/** Reinitializes the producer in its next epoch. Returns undefined if the producer has been fenced. */
export function renewed(transaction: Transaction, renewal: Renewal): Transaction | undefined {
  const { producerId, producerEpoch, lastProducerEpoch } = transaction;
  const { timeoutMs, expected, nowMs } = renewal;
  const empty = { ...newTransaction(producerId, timeoutMs, nowMs), lastProducerId: producerId };
  if (expected === undefined) return { ...empty, producerEpoch: producerEpoch + 1 };
  if (producerEpoch === NO_PRODUCER_EPOCH || expected.producerEpoch === producerEpoch) {
    return { ...empty, producerEpoch: producerEpoch + 1, lastProducerEpoch: producerEpoch };
  }
  // A retry after a lost response.
  if (expected.producerEpoch === lastProducerEpoch) return { ...empty, producerEpoch, lastProducerEpoch };
  return undefined;
}

export function hasAll({ partitions }: Transaction, wanted: PartitionsByTopic): boolean {
  return [...wanted].every(([topic, indexes]) => {
    const known = partitions.get(topic);
    return known !== undefined && [...indexes].every((index) => known.has(index));
  });
}

interface Step {
  readonly protocol: TransactionProtocol;
  readonly nowMs: number;
}

/** Adds partitions. The first one starts the transaction. */
export function extended(
  transaction: Transaction,
  added: PartitionsByTopic,
  { protocol, nowMs }: Step,
): Transaction {
  const isOngoing = transaction.state === 'Ongoing';
  const partitions = new Map(isOngoing ? transaction.partitions : []);
  for (const [topic, indexes] of added) {
    const known = partitions.get(topic);
    partitions.set(topic, known === undefined ? indexes : new Set([...known, ...indexes]));
  }
  const startedMs = isOngoing ? transaction.startedMs : nowMs;
  // A producer that writes knows its current id, so the previous id must no longer be accepted.
  const lastProducerId = transaction.producerId;
  return {
    ...transaction,
    state: 'Ongoing',
    partitions,
    protocol,
    lastProducerId,
    startedMs,
    updatedMs: nowMs,
  };
}

/**
 * Moves to PrepareCommit or PrepareAbort. `nextProducerId` is for protocol 2 when the epochs are exhausted.
 */
export function ending(
  transaction: Transaction,
  isCommit: boolean,
  {
    protocol,
    nowMs,
    nextProducerId = NO_PRODUCER_ID,
  }: Step & { readonly nextProducerId?: bigint | undefined },
): Transaction {
  const state = isCommit ? 'PrepareCommit' : 'PrepareAbort';
  if (protocol === 1) return { ...transaction, state, protocol, updatedMs: nowMs };
  const { producerId, producerEpoch } = transaction;
  return {
    ...transaction,
    state,
    protocol,
    producerEpoch: producerEpoch + 1,
    lastProducerId: producerId,
    lastProducerEpoch: producerEpoch,
    nextProducerId,
    startedMs: transaction.state === 'Ongoing' ? transaction.startedMs : nowMs,
    updatedMs: nowMs,
  };
}

/** Aborts the transaction in an epoch that its producer never learns. */
export function fenced(transaction: Transaction, producerEpoch: number, nowMs: number): Transaction {
  return {
    ...ending(transaction, false, { protocol: 1, nowMs }),
    producerEpoch: Math.min(producerEpoch, LAST_EPOCH + 1),
    lastProducerEpoch: NO_PRODUCER_EPOCH,
  };
}

/** The producer id and epoch for the next transaction. */
export function producerAfter({ producerId, producerEpoch, nextProducerId }: Transaction): ProducerIdentity {
  if (nextProducerId === NO_PRODUCER_ID) return { producerId, producerEpoch };
  return { producerId: nextProducerId, producerEpoch: 0 };
}

export function ended(transaction: Transaction, nowMs: number): Transaction {
  return {
    ...transaction,
    ...producerAfter(transaction),
    state: transaction.state === 'PrepareCommit' ? 'CompleteCommit' : 'CompleteAbort',
    nextProducerId: NO_PRODUCER_ID,
    partitions: NO_PARTITIONS,
    updatedMs: nowMs,
  };
}
