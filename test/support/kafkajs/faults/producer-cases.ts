import type * as kafkajs from 'kafkajs';
import type { Fault, KafkaEffects } from '../../../../src/testkit/index.ts';
import type { Difference, FaultCase } from './comparison.ts';
import { socketFactory } from './consumer-program.ts';
import { type FaultStage, SHORT_RETRY, TOPIC } from './fault-stage.ts';

export type Effect = (on: KafkaEffects) => Fault;

/** Outlasts a restart or an election on a loaded machine. */
export const LONG_RETRY = { ...SHORT_RETRY, retries: 200 };
const TOO_LARGE = 'KafkaJSProtocolError MESSAGE_TOO_LARGE';

const EXCEEDED = 'KafkaJSNumberOfRetriesExceeded caused by KafkaJSConnectionError';
export const OUTAGE_ERROR: Difference = {
  entry: 'A send that has used up its retries rejects with',
  facade: { send: EXCEEDED },
  kafkajs: { send: 'KafkaJSNonRetriableError caused by KafkaJSConnectionError' },
};

export const send = (sender: Pick<kafkajs.Producer, 'send'>, ...values: string[]): Promise<unknown> =>
  sendMessages(
    sender,
    values.map((value) => ({ key: 'k', value })),
  );

async function sendMessages(
  sender: Pick<kafkajs.Producer, 'send'>,
  messages: kafkajs.Message[],
  compression = 0,
): Promise<string> {
  const reports = await sender.send({ topic: TOPIC, messages, compression });
  return `offset ${reports.map(({ baseOffset }) => baseOffset).join()}`;
}

export async function connected(
  stage: FaultStage,
  config: kafkajs.ProducerConfig = {},
  common: Partial<kafkajs.KafkaConfig> = {},
): Promise<kafkajs.Producer> {
  const producer = stage.track(
    stage.kafka({ retry: config.retry ?? SHORT_RETRY, ...common }).producer(config),
  );
  await producer.connect();
  return producer;
}

/** Kills the only broker. The refused connection of another client gives all clients time to see their sockets close. */
export async function brokerDown(stage: FaultStage): Promise<void> {
  await stage.cluster.broker(1).kill();
  await stage.step('connect of another client', () => stage.kafka().producer().connect());
}

/** Sends before, during and after a fault of Produce requests. */
function produceFault(name: string, effect: Effect, config: kafkajs.ProducerConfig = {}): FaultCase {
  return {
    name,
    async play(stage) {
      const producer = await connected(stage, config);
      await send(producer, 'before');
      const fault = effect(stage.on('Produce'));
      await stage.step('send', () => send(producer, 'a', 'b'));
      stage.note('attempts', fault.hits);
      fault.lift();
      await stage.step('next send', () => send(producer, 'after'));
      await stage.noteWritten();
    },
  };
}

function outage(name: string, config: kafkajs.ProducerConfig, hasSent = true): FaultCase {
  return {
    name,
    differences: hasSent ? [OUTAGE_ERROR] : [],
    async play(stage) {
      const producer = await connected(stage, config);
      if (hasSent) await send(producer, 'before');
      await brokerDown(stage);
      await stage.step('send', () => send(producer, 'a'));
      await stage.recover();
      await stage.step('next send', () => send(producer, 'after'));
      await stage.noteWritten();
    },
  };
}

function sizes(name: string, limit: number, lengths: number[], compression = 0): FaultCase {
  return {
    name,
    cluster: { topics: { [TOPIC]: { config: { 'max.message.bytes': String(limit) } } } },
    async play(stage) {
      const producer = await connected(stage);
      const messages = lengths.map((length, index) => ({ value: String(index).padEnd(length) }));
      await stage.step('send', () => sendMessages(producer, messages, compression));
      await stage.noteWritten();
    },
  };
}

function invalidMessage(name: string, config: kafkajs.ProducerConfig): FaultCase {
  return {
    name,
    cluster: { topics: { [TOPIC]: { config: { 'cleanup.policy': 'compact' } } } },
    async play(stage) {
      const producer = await connected(stage, config);
      await send(producer, 'before');
      const invalid = [{ key: 'k', value: 'valid' }, { value: 'no key'.padEnd(300_000) }];
      const calls = [
        send(producer, 'a'.padEnd(300_000)),
        sendMessages(producer, invalid),
        send(producer, 'a'),
      ];
      stage.note(
        'sends',
        (await Promise.allSettled(calls)).map(({ status }) => status),
      );
      await stage.noteWritten();
    },
  };
}

