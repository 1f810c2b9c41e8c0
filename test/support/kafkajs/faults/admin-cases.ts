import type { Admin } from 'kafkajs';
import type { Fault, KafkaEffects } from '../../../../src/testkit/index.ts';
import type { Difference, FaultCase } from './comparison.ts';
import { GROUP, socketFactory } from './consumer-program.ts';
import { type FaultStage, TOPIC } from './fault-stage.ts';

const RESOURCE = { type: 2, name: TOPIC };

/** One call for each API. */
const CALLS = {
  Metadata: async (admin) => (await admin.listTopics()).includes(TOPIC),
  CreateTopics: (admin) =>
    admin.createTopics({ topics: [{ topic: 'refunds' }], waitForLeaders: false, timeout: 20_000 }),
  CreatePartitions: async (admin) =>
    void (await admin.createPartitions({ topicPartitions: [{ topic: TOPIC, count: 2 }], timeout: 20_000 })),
  DeleteTopics: (admin) => admin.deleteTopics({ topics: [TOPIC], timeout: 20_000 }),
  DeleteRecords: (admin) =>
    admin.deleteTopicRecords({ topic: TOPIC, partitions: [{ partition: 0, offset: '0' }] }),
  ListOffsets: (admin) => admin.fetchTopicOffsets(TOPIC),
  OffsetFetch: (admin) => admin.fetchOffsets({ groupId: GROUP, topics: [TOPIC] }),
  ListGroups: (admin) => admin.listGroups(),
  DescribeGroups: (admin) => admin.describeGroups([GROUP]),
  DeleteGroups: (admin) => admin.deleteGroups([GROUP]),
  DescribeConfigs: async (admin) =>
    void (await admin.describeConfigs({ resources: [RESOURCE], includeSynonyms: false })),
  AlterConfigs: async (admin) =>
    void (await admin.alterConfigs({ resources: [{ ...RESOURCE, configEntries: [] }], validateOnly: false })),
} satisfies Record<string, (admin: Admin) => Promise<unknown>>;

type Api = keyof typeof CALLS;
const AT_CONTROLLER = ['CreateTopics', 'CreatePartitions', 'DeleteTopics'] as const;
const OF_GROUPS = ['OffsetFetch', 'ListGroups', 'DescribeGroups', 'DeleteGroups'] as const;
const AT_LEADER = ['ListOffsets', 'DeleteRecords'] as const;
/** The topic is changed last. */
const ALL = [
  'Metadata',
  'DescribeConfigs',
  'AlterConfigs',
  ...AT_LEADER,
  ...OF_GROUPS,
  ...AT_CONTROLLER,
] as const;
const EXCEEDED = 'KafkaJSNumberOfRetriesExceeded caused by';
const CLOSED = 'KafkaJSConnectionError';
const RECONNECTS = 'are retried after a connection error';
const FOLLOWS = 'when a controller, leader or coordinator moves';
const LOG_OFFSETS = [{ partition: 0, offset: '0', high: '0', low: '0' }];
const GROUP_OFFSETS = [{ topic: TOPIC, partitions: [{ partition: 0, offset: '-1', metadata: null }] }];

/** The facade succeeds with a retry that kafkajs does not make. */
function retried(entry: string, api: Api, result: unknown, kafkajs: string): Difference {
  return { entry, facade: { [api]: result }, kafkajs: { [api]: kafkajs } };
}

/** The facade uses up its retries, and kafkajs fails at once. */
function exhausted(entry: string, api: Api, cause: string, kafkajs = cause): Difference {
  return {
    entry,
    facade: { [api]: `${EXCEEDED} ${cause}`, [`${api} hits`]: 3 },
    kafkajs: { [api]: kafkajs, [`${api} hits`]: 1 },
  };
}

/** The broker is down. The error of kafkajs depends on when it notices that a connection has closed. */
export function unreachable(labels: readonly string[]): Difference {
  const facade = Object.fromEntries(labels.map((label) => [label, `${EXCEEDED} KafkaJSConnectionError`]));
  return { entry: RECONNECTS, facade, kafkajs: {} };
}

async function connected(stage: FaultStage): Promise<Admin> {
  const admin = stage.track(stage.kafka().admin(), []);
  await admin.connect();
  await admin.fetchOffsets({ groupId: GROUP, topics: [TOPIC] });
  return admin;
}

/** Records the outcome of each call under the name of its API, and how often the fault has triggered. */
function calling(
  what: string,
  apis: readonly Api[],
  inject: (effects: KafkaEffects) => Fault,
  ...differences: Difference[]
): FaultCase {
  return {
    name: `admin calls are made while ${what}`,
    differences,
    async play(stage) {
      for (const api of apis) {
        const admin = await connected(stage);
        const fault = inject(stage.on(api));
        await stage.step(api, () => CALLS[api](admin));
        stage.note(`${api} hits`, fault.hits);
        fault.lift();
      }
    },
  };
}

