/** The native clients and the kafkajs facade of the checkout in the argument. traffic.ts describes the input and output. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';
import type * as Native from '../../../../src/clients/kafka/index.ts';
import type * as Facade from '../../../../src/clients/kafkajs/index.ts';
import { PARTITIONS } from './traffic.ts';

type Send = (value: string) => void;

const load = createRequire(`${process.argv[2]}/package.json`);
const { createConsumer, createProducer }: typeof Native = load('streamkeeper/clients');
const { Kafka }: typeof Facade = load('streamkeeper/kafkajs');

const { BROKERS = '', CA_FILE, KEY_FILE, SASL_USER, SASL_PASSWORD = '', TIMEOUT_MS } = process.env;
const pem = KEY_FILE && readFileSync(KEY_FILE, 'utf8');
const security = {
  ...(CA_FILE && { ssl: { ca: readFileSync(CA_FILE, 'utf8'), ...(pem && { cert: pem, key: pem }) } }),
  ...(SASL_USER && {
    sasl: { mechanism: 'scram-sha-512' as const, username: SASL_USER, password: SASL_PASSWORD },
  }),
};
const options = {
  bootstrapServers: BROKERS,
  ...security,
  ...(TIMEOUT_MS && { requestTimeoutMs: Number(TIMEOUT_MS) }),
};

// The facade logs to the console, and standard output is for the reports.
globalThis.console = new console.Console(process.stderr);

function report(...words: unknown[]): void {
  process.stdout.write(`${words.join(' ')}\n`);
}

function reportError(name: string, error: unknown): void {
  console.error(new Date(), name, error);
  report(name, 'failed', (error as { code?: string }).code ?? (error as Error).name);
}

function sendToEach(name: string, send: (partition: number, value: string) => Promise<unknown>): Send {
  return (value) => {
    for (const partition of PARTITIONS) {
      send(partition, value).then(
        () => report(name, 'acknowledged', partition, value),
        (error) => reportError(name, error),
      );
    }
  };
}

function consume(name: string, isolationLevel: 'read_committed' | 'read_uncommitted'): void {
  const consumer = createConsumer({ ...options, groupId: name, autoOffsetReset: 'earliest', isolationLevel });
  consumer.subscribe(name);
  consumer
    .run(({ partition, value }) => report(name, 'read', partition, value))
    .catch((error) => reportError(name, error));
}

function startNative(topic: string): Send {
  consume(topic, 'read_uncommitted');
  const producer = createProducer(options);
  return sendToEach(topic, (partition, value) => producer.send({ topic, partition, value }));
}

/** Skips the values that arrive during a transaction, and replaces the producer after an error. */
function startTransactional(topic: string): Send {
  consume(topic, 'read_committed');
  let producer: Native.Producer | undefined;
  let isBusy = false;
  return async (value) => {
    if (isBusy) return;
    isBusy = true;
    const current = producer ?? createProducer({ ...options, transactionalId: topic });
    try {
      if (current !== producer) await current.initTransactions();
      producer = current;
      await current.transaction(() =>
        current.sendMany(PARTITIONS.map((partition) => ({ topic, partition, value }))),
      );
      for (const partition of PARTITIONS) report(topic, 'acknowledged', partition, value);
    } catch (error) {
      reportError(topic, error);
      producer = undefined;
      current.close().catch((cause) => reportError(topic, cause));
    }
    isBusy = false;
  };
}

async function startFacade(topic: string): Promise<Send> {
  const kafka = new Kafka({
    brokers: BROKERS.split(','),
    ...security,
    ...(TIMEOUT_MS && { requestTimeout: Number(TIMEOUT_MS) }),
  });
  const [producer, consumer] = [kafka.producer(), kafka.consumer({ groupId: topic })];
  await Promise.all([producer.connect(), consumer.connect()]);
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ partition, message }) => report(topic, 'read', partition, message.value),
  });
  return sendToEach(topic, (partition, value) => producer.send({ topic, messages: [{ partition, value }] }));
}

const senders = [startNative('native'), startTransactional('transactional'), await startFacade('facade')];
for await (const value of createInterface(process.stdin)) for (const send of senders) send(value);
