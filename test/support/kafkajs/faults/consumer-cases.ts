import type { Fault } from '../../../../src/testkit/index.ts';
import { unreachable } from './admin-cases.ts';
import type { Difference, FaultCase } from './comparison.ts';
import { ConsumerProgram, GROUP, noteCommitted } from './consumer-program.ts';
import { type FaultStage, SHORT_RETRY, TOPIC } from './fault-stage.ts';

type Inject = (stage: FaultStage) => Fault;

const LIFECYCLE = ['CONNECT', 'GROUP_JOIN', 'STOP', 'DISCONNECT', 'CRASH'];
const NO_RESTART = { retry: { ...SHORT_RETRY, restartOnFailure: async () => false } };
const WAIT = { within: 25_000 };
const FIRST_OFFSET = [{ topic: TOPIC, partition: 0, offset: '1' }];
const DENIED = 'KafkaJSProtocolError GROUP_AUTHORIZATION_FAILED';
const DENIED_ENTRY = 'A denied heartbeat or coordinator lookup';
/** Whether and how kafkajs crashes depends on which of its connections are open. */
const NO_CRASH: Difference = {
  entry: 'retries fetches and joins without limit',
  facade: { crashes: [] },
  kafkajs: {},
};

function otherCrash(entry: string, facade: string, kafkajs: string): Difference {
  return { entry, facade: { crashes: [`${facade}, stops`] }, kafkajs: { crashes: [`${kafkajs}, stops`] } };
}

/** The fault is active from the start. The consumer handles two messages, unless it crashes for good. */
function consuming(what: string, inject: Inject, ...differences: Difference[]): FaultCase {
  return {
    name: `a consumer runs while ${what}`,
    differences,
    async play(stage) {
      const program = new ConsumerProgram(stage).runAgainWithoutCoordinator();
      const fault = inject(stage);
      await stage.step('run', () => program.start());
      await fault.hit(1, WAIT);
      await program.consumeSecond();
      await program.finish();
    },
  };
}

/** The fault begins after the first commit. */
function running(what: string, inject: Inject, ...differences: Difference[]): FaultCase {
  return {
    name: `a running consumer finds that ${what}`,
    differences,
    async play(stage) {
      const program = new ConsumerProgram(stage, ['GROUP_JOIN', 'REBALANCING']);
      await program.start();
      await program.reach(1);
      const joined = new Promise<void>((resolve) =>
        program.consumer.on('consumer.group_join', () => resolve()),
      );
      inject(stage);
      await stage.step('reaction', () =>
        Promise.race([joined, program.until(() => program.crashes.length > 0)]),
      );
      await program.consumeSecond();
      await program.finish();
    },
  };
}

/** The fault lasts, and the consumer does not restart. */
function crashing(what: string, inject: Inject, ...differences: Difference[]): FaultCase {
  return {
    name: `a consumer crashes when ${what}`,
    differences,
    async play(stage) {
      const program = new ConsumerProgram(stage, LIFECYCLE, NO_RESTART);
      inject(stage);
      await stage.step('run', () => program.start());
      await program.reach(1);
      await program.finish();
    },
  };
}

function committing(what: string, inject: Inject, ...differences: Difference[]): FaultCase {
  return {
    name: `commitOffsets is called while ${what}`,
    differences,
    async play(stage) {
      const program = new ConsumerProgram(stage, ['COMMIT_OFFSETS'], {
        ...NO_RESTART,
        heartbeatInterval: 20_000,
      });
      await program.start({ autoCommit: false });
      await program.until(() => program.handled.length > 0);
      const fault = inject(stage);
      await stage.step('commit', () => program.consumer.commitOffsets(FIRST_OFFSET));
      stage.note('hits', fault.hits);
      await noteCommitted(stage);
    },
  };
}

/** `interrupt` is called between two messages. */
function interrupted(
  what: string,
  interrupt: (program: ConsumerProgram, stage: FaultStage) => Promise<unknown>,
): FaultCase {
  return {
    name: `a consumer continues at its offset after ${what}`,
    async play(stage) {
      const program = new ConsumerProgram(stage, LIFECYCLE);
      await program.start();
      await program.reach(1);
      await interrupt(program, stage);
      await program.run();
      await program.consumeSecond();
      await program.finish();
    },
  };
}