export const ADMIN_CASES: readonly FaultCase[] = [
  calling('the broker is slow', ALL, (on) => on.delay(30).once()),
  calling(
    'one response is lost',
    ALL,
    (on) => on.disconnect({ when: 'after' }).once(),
    retried(RECONNECTS, 'Metadata', true, CLOSED),
    retried(RECONNECTS, 'ListOffsets', LOG_OFFSETS, CLOSED),
    retried(RECONNECTS, 'OffsetFetch', GROUP_OFFSETS, CLOSED),
    retried(RECONNECTS, 'DeleteRecords', 'resolved', 'KafkaJSNonRetriableError'),
  ),
  calling(
    'the broker closes every connection',
    ALL,
    (on) => on.disconnect(),
    exhausted(RECONNECTS, 'Metadata', CLOSED),
    exhausted(RECONNECTS, 'ListOffsets', CLOSED),
    exhausted(RECONNECTS, 'OffsetFetch', CLOSED),
    exhausted(RECONNECTS, 'DeleteRecords', 'KafkaJSDeleteTopicRecordsError', 'KafkaJSNonRetriableError'),
  ),
  calling(
    'the controller moves',
    AT_CONTROLLER,
    (on) => on.error('NOT_CONTROLLER').once(),
    retried(FOLLOWS, 'CreateTopics', true, 'KafkaJSAggregateError'),
  ),
  calling(
    'there is no controller',
    AT_CONTROLLER,
    (on) => on.error('NOT_CONTROLLER'),
    exhausted(FOLLOWS, 'CreateTopics', 'KafkaJSProtocolError NOT_CONTROLLER', 'KafkaJSAggregateError'),
  ),
  calling('the controller times out', AT_CONTROLLER, (on) => on.error('REQUEST_TIMED_OUT')),
  calling('the topic is denied', [...AT_LEADER, 'DescribeConfigs', 'AlterConfigs', ...AT_CONTROLLER], (on) =>
    on.error('TOPIC_AUTHORIZATION_FAILED'),
  ),
  calling('the group is denied', OF_GROUPS, (on) => on.error('GROUP_AUTHORIZATION_FAILED')),
  calling(
    'the coordinator moves',
    OF_GROUPS,
    (on) => on.error('NOT_COORDINATOR').once(),
    retried(FOLLOWS, 'OffsetFetch', GROUP_OFFSETS, 'KafkaJSProtocolError NOT_COORDINATOR_FOR_GROUP'),
  ),
  calling(
    'the coordinator keeps loading',
    OF_GROUPS,
    (on) => on.error('COORDINATOR_LOAD_IN_PROGRESS'),
    exhausted(FOLLOWS, 'OffsetFetch', 'KafkaJSProtocolError GROUP_LOAD_IN_PROGRESS'),
  ),
  calling(
    'the leader moves',
    AT_LEADER,
    (on) => on.error('NOT_LEADER_OR_FOLLOWER').once(),
    retried(FOLLOWS, 'ListOffsets', LOG_OFFSETS, 'KafkaJSProtocolError NOT_LEADER_FOR_PARTITION'),
  ),
  {
    name: 'admin calls are made while the broker is down, and when it is back',
    differences: [unreachable(ALL)],
    async play(stage) {
      const admin = await connected(stage);
      await stage.cluster.broker(1).stop();
      await Promise.all(ALL.map((api) => stage.step(api, () => CALLS[api](admin))));
      await stage.recover();
      await stage.step('afterwards', async () => void (await admin.listTopics()));
    },
  },
  {
    name: 'an admin client connects and disconnects while the broker is down',
    differences: [unreachable(['connect'])],
    async play(stage) {
      const admin = stage.track(stage.kafka().admin());
      await stage.cluster.broker(1).stop();
      await stage.step('connect', () => admin.connect());
      await stage.step('disconnect', () => admin.disconnect());
      await stage.recover();
      await stage.step('connect again', () => admin.connect());
    },
  },
  {
    name: 'an admin client is used before connect and after disconnect',
    async play(stage) {
      const admin = stage.track(stage.kafka({ socketFactory }).admin());
      await stage.step('before', () => CALLS.Metadata(admin));
      await admin.disconnect();
      await stage.step('after', () => CALLS.ListOffsets(admin));
    },
  },
  {
    name: 'an admin client disconnects while it waits for a response',
    async play(stage) {
      const admin = await connected(stage);
      let disconnected: Promise<void> | undefined;
      const where = () => {
        disconnected ??= stage.step('disconnect', () => admin.disconnect());
        return true;
      };
      stage.on('CreateTopics', { where }).delay(200);
      await stage.step('createTopics', () => CALLS.CreateTopics(admin));
      await disconnected;
    },
  },
];
