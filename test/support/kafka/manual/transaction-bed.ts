import assert from 'node:assert/strict';
import type { ProducerOptions } from '../../../../src/clients/kafka/producer/producer-options.ts';
import { AddPartitionsToTxn, InitProducerId, TxnOffsetCommit } from '../pairs.ts';
import { ProducerBed } from './producer-bed.ts';

const OFFSETS = [
  { topic: 't', partition: 0, offset: 5 },
  { topic: 't', partition: 1, offset: 6 },
];
export const TRANSACTION_GROUP = { groupId: 'g', memberId: 'm', generationId: 4 };

/** A transactional producer whose transactions time out after 4 s, and its calls after 2 s. */
export class TransactionBed extends ProducerBed {
  constructor(options: Partial<ProducerOptions> = {}) {
    super({ transactionalId: 'id', transactionTimeoutMs: 4000, maxBlockMs: 2000, ...options });
  }

  get state() {
    return this.producer['transactions']?.state ?? assert.fail();
  }

  async init({ transactionVersion = 0, initVersion = 5 } = {}) {
    this.transactionVersion = transactionVersion;
    this.maxVersions.set(InitProducerId.request, initVersion);
    await this.call((producer) => producer.initTransactions());
    await this.grantEpoch();
    return this;
  }

  /** Responds to AddPartitionsToTxn with an error code for each partition. */
  add(...codes: number[]) {
    const resultsByPartition = codes.map((partitionErrorCode, partitionIndex) => ({
      partitionIndex,
      partitionErrorCode,
    }));
    return this.next(AddPartitionsToTxn).respond({
      resultsByTopicV3AndBelow: [{ name: 't', resultsByPartition }],
    });
  }

  /** Responds to TxnOffsetCommit with an error code for each partition. */
  storeOffsets(...codes: number[]) {
    const partitions = codes.map((errorCode, partitionIndex) => ({ partitionIndex, errorCode }));
    return this.next(TxnOffsetCommit).respond({ topics: [{ name: 't', partitions }] });
  }

  async write() {
    await this.send('a');
    if (this.transactionVersion < 2) await this.add(0);
    await this.answer();
  }

  commit() {
    return this.call((producer) => producer.commitTransaction());
  }

  abort() {
    return this.call((producer) => producer.abortTransaction());
  }

  sendOffsets(group = TRANSACTION_GROUP) {
    return this.call((producer) => producer.sendOffsetsToTransaction(OFFSETS, group));
  }
}

/** A producer with epoch 0 and an open transaction. */
export async function begun(
  brokers?: Parameters<TransactionBed['init']>[0],
  options?: Partial<ProducerOptions>,
) {
  const bed = await new TransactionBed(options).init(brokers);
  bed.producer.beginTransaction();
  return bed;
}
