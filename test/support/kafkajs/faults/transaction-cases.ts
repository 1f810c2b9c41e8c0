import type * as kafkajs from 'kafkajs';
import type { ApiName } from '../../../../src/wire/kafka/apis.ts';
import type { Difference, FaultCase } from './comparison.ts';
import { type FaultStage, SHORT_RETRY, TOPIC } from './fault-stage.ts';
import { brokerDown, connected, type Effect, LONG_RETRY, OUTAGE_ERROR, send } from './producer-cases.ts';

const OFFSETS = {
  consumerGroupId: 'billing',
  topics: [{ topic: TOPIC, partitions: [{ partition: 0, offset: '1' }] }],
};

const RETRIES = 'Transaction calls retry for up to 1 minute';
const NOT_COORDINATOR = 'KafkaJSProtocolError NOT_COORDINATOR_FOR_GROUP';
const unreachable = (label: string): Difference => ({
  entry: RETRIES,
  facade: { [label]: 'KafkaJSConnectionError' },
  kafkajs: {},
});
const notCommitted = (entry: string): Difference => ({
  entry,
  facade: { commit: 'KafkaJSNonRetriableError', written: [] },
  kafkajs: { commit: 'resolved' },
});
const moved: Effect = (on) => on.error('NOT_COORDINATOR');
const lost: Effect = (on) => on.disconnect({ when: 'after' });

const transactional = (stage: FaultStage, retry = LONG_RETRY): Promise<kafkajs.Producer> =>
  connected(stage, { transactionalId: 'checkout', retry });

async function write(producer: kafkajs.Producer, value: string): Promise<void> {
  const transaction = await producer.transaction();
  await send(transaction, value);
  await transaction.sendOffsets(OFFSETS);
  await transaction.commit();
}

/** Runs a whole transaction while one of its requests fails once. With `kafkajsError`, only the facade retries it. */
function requestFault(api: ApiName, what: string, effect: Effect, kafkajsError?: string): FaultCase {
  const facade = { transaction: 'resolved', written: ['a'] };
  return {
    differences:
      kafkajsError === undefined ? [] : [{ entry: RETRIES, facade, kafkajs: { transaction: kafkajsError } }],
    name: `a transaction whose ${api} request ${what}`,
    async play(stage) {
      const producer = await transactional(stage);
      const fault = effect(stage.on(api)).once();
      await stage.step('transaction', () => write(producer, 'a'));
      stage.note('faults', fault.hits);
      await stage.noteWritten();
    },
  };
}

function outage(name: string, call: (transaction: kafkajs.Transaction) => Promise<unknown>): FaultCase {
  return {
    name: `${name} of a transaction fails while the broker is down, and disconnect returns`,
    differences: [name === 'send' ? OUTAGE_ERROR : unreachable(name)],
    async play(stage) {
      const producer = await transactional(stage, SHORT_RETRY);
      const transaction = await producer.transaction();
      await send(transaction, 'a');
      await brokerDown(stage);
      await stage.step(name, () => call(transaction));
      await stage.step('disconnect', () => producer.disconnect());
      await stage.noteWritten();
    },
  };
}

const APIS = [
  'InitProducerId',
  'AddPartitionsToTxn',
  'AddOffsetsToTxn',
  'TxnOffsetCommit',
  'EndTxn',
] as const;

export const TRANSACTION_CASES: readonly FaultCase[] = [
  ...APIS.slice(0, 2).map((api) => requestFault(api, 'reaches a former coordinator', moved)),
  ...APIS.slice(2).map((api) => requestFault(api, 'reaches a former coordinator', moved, NOT_COORDINATOR)),
  ...APIS.map((api) =>
    requestFault(api, 'is denied', (on) => on.error('TRANSACTIONAL_ID_AUTHORIZATION_FAILED')),
  ),
  requestFault('AddPartitionsToTxn', 'loses its response', lost),
  requestFault('Produce', 'loses its response', lost),
  requestFault('EndTxn', 'loses its response', lost, 'KafkaJSConnectionError'),
  requestFault('EndTxn', 'is slow', (on) => on.delay(200)),
  outage('send', (transaction) => send(transaction, 'b')),
  outage('sendOffsets', (transaction) => transaction.sendOffsets(OFFSETS)),
  outage('abort', (transaction) => transaction.abort()),
  {
    name: 'the first transaction cannot begin while the broker is down',
    differences: [unreachable('call')],
    async play(stage) {
      const producer = await transactional(stage, SHORT_RETRY);
      await brokerDown(stage);
      await stage.step('call', () => write(producer, 'a'));
      await stage.step('disconnect', () => producer.disconnect());
    },
  },
  {
    name: 'a commit waits for a broker that is down',
    differences: [
      {
        entry: RETRIES,
        facade: { 'during the outage': 'pending', 'after the outage': 'resolved', written: ['a'] },
        kafkajs: {},
      },
    ],
    async play(stage) {
      const transaction = await (await transactional(stage, SHORT_RETRY)).transaction();
      await send(transaction, 'a');
      await brokerDown(stage);
      const commit = transaction.commit();
      await stage.step('during the outage', () => commit, 1000);
      await stage.recover();
      await stage.step('after the outage', () => commit);
      await stage.noteWritten();
    },
  },
  {
    name: 'a transactional producer continues after disconnect and connect',
    async play(stage) {
      const producer = await transactional(stage);
      await write(producer, 'a');
      await producer.disconnect();
      await producer.connect();
      await stage.step('transaction', () => write(producer, 'b'));
      await stage.noteWritten();
    },
  },
  {
    name: 'a commit fails after disconnect and connect',
    differences: [notCommitted('and aborts an open transaction')],
    async play(stage) {
      const producer = await transactional(stage);
      const transaction = await producer.transaction();
      await send(transaction, 'a');
      await producer.disconnect();
      await producer.connect();
      await stage.step('commit', () => transaction.commit());
      await stage.noteWritten();
    },
  },
  {
    name: 'a commit fails after a send that the broker refused',
    differences: [notCommitted('its transaction can only be aborted')],
    async play(stage) {
      const transaction = await (await transactional(stage)).transaction();
      await send(transaction, 'a');
      stage.on('Produce').error('TOPIC_AUTHORIZATION_FAILED');
      await stage.step('send', () => send(transaction, 'b'));
      await stage.step('commit', () => transaction.commit());
      await stage.noteWritten();
    },
  },
  {
    name: 'a fenced producer cannot commit',
    async play(stage) {
      const transaction = await (await transactional(stage)).transaction();
      await send(transaction, 'a');
      await write(await transactional(stage), 'b');
      await stage.step('commit', () => transaction.commit());
      await stage.noteWritten();
    },
  },
];
