import type { ClientProgram } from '../program.ts';
import { runProgram } from './consumer/handling.ts';
import { consumerProgram } from './consumer/polling.ts';
import { kafkajsConsumerProgram } from './kafkajs-consumer/program.ts';
import { kafkajsProducerProgram } from './kafkajs-producer.ts';
import { producerProgram } from './producer.ts';
import { shareProgram } from './share/program.ts';
import { transactionsProgram } from './transactions.ts';
import { transformProgram } from './transform.ts';

export const clientPrograms: readonly ClientProgram[] = [
  // One system each, named `clients-NAME`.
  consumerProgram,
  kafkajsConsumerProgram,
  runProgram,
  shareProgram,
  producerProgram,
  transactionsProgram,
  transformProgram,
  kafkajsProducerProgram,
];
