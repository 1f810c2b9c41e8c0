import { ByteReader } from '../../../base/byte-reader.ts';
import type { ByteWriter } from '../../../base/byte-writer.ts';
import { MalformedError } from '../../../base/malformed-error.ts';
import { NO_PRODUCER_EPOCH } from '../../../wire/kafka/records/batch.ts';
import { TransactionLogKey, TransactionLogValue } from '../../../wire/kafka/stored/transactions.ts';
import { TRANSACTION_STATES } from '../../../wire/kafka/transaction-states.ts';
import type { CoordinatorCodec } from '../shard.ts';
import { valueReader, writePrefixed } from '../stored-record.ts';
import {
  NO_PARTITIONS,
  type PartitionsByTopic,
  type Transaction,
  type TransactionRecord,
} from './transaction.ts';

const KEY_VERSION = 0;
/** The version that Apache 3.9 writes. */
const VALUE_VERSION = 0;
/** Has tagged fields for protocol 2, which Apache's brokers since 3.5 can skip. */
const TAGGED_VERSION = 1;

function writeValue(writer: ByteWriter, value: Transaction): void {
  const { partitions, state } = value;
  const transactionPartitions = Array.from(partitions, ([topic, indexes]) => ({
    topic,
    partitionIds: [...indexes],
  }));
  const fields = {
    producerId: value.producerId,
    producerEpoch: value.producerEpoch,
    transactionTimeoutMs: value.timeoutMs,
    transactionStatus: TRANSACTION_STATES.indexOf(state),
    transactionPartitions: state === 'Empty' ? null : transactionPartitions,
    transactionLastUpdateTimestampMs: value.updatedMs,
    transactionStartTimestampMs: value.startedMs,
  };
  if (value.protocol === 1) {
    writePrefixed(writer, VALUE_VERSION, TransactionLogValue.at(VALUE_VERSION), fields);
    return;
  }
  writePrefixed(writer, TAGGED_VERSION, TransactionLogValue.at(TAGGED_VERSION), {
    previousProducerId: value.lastProducerId,
    nextProducerId: value.nextProducerId,
    clientTransactionVersion: value.protocol,
    ...fields,
  });
}

function decodeValue(buffer: Buffer): Transaction {
  const { reader, version } = valueReader(buffer, TransactionLogValue);
  const value = TransactionLogValue.at(version).read(reader);
  const state = TRANSACTION_STATES[value.transactionStatus];
  if (state === undefined) throw new MalformedError(`unknown transaction state ${value.transactionStatus}`);
  return {
    producerId: value.producerId,
    producerEpoch: value.producerEpoch,
    lastProducerId: value.previousProducerId,
    lastProducerEpoch: NO_PRODUCER_EPOCH,
    nextProducerId: value.nextProducerId,
    protocol: value.clientTransactionVersion >= 2 ? 2 : 1,
    timeoutMs: value.transactionTimeoutMs,
    state,
    partitions: byTopic(value.transactionPartitions),
    startedMs: value.transactionStartTimestampMs,
    updatedMs: value.transactionLastUpdateTimestampMs,
  };
}

function byTopic(
  topics: readonly { topic: string; partitionIds: readonly number[] }[] | null,
): PartitionsByTopic {
  if (topics === null || topics.length === 0) return NO_PARTITIONS;
  return new Map(topics.map(({ topic, partitionIds }) => [topic, new Set(partitionIds)]));
}

/** Records of `__transaction_state` as Apache 3.9 writes them, and as 4.x does for producers of protocol 2. */
export const transactionCodec: CoordinatorCodec<TransactionRecord> = {
  write({ transactionalId, value }, keyWriter, valueWriter) {
    writePrefixed(keyWriter, KEY_VERSION, TransactionLogKey.at(KEY_VERSION), { transactionalId });
    if (value !== null) writeValue(valueWriter, value);
  },

  decode(key, value) {
    const reader = new ByteReader(key);
    if (reader.int16() !== KEY_VERSION) return undefined;
    const { transactionalId } = TransactionLogKey.at(KEY_VERSION).read(reader);
    return { transactionalId, value: value === null ? null : decodeValue(value) };
  },
};
