import { NO_PRODUCER_EPOCH, NO_PRODUCER_ID } from '../../../wire/kafka/records/batch.ts';
import type { TRANSACTION_STATES } from '../../../wire/kafka/transaction-states.ts';

export type TransactionState = (typeof TRANSACTION_STATES)[number];

/** Partitions by topic. */
export type PartitionsByTopic = ReadonlyMap<string, ReadonlySet<number>>;

export const NO_PARTITIONS: PartitionsByTopic = new Map();
export const NO_TIMESTAMP = -1;

/** The last epoch that a producer gets. The one behind it is left for fencing that producer. */
export const LAST_EPOCH = 0x7fff - 1;

/**
 * How a producer has its transactions (KIP-890). In protocol 1 it names their partitions itself and keeps its epoch. In
 * protocol 2 leaders add the partitions, and each end brings the next epoch: what comes late cannot get into the next transaction.
 */
export type TransactionProtocol = 1 | 2;

/**
 * What the log says of a transactional id: its producer, and its present or last transaction.
 *
 *   Empty -> Ongoing -> PrepareCommit -> CompleteCommit -> Ongoing ...
 *                    -> PrepareAbort  -> CompleteAbort  -> Ongoing ...
 *
 * Protocol 2 also aborts where nothing has begun: its producer cannot know whether a leader has added a partition.
 */
export interface Transaction {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  /** What the producer had before, for who repeats a request of then. The log has the id in protocol 2, and never the epoch. */
  readonly lastProducerId: bigint;
  readonly lastProducerEpoch: number;
  /** While an end uses up the last epoch: the id that the producer has when it is complete. */
  readonly nextProducerId: bigint;
  /** In which the last partition was added, or the transaction was ended. */
  readonly protocol: TransactionProtocol;
  readonly timeoutMs: number;
  readonly state: TransactionState;
  /** Those that the transaction has written to, or is about to. */
  readonly partitions: PartitionsByTopic;
  /** When the first of them was added; -1 without a transaction. */
  readonly startedMs: number;
  readonly updatedMs: number;
}

export interface TransactionRecord {
  readonly transactionalId: string;
  /** Null takes the id away. */
  readonly value: Transaction | null;
}

export interface ProducerIdentity {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

/** An id that nobody has used yet; its first epoch is the next one, 0. */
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

/** Its end is decided and has to reach all its partitions. */
export function isEnding({ state }: Transaction): boolean {
  return state === 'PrepareCommit' || state === 'PrepareAbort';
}

/**
 * Whether a producer that says who it was may go on under this id: it is the present one, or the one before, whose last
 * epoch has been used up and who did not hear of its new id.
 */
export function isSuccessor(transaction: Transaction, expected: ProducerIdentity): boolean {
  const { producerId, producerEpoch, lastProducerId } = transaction;
  if (producerEpoch === NO_PRODUCER_EPOCH || expected.producerId === producerId) return true;
  return expected.producerId === lastProducerId && isExhausted(expected.producerEpoch);
}

/** Needs another producer id for its next epoch. */
export function mustRotate({ producerEpoch }: Transaction, expected: ProducerIdentity | undefined): boolean {
  return isExhausted(producerEpoch) && (expected === undefined || expected.producerEpoch === producerEpoch);
}

interface Renewal {
  readonly timeoutMs: number;
  readonly expected: ProducerIdentity | undefined;
  readonly nowMs: number;
}

/** The producer begins anew under another id. */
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

/** The producer begins anew in its next epoch; undefined for one that another has taken the place of. */
export function renewed(transaction: Transaction, renewal: Renewal): Transaction | undefined {
  const { producerId, producerEpoch, lastProducerEpoch } = transaction;
  const { timeoutMs, expected, nowMs } = renewal;
  const empty = { ...newTransaction(producerId, timeoutMs, nowMs), lastProducerId: producerId };
  if (expected === undefined) return { ...empty, producerEpoch: producerEpoch + 1 };
  if (producerEpoch === NO_PRODUCER_EPOCH || expected.producerEpoch === producerEpoch) {
    return { ...empty, producerEpoch: producerEpoch + 1, lastProducerEpoch: producerEpoch };
  }
  // It asks again, having not heard the answer.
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

/** With more partitions; it begins with the first. */
export function extended(
  transaction: Transaction,
  added: PartitionsByTopic,
  { protocol, nowMs }: Step,
): Transaction {
  const isOngoing = transaction.state === 'Ongoing';
  const partitions = new Map(isOngoing ? transaction.partitions : []);
  for (const [topic, indexes] of added)
    partitions.set(topic, new Set([...(partitions.get(topic) ?? []), ...indexes]));
  const startedMs = isOngoing ? transaction.startedMs : nowMs;
  // Who writes has heard of its id: nobody is to be taken for it by the one before.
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

/** Its end is decided. `nextProducerId` is for protocol 2, where the epochs are used up. */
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

/** Aborted in an epoch that its producer is never told. */
export function fenced(transaction: Transaction, producerEpoch: number, nowMs: number): Transaction {
  return {
    ...ending(transaction, false, { protocol: 1, nowMs }),
    producerEpoch: Math.min(producerEpoch, LAST_EPOCH + 1),
    lastProducerEpoch: NO_PRODUCER_EPOCH,
  };
}

/** Who its producer is in the next transaction. */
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