/** The handler fails until the first crash. */
function afterCrash(what: string, listener: (program: ConsumerProgram) => Promise<void>): FaultCase {
  return {
    name: `a consumer restarts when its CRASH listener ${what}`,
    async play(stage) {
      const program = new ConsumerProgram(stage, ['GROUP_JOIN']).runAgainWithoutCoordinator();
      program.consumer.on('consumer.crash', () => listener(program));
      let failures = 0;
      await program.start({
        eachMessage: async () => {
          if (program.crashes.length > 0) return;
          failures++;
          throw new Error('the database is down');
        },
      });
      await program.reach(1);
      stage.note('failures', failures);
      stage.note('crash', program.crashes[0]);
      await program.finish({ notesCrashes: false });
    },
  };
}

export const CONSUMER_CASES: readonly FaultCase[] = [
  consuming('the coordinator is briefly unavailable', (stage) =>
    stage.on('FindCoordinator').error('COORDINATOR_NOT_AVAILABLE').once(),
  ),
  consuming('a join is slow', (stage) => stage.on('JoinGroup').delay(200).once()),
  consuming('a join reaches a former coordinator', (stage) =>
    stage.on('JoinGroup').error('NOT_COORDINATOR').once(),
  ),
  consuming('a join loses its connection', (stage) => stage.on('JoinGroup').disconnect().once(), NO_CRASH),
  consuming(
    'more joins are refused than `retries`',
    (stage) => stage.on('JoinGroup').error('COORDINATOR_LOAD_IN_PROGRESS').times(3),
    NO_CRASH,
  ),
  consuming('a rebalance interrupts its SyncGroup', (stage) =>
    stage.on('SyncGroup').error('REBALANCE_IN_PROGRESS').once(),
  ),
  consuming('the coordinator loads its offsets', (stage) =>
    stage.on('OffsetFetch').error('COORDINATOR_LOAD_IN_PROGRESS').once(),
  ),
  consuming('ListOffsets reaches a former leader', (stage) =>
    stage.on('ListOffsets').error('NOT_LEADER_OR_FOLLOWER').once(),
  ),
  consuming('a fetch reaches a former leader', (stage) =>
    stage.on('Fetch').error('NOT_LEADER_OR_FOLLOWER').once(),
  ),
  consuming('a fetch is slow', (stage) => stage.on('Fetch').delay(200, { when: 'after' }).once()),
  consuming(
    'a fetch loses its response',
    (stage) => stage.on('Fetch').disconnect({ when: 'after' }).once(),
    NO_CRASH,
  ),
  consuming('a commit is slow', (stage) => stage.on('OffsetCommit').delay(200).once()),
  consuming('a commit is refused once', (stage) =>
    stage.on('OffsetCommit').error('COORDINATOR_LOAD_IN_PROGRESS').once(),
  ),
  consuming(
    'a commit loses its response',
    (stage) => stage.on('OffsetCommit').disconnect({ when: 'after' }).once(),
    NO_CRASH,
  ),

  running('its group rebalances', (stage) => stage.on('Heartbeat').error('REBALANCE_IN_PROGRESS').once()),
  running('its generation has ended', (stage) => stage.on('Heartbeat').error('ILLEGAL_GENERATION').once()),
  running('its session has expired', (stage) => stage.on('Heartbeat').expireSession(), {
    entry: 'An expired session emits',
    facade: { events: ['GROUP_JOIN', 'REBALANCING', 'GROUP_JOIN'] },
    kafkajs: { events: ['GROUP_JOIN', 'GROUP_JOIN'] },
  }),
  running(
    'its group is denied',
    (stage) => stage.on('Heartbeat').error('GROUP_AUTHORIZATION_FAILED'),
    otherCrash(DENIED_ENTRY, DENIED, `KafkaJSNonRetriableError caused by ${DENIED}`),
  ),
  running('its topic is denied', (stage) => stage.on('Fetch').error('TOPIC_AUTHORIZATION_FAILED')),

  crashing(
    'FindCoordinator is denied',
    (stage) => stage.on('FindCoordinator').error('GROUP_AUTHORIZATION_FAILED'),
    otherCrash(DENIED_ENTRY, DENIED, 'KafkaJSGroupCoordinatorNotFound'),
  ),
  crashing(
    'no coordinator is available',
    (stage) => stage.on('FindCoordinator').error('COORDINATOR_NOT_AVAILABLE'),
    otherCrash(
      'If it cannot find its coordinator',
      'KafkaJSNumberOfRetriesExceeded caused by KafkaJSProtocolError GROUP_COORDINATOR_NOT_AVAILABLE',
      'KafkaJSGroupCoordinatorNotFound',
    ),
  ),
  crashing('its join is denied', (stage) => stage.on('JoinGroup').error('GROUP_AUTHORIZATION_FAILED')),
  crashing('its group has other assigners', (stage) =>
    stage.on('JoinGroup').error('INCONSISTENT_GROUP_PROTOCOL'),
  ),
  crashing('its group is full', (stage) => stage.on('JoinGroup').error('GROUP_MAX_SIZE_REACHED')),
  crashing('OffsetFetch is denied', (stage) => stage.on('OffsetFetch').error('GROUP_AUTHORIZATION_FAILED')),
  crashing('its commits are denied', (stage) => stage.on('OffsetCommit').error('GROUP_AUTHORIZATION_FAILED')),

  committing('the coordinator refuses once', (stage) =>
    stage.on('OffsetCommit').error('COORDINATOR_LOAD_IN_PROGRESS').once(),
  ),
  committing('the coordinator keeps refusing', (stage) =>
    stage.on('OffsetCommit').error('COORDINATOR_LOAD_IN_PROGRESS'),
  ),
  committing('the coordinator moves', (stage) => stage.on('OffsetCommit').error('NOT_COORDINATOR').once()),
  committing('the group rebalances', (stage) =>
    stage.on('OffsetCommit').error('REBALANCE_IN_PROGRESS').once(),
  ),
  committing('the group is denied', (stage) => stage.on('OffsetCommit').error('GROUP_AUTHORIZATION_FAILED')),
  committing('a response is lost', (stage) => stage.on('OffsetCommit').disconnect({ when: 'after' }).once()),

  interrupted('stop', ({ consumer }) => consumer.stop()),
  interrupted('disconnect', ({ consumer }) => consumer.disconnect()),
  interrupted('disconnect and connect', ({ consumer }) =>
    consumer.disconnect().then(() => consumer.connect()),
  ),
  interrupted('a LeaveGroup without a response', ({ consumer }, stage) => {
    stage.on('LeaveGroup').disconnect({ when: 'after' }).once();
    return consumer.disconnect();
  }),

  afterCrash('does nothing', async () => undefined),
  afterCrash('disconnects and connects', ({ consumer }) =>
    consumer.disconnect().then(() => consumer.connect()),
  ),

  {
    name: 'a consumer connects while the broker is down, and again when it is back',
    differences: [unreachable(['connect'])],
    async play(stage) {
      const program = new ConsumerProgram(stage, LIFECYCLE);
      await stage.cluster.broker(1).stop();
      await stage.step('connect', () => program.consumer.connect());
      await stage.recover();
      await stage.step('connect again', () => program.consumer.connect());
    },
  },
  {
    name: 'subscribe is called while the broker is down',
    differences: [unreachable(['subscribe'])],
    async play(stage) {
      const program = new ConsumerProgram(stage, LIFECYCLE);
      await program.subscribe();
      await stage.cluster.broker(1).stop();
      await stage.step('subscribe', () => program.consumer.subscribe({ topic: 'refunds' }));
    },
  },
  {
    name: 'a consumer disconnects while the broker is down',
    async play(stage) {
      const program = new ConsumerProgram(stage, [], NO_RESTART);
      await program.start();
      await program.reach(1);
      await stage.cluster.broker(1).stop();
      await program.finish({ notesCrashes: false });
    },
  },
  {
    name: 'a consumer crashes during an outage, and continues after it',
    async play(stage) {
      const program = new ConsumerProgram(stage).runAgainWithoutCoordinator();
      await program.start();
      await program.reach(1);
      await stage.cluster.broker(1).stop();
      await stage.step('crash', () => program.until(() => program.crashes.length > 0));
      await stage.recover();
      await program.consumeSecond();
      await program.finish({ notesCrashes: false });
    },
  },
  {
    name: 'a consumer follows a leader that moves',
    cluster: { brokers: 2 },
    async play(stage) {
      const program = new ConsumerProgram(stage).runAgainWithoutCoordinator();
      await program.start();
      await program.reach(1);
      await stage.cluster.topic(TOPIC).moveLeader(0);
      await program.consumeSecond();
      await program.finish({ notesCrashes: false });
    },
  },
  {
    name: 'disconnect waits for a slow commit',
    async play(stage) {
      const program = new ConsumerProgram(stage, [...LIFECYCLE, 'COMMIT_OFFSETS']);
      stage.on('OffsetCommit').delay(300);
      await program.start();
      await program.until(() => program.handled.length > 0);
      await program.finish();
      stage.note('members', (await stage.cluster.group(GROUP).describe()).members.length);
    },
  },
];
