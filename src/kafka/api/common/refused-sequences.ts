import { readInt8, readInt16, readInt32 } from '../../../base/big-endian.ts';
import { readBigInt64 } from '../../../base/int64.ts';
import { BATCH_OVERHEAD, BatchField } from '../../../wire/kafka/records/batch.ts';
import { maxTopicNameLength } from '../../../wire/kafka/topic-name.ts';
import { isRefused } from '../../replica/partition/partition.ts';
import type { ReplicaManager } from '../../replica/replica-manager.ts';
import type { RequestContext } from './handler.ts';

/** After this time without a retry, the producer is assumed to have given up the batch. */
const RETRY_WAIT_MS = 5000;
const MAX_REFUSALS = 10_000;

interface SentBatch {
  /** Empty if the topic id is unknown. */
  readonly topic: string;
  /** The topic's name or id, whichever the request has. */
  readonly topicKey: string;
  readonly partition: number;
  readonly records: Buffer;
  readonly acks: number;
  /** Whether the partition is in this broker's metadata. */
  readonly isKnown: boolean;
}

interface Refusal {
  readonly sequence: number;
  readonly untilMs: number;
  /** For a batch that only a full disk can refuse, which is decided at its append: the disk's refusals before it. */
  readonly diskRefusals: number | undefined;
}

/**
 * Keeps an idempotent producer's batches in order while a partition becomes writable, as after auto-creation. A log
 * accepts any sequence from a producer that it does not know. If it accepted the second batch after the first was
 * refused, every retry of the first would be out of order.
 */
export class RefusedSequences {
  private readonly replicas: Pick<ReplicaManager, 'lookup'>;
  /** The lowest refused sequence by connection, producer and partition, with the oldest refusal first. */
  private readonly refusals = new Map<string, Refusal>();
  private lastUntilMs = 0;

  constructor(replicas: Pick<ReplicaManager, 'lookup'>) {
    this.replicas = replicas;
  }

  /**
   * Returns whether a batch would overtake a refused one, and remembers it if its partition is not writable. Call it
   * in the order of arrival. The result of an append could come too late, because requests are pipelined.
   */
  overtakes(batch: SentBatch, { connection, receivedMs }: RequestContext): boolean {
    const { refusals } = this;
    const { records, topicKey } = batch;
    const sequence = sequenceOf(records);
    if (sequence < 0 || topicKey.length > maxTopicNameLength) return false;
    if (refusals.size > 0 && receivedMs >= this.lastUntilMs) refusals.clear();
    const found = this.replicas.lookup(batch);
    const partition = isRefused(found) ? undefined : found;
    const leader = batch.isKnown ? partition?.leadership : undefined;
    const isWritable = leader !== undefined && !(batch.acks === -1 && leader.isUnderMinIsr);
    const space = partition?.localLog?.space;
    const mayBeRefused = !isWritable || space?.isLow === true;
    if (!mayBeRefused && refusals.size === 0) return false;

    const producerId = readBigInt64(records, BatchField.producerId);
    // The log checks the sequences of a producer that it knows.
    if (partition?.localLog?.hasProducer(producerId) === true) return false;
    const epoch = readInt16(records, BatchField.producerEpoch);
    const key = `${connection.id} ${producerId} ${epoch} ${batch.partition} ${topicKey}`;
    const refused = refusals.get(key);
    if (refused !== undefined && receivedMs < refused.untilMs && sequence > refused.sequence) {
      // On a full disk, the earlier batch may still be queued, and space may return between the two appends.
      const isEarlierRefused =
        refused.diskRefusals === undefined ||
        space?.isFull === true ||
        refused.diskRefusals !== space?.refusals;
      return isWritable && isEarlierRefused;
    }
    refusals.delete(key);
    const diskRefusals = isWritable ? space?.refusals : undefined;
    if (mayBeRefused) this.remember(key, { sequence, untilMs: receivedMs + RETRY_WAIT_MS, diskRefusals });
    return false;
  }

  private remember(key: string, refusal: Refusal): void {
    this.refusals.set(key, refusal);
    this.lastUntilMs = Math.max(this.lastUntilMs, refusal.untilMs);
    if (this.refusals.size <= MAX_REFUSALS) return;
    const [oldest] = this.refusals.keys();
    if (oldest !== undefined) this.refusals.delete(oldest);
  }
}

/** Negative unless the producer is idempotent. Some other producers write sequence 0 without a producer id. */
function sequenceOf(records: Buffer): number {
  if (records.length < BATCH_OVERHEAD || readInt8(records, BatchField.magic) !== 2) return -1;
  return readInt8(records, BatchField.producerId) < 0 ? -1 : readInt32(records, BatchField.baseSequence);
}