/** Concurrent sends of one key to a compacted topic, of which the second is invalid. */
function orderAroundInvalid(name: string, lastValue: string, config: kafkajs.ProducerConfig = {}): FaultCase {
  return {
    name,
    cluster: { topics: { [TOPIC]: { config: { 'cleanup.policy': 'compact' } } } },
    async play(stage) {
      const producer = await connected(stage, config);
      await send(producer, 'before');
      const [first] = await Promise.allSettled([
        send(producer, 'a'),
        sendMessages(producer, [{ value: 'no key' }]),
        send(producer, lastValue),
      ]);
      stage.note('first send', first.status);
      await stage.noteWritten();
    },
  };
}

export const PRODUCER_CASES: readonly FaultCase[] = [
  produceFault('a send is retried after a retriable error', (on) => on.error('NOT_ENOUGH_REPLICAS').once()),
  ...(
    [
      'NOT_ENOUGH_REPLICAS',
      'NOT_LEADER_OR_FOLLOWER',
      'REQUEST_TIMED_OUT',
      'TOPIC_AUTHORIZATION_FAILED',
      'UNKNOWN_SERVER_ERROR',
    ] as const
  ).map((error) => produceFault(`a send fails while the broker returns ${error}`, (on) => on.error(error))),
  produceFault('a send without retries is attempted once', (on) => on.error('NOT_ENOUGH_REPLICAS'), {
    retry: { retries: 0 },
  }),
  produceFault(
    'an idempotent producer continues after a refused send',
    (on) => on.error('NOT_ENOUGH_REPLICAS'),
    { idempotent: true },
  ),
  produceFault('a send waits for a slow broker', (on) => on.delay(200)),
  {
    name: 'a send whose response arrives after its timeout is written once',
    async play(stage) {
      const producer = await connected(stage);
      const fault = stage.on('Produce').delay(300);
      const record = { topic: TOPIC, messages: [{ value: 'a' }], timeout: 100 };
      await stage.step('send', async () => (await producer.send(record)).length);
      stage.note('attempts', fault.hits);
      await stage.noteWritten();
    },
  },
  {
    name: 'connect and the first send share one connection',
    async play(stage) {
      let connections = 0;
      const counting: kafkajs.ISocketFactory = (options) => {
        connections++;
        return socketFactory(options);
      };
      await send(await connected(stage, {}, { socketFactory: counting }), 'a');
      stage.note('connections', connections);
    },
  },
  produceFault('a send is retried after its connection closes', (on) => on.disconnect().once()),
  produceFault('a send fails if every attempt closes the connection', (on) => on.disconnect()),
  produceFault(
    'without idempotence, a send whose response is lost is written twice',
    (on) => on.disconnect({ when: 'after' }).once(),
    { idempotent: false },
  ),
  {
    ...produceFault('a send whose response is lost', (on) => on.disconnect({ when: 'after' }).once()),
    differences: [
      {
        entry: 'A producer is idempotent for sends with `acks: -1`',
        facade: { send: 'offset 1', 'next send': 'offset 3', written: ['before', 'a', 'b', 'after'] },
        kafkajs: {
          send: 'offset 3',
          'next send': 'offset 5',
          written: ['before', 'a', 'b', 'a', 'b', 'after'],
        },
      },
    ],
  },
  produceFault(
    'an idempotent send whose response is lost is written once',
    (on) => on.disconnect({ when: 'after' }).once(),
    { idempotent: true },
  ),
  {
    ...produceFault('a send follows a leader that moves', (on) => on.moveLeader(), { retry: LONG_RETRY }),
    cluster: { brokers: 2 },
  },
  outage('a send fails after its retries while the broker is down', {}),
  outage('a send without retries fails while the broker is down', { retry: { retries: 0 } }),
  outage('an idempotent send fails while the broker is down', { idempotent: true }),
  outage('the first send fails while the broker is down', {}, false),
  sizes('a send with an oversized message writes nothing', 1_048_588, [1, 1_100_000, 1]),
  sizes('a send with a message above a low topic limit writes nothing', 2000, [1, 2000, 1]),
  sizes('a message that fits only when compressed is written', 2000, [1, 20_000, 1], 1),
  sizes('a large message is written to a topic with a raised limit', 2_000_000, [1, 1_100_000, 1]),
  {
    ...sizes('a send whose messages exceed the limit only together', 2000, [1930, 1930]),
    differences: [
      {
        entry: 'are written in several batches',
        facade: { send: 'offset 0', written: ['0', '1'] },
        kafkajs: { send: TOO_LARGE, written: [] },
      },
    ],
  },
  invalidMessage('an invalid message fails its whole send and no concurrent one', {}),
  invalidMessage('an invalid message fails no concurrent send of an idempotent producer', {
    idempotent: true,
  }),
  orderAroundInvalid('a send beside an invalid message is written before a later batch', 'b'.padEnd(600_000)),
  orderAroundInvalid('sends that share a batch with an invalid message keep their order', 'b'),
  {
    ...orderAroundInvalid(
      'without idempotence, a send beside an invalid message is not written after a later batch',
      'b'.padEnd(600_000),
      { idempotent: false },
    ),
    differences: [
      {
        entry: 'an invalid message also fails the other calls in its batch',
        facade: { 'first send': 'rejected', written: ['before', 'b'] },
        kafkajs: { 'first send': 'fulfilled', written: ['before', 'a', 'b'] },
      },
    ],
  },
  {
    name: 'an oversized message does not keep other partitions from being written',
    cluster: { topics: { [TOPIC]: 2 } },
    async play(stage) {
      const producer = await connected(stage);
      const messages = ['a', 'b', 'c'.padEnd(1_100_000)].map((value, index) => ({
        value,
        partition: index % 2,
      }));
      await stage.step('send', () => sendMessages(producer, messages));
      await stage.noteWritten();
    },
  },
  {
    name: 'a producer that may not read the size limit still sends',
    async play(stage) {
      const producer = await connected(stage);
      stage.on('DescribeConfigs').error('TOPIC_AUTHORIZATION_FAILED');
      await stage.step('send', () => send(producer, 'a', 'b'.padEnd(5000)));
      await stage.noteWritten();
    },
  },
  {
    name: 'a send with enough retries survives a restart',
    async play(stage) {
      const producer = await connected(stage, { retry: LONG_RETRY });
      await send(producer, 'before');
      await brokerDown(stage);
      await Promise.all([stage.step('send', () => send(producer, 'a')), stage.recover()]);
      await stage.noteWritten();
    },
  },
  {
    name: 'a send fails while its partition has no leader',
    differences: [
      {
        entry: OUTAGE_ERROR.entry,
        facade: {
          send: 'KafkaJSNumberOfRetriesExceeded caused by KafkaJSProtocolError LEADER_NOT_AVAILABLE',
        },
        kafkajs: {},
      },
    ],
    cluster: { brokers: 2, topics: { [TOPIC]: { replicas: 1 } } },
    async play(stage) {
      const producer = await connected(stage);
      await send(producer, 'before');
      await stage.cluster.broker(stage.cluster.topic(TOPIC).leaderOf(0) ?? 1).stop();
      await stage.step('send', () => send(producer, 'a'));
      await stage.noteWritten();
    },
  },
  {
    name: 'a send fails if the metadata of its topic is denied',
    async play(stage) {
      const producer = await connected(stage);
      stage.on('Metadata', { topic: TOPIC }).error('TOPIC_AUTHORIZATION_FAILED');
      await stage.step('send', () => send(producer, 'a'));
    },
  },
  {
    name: 'a producer disconnects during an outage, and connects only after it',
    differences: [
      {
        entry: '`connect` needs a response from a broker',
        facade: { connect: EXCEEDED, send: 'KafkaJSError', events: ['CONNECT', 'DISCONNECT', 'CONNECT'] },
        kafkajs: {},
      },
    ],
    async play(stage) {
      const producer = await connected(stage);
      await send(producer, 'before');
      await brokerDown(stage);
      await stage.step('disconnect', () => producer.disconnect());
      await stage.step('connect', () => producer.connect());
      await stage.step('send', () => send(producer, 'a'));
      await stage.recover();
      await stage.step('next connect', () => producer.connect());
      await stage.step('next send', () => send(producer, 'after'));
      await stage.noteWritten();
    },
  },
  {
    name: 'disconnect returns while a send waits for a broker that is down',
    async play(stage) {
      const producer = await connected(stage);
      await send(producer, 'before');
      await brokerDown(stage);
      const sent = stage.step('send', () => send(producer, 'a').catch(() => 'rejected'));
      await Promise.all([sent, stage.step('disconnect', () => producer.disconnect())]);
      await stage.noteWritten();
    },
  },
  {
    name: 'disconnect waits for the response to a send',
    async play(stage) {
      const producer = await connected(stage);
      const fault = stage.on('Produce').delay(300);
      const sent = stage.step('send', () => send(producer, 'a'));
      await fault.hit(1, { within: 60_000 });
      await Promise.all([sent, stage.step('disconnect', () => producer.disconnect())]);
      await stage.noteWritten();
    },
  },
];
