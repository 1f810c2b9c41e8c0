import { COMPRESSION_NAMES } from '../../../../src/wire/kafka/records/batch.ts';

export const VALUE_BYTES = 1000;

/** The records that are sent together. A large batch has several blocks in each codec that uses blocks. */
export const BATCH_RECORDS = { small: 3, large: 200 } as const;

export const conditions = {
  client: ['Java', 'librdkafka', 'franz-go', 'Sarama', 'aiokafka'],
  codec: COMPRESSION_NAMES,
  batches: ['small', 'large'],
  event: ['none', 'leader change', 'full disk'],
} as const;

export type ProducerCell = { readonly [Name in keyof typeof conditions]: (typeof conditions)[Name][number] };
