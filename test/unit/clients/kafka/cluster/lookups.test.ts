import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Address } from '../../../../../src/clients/kafka/cluster/cluster-options.ts';
import { connectCandidates } from '../../../../../src/clients/kafka/cluster/connect-candidates.ts';
import { listTopicNames } from '../../../../../src/clients/kafka/cluster/topic-names.ts';
import { BrokerError } from '../../../../../src/clients/kafka/common/kafka-error.ts';
import { MetadataRefresher } from '../../../../../src/clients/kafka/consumer/metadata-refresher.ts';
import { NetworkError } from '../../../../../src/clients/kafka/network/network-error.ts';
import { ShareFetcher } from '../../../../../src/clients/kafka/share/share-fetcher.ts';
import { ErrorCode } from '../../../../../src/wire/kafka/errors.ts';
import { ClusterBed } from '../../../../support/kafka/manual/cluster-bed.ts';
import { ConsumerBed } from '../../../../support/kafka/manual/consumer-bed.ts';
import { TOPIC_IDS } from '../../../../support/kafka/manual/manual-brokers.ts';
import { Deferred, watch } from '../../../../support/kafka/manual/outcome.ts';
import { ProducerBed } from '../../../../support/kafka/manual/producer-bed.ts';
import { FindCoordinator, Heartbeat, Metadata } from '../../../../support/kafka/pairs.ts';

const GROUP = { coordinator: 'group', key: 'g' } as const;
const LOST = new NetworkError('disconnected', 'connection lost');

describe('a metadata lookup', () => {
  for (const [version, topics, allowsCreation] of [
    [0, [], true],
    [3, null, true],
    [4, null, false],
  ] as const) {
    it(`of all topics sends ${JSON.stringify(topics)} in version ${version}`, async () => {
      const bed = await new ClusterBed().withLoads();
      bed.maxVersions.set(Metadata.request, version);
      bed.holdsMetadata = true;
      watch(bed.cluster.askMetadata(null, false));
      await bed.advance();
      watch(listTopicNames(await bed.cluster.connectTo(1)));
      assert.deepEqual(
        bed.all(Metadata).map(({ body }) => body.topics),
        [topics, topics],
      );
      assert.equal(bed.next(Metadata).body.allowAutoTopicCreation, allowsCreation);
    });
  }

  for (const [brokers, error, stored] of [
    [[], 'TOPIC_AUTHORIZATION_FAILED', 'LEADER_NOT_AVAILABLE'],
    [[], 'INVALID_TOPIC_EXCEPTION', 'INVALID_TOPIC_EXCEPTION'],
    [[{ nodeId: 1 }], 'TOPIC_AUTHORIZATION_FAILED', 'TOPIC_AUTHORIZATION_FAILED'],
  ] as const) {
    it(`stores ${stored} for ${error} in a response with ${brokers.length} brokers`, async () => {
      const bed = new ClusterBed();
      bed.metadata = () => ({ brokers, topics: [{ name: 't', errorCode: ErrorCode[error] }] });
      assert.equal((await bed.cluster.askMetadata(['t'], false)).topicErrors.get('t'), ErrorCode[stored]);
    });
  }

  interface Lookup {
    spreads?: boolean;
    loads?: number[];
    topics?: string[] | null;
    target?: number;
    change?: Partial<ClusterBed['topics']['t']>;
    isDeleted?: boolean;
  }
  const RECREATED = { change: { topicId: TOPIC_IDS.other } };

  // Broker 2 is the random choice, and broker 0 is the first.
  for (const [name, lookup, asked] of [
    ['a known topic', {}, [2]],
    ['all topics', { topics: null }, [2]],
    ['a topic that is still missing', { topics: ['missing'] }, [2]],
    ['a topic with new leaders', { change: { leaders: [2, 2, 2] } }, [2]],
    ['an admin client', { spreads: false, ...RECREATED }, [0]],
    ['a topic that was never requested', { topics: ['t', 'new'] }, [0]],
    ['a recreated topic', RECREATED, [2, 0]],
    ['a topic with a new partition', { change: { leaders: [1, 1, 2, 2] } }, [2, 0]],
    ['a deleted topic', { isDeleted: true }, [2, 0]],
    ['all topics after a deletion', { topics: null, isDeleted: true }, [2, 0]],
    ['a recreated topic at a given broker', { target: 1, ...RECREATED }, [1]],
    ['a recreated topic with one least loaded broker', { loads: [1, 0, 1], ...RECREATED }, [1]],
  ] satisfies [string, Lookup, number[]][]) {
    it(`of ${name} asks the brokers [${asked}]`, async () => {
      const { spreads = true, loads = [0, 0, 0], topics = ['t'], target, change, isDeleted }: Lookup = lookup;
      const bed = new ClusterBed();
      bed.topics.missing = { ...bed.topics.u, errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION };
      await bed.withLoads(...loads);
      bed.cluster.spreadsLookups = spreads;
      Object.assign(bed.topics.t, change);
      if (isDeleted) Reflect.deleteProperty(bed.topics, 't');
      await bed.cluster.askMetadata(topics, false, target);
      assert.deepEqual(bed.asked, asked);
    });
  }

  it('without a connected broker is sent once', async () => {
    const bed = new ClusterBed();
    bed.cluster.spreadsLookups = true;
    await bed.cluster.askMetadata(null, false);
    assert.deepEqual(bed.asked, [9]);
  });

  it('of a producer, a consumer or a share consumer is spread over the brokers', () => {
    const [consumer, share] = [new ConsumerBed(), new ClusterBed()];
    new MetadataRefresher(consumer.cluster, consumer.subscription, {} as never);
    new ShareFetcher(share.cluster, {} as never);
    for (const { cluster } of [new ProducerBed(), consumer, share])
      assert.equal(cluster.spreadsLookups, true);
  });
});

describe('a connection to any broker', () => {
  for (const [bootstrap, expected] of [
    [[], [1, 0, 2]],
    [[{ host: 'a', port: 1 }], [1, 0, 2, 'a']],
  ] as const) {
    it(`tries connected brokers by load, others that are not backing off, and ${bootstrap.length} bootstrap servers`, () => {
      const pool = {
        loadOf: ({ id }: { id: number }) => [5, 1][id],
        isBackingOff: ({ id }: { id: number }) => id === 3,
        toBroker: ({ id }: { id: number }) => id,
        toBootstrap: ({ host }: Address) => host,
      };
      const candidates = connectCandidates({
        random: new ClusterBed().cluster.env.random,
        pool: pool as never,
        nodes: [0, 1, 2, 3].map((id) => ({ id, host: 'broker', port: id, rack: null })),
        bootstrap: () => bootstrap,
        isImpatient: false,
        isSpread: false,
      });
      assert.deepEqual(
        [...candidates].map((candidate) => candidate.connect()),
        expected,
      );
    });
  }

  for (const [isImpatient, attempts, request] of [
    [false, [9], 'Metadata'],
    [true, [9, 8], 'ApiVersions'],
  ] as const) {
    it(`with isImpatient ${isImpatient} tries [${attempts}] within 250 ms, and first sends ${request}`, async () => {
      const bed = new ClusterBed({ bootstrapServers: 'broker-8:9092,broker-9:9092', isImpatient });
      const connected = new Deferred();
      bed.onConnect = () => connected.promise;
      bed.holdsMetadata = true;
      watch(bed.cluster.refresh());
      await bed.advance(250);
      connected.resolve();
      await bed.advance();
      assert.deepEqual([bed.attempts, bed.waiting[0]], [attempts, request]);
    });
  }
});

describe('a coordinator lookup', () => {
  async function find(bed: ClusterBed, result = {}) {
    const found = watch(bed.cluster.coordinatorOf('group', 'g'));
    await bed.advance();
    await bed
      .next(FindCoordinator)
      .respond({ coordinators: [{ nodeId: 1, host: 'broker-1', port: 9092, ...result }] });
    return found;
  }

  for (const [coordinator, version, body] of [
    ['group', 0, { key: 'k', keyType: 0, coordinatorKeys: [] }],
    ['transaction', 1, { key: 'k', keyType: 1, coordinatorKeys: [] }],
    ['transaction', 4, { key: '', keyType: 1, coordinatorKeys: ['k'] }],
  ] as const) {
    it(`of a ${coordinator} names its key in version ${version}`, async () => {
      const bed = new ClusterBed();
      bed.maxVersions.set(FindCoordinator.request, version);
      bed.cluster.spreadsLookups = true;
      watch(bed.cluster.coordinatorOf(coordinator, 'k'));
      await bed.advance();
      const { key, keyType, coordinatorKeys } = bed.next(FindCoordinator).body;
      assert.deepEqual({ key, keyType, coordinatorKeys }, body);
    });
  }

  it('of a transaction refuses version 0, which would find a group', async () => {
    const bed = new ClusterBed();
    bed.maxVersions.set(FindCoordinator.request, 0);
    const found = watch(bed.cluster.coordinatorOf('transaction', 'k'));
    await bed.advance();
    assert.equal(found.state, 'UNSUPPORTED');
  });

  for (const address of [
    { host: 'other', port: 9092 },
    { host: 'broker-1', port: 9093 },
  ]) {
    it(`changes the broker's address to ${address.host}:${address.port}, and keeps its rack`, async () => {
      const bed = await new ClusterBed().withLoads();
      await find(bed, address);
      assert.deepEqual(bed.cluster.metadata.brokers.get(1), { id: 1, rack: 'rack-1', ...address });
    });
  }

  for (const [error, brokers, isWaiting] of [
    ['COORDINATOR_NOT_AVAILABLE', 1, true],
    ['COORDINATOR_NOT_AVAILABLE', 0, true],
    ['GROUP_AUTHORIZATION_FAILED', 1, false],
  ] as const) {
    it(`with ${error} and ${brokers} known brokers starts ${isWaiting ? 'a wait until it succeeds' : 'no wait'}`, async () => {
      const bed = new ClusterBed();
      const { waits } = bed.cluster;
      waits.brokersListed(brokers);
      assert.deepEqual(
        [(await find(bed, { errorCode: ErrorCode[error] })).state, waits.isEmpty],
        [error, !isWaiting],
      );
      assert.deepEqual([(await find(bed)).value, waits.isEmpty], [1, true]);
    });
  }

  async function failRequest(bed: ClusterBed, target: typeof GROUP | 'controller', error: Error) {
    watch(bed.cluster.request(target, Heartbeat, { groupId: 'g', generationId: 1, memberId: 'm' }));
    await bed.advance();
    await bed.next(Heartbeat).respond(error);
  }

  for (const [name, event, isRepeated] of [
    ['NOT_COORDINATOR', (bed) => bed.cluster.coordinatorMoved('group', 'g', ErrorCode.NOT_COORDINATOR), true],
    [
      'ILLEGAL_GENERATION',
      (bed) => bed.cluster.coordinatorMoved('group', 'g', ErrorCode.ILLEGAL_GENERATION),
      false,
    ],
    ['a lost connection', (bed) => failRequest(bed, GROUP, LOST), true],
    [
      'BROKER_NOT_AVAILABLE',
      (bed) => failRequest(bed, GROUP, new BrokerError(ErrorCode.BROKER_NOT_AVAILABLE, 'broker 5')),
      true,
    ],
    ['metadata without that broker', (bed) => bed.cluster.refresh(), true],
  ] satisfies [string, (bed: ClusterBed) => unknown, boolean][]) {
    it(`is ${isRepeated ? 'repeated' : 'not repeated'} after ${name}`, async () => {
      const bed = new ClusterBed();
      await find(bed, { nodeId: 5 });
      await event(bed);
      watch(bed.cluster.coordinatorOf('group', 'g'));
      await bed.advance();
      assert.deepEqual(bed.waiting, isRepeated ? ['FindCoordinator'] : []);
    });
  }

  it('stays valid if the connection to the controller is lost, unlike the controller id', async () => {
    const bed = new ClusterBed();
    const metadata = { ...bed.metadata(), controllerId: 1 };
    bed.metadata = () => metadata;
    await find(bed);
    await failRequest(bed, 'controller', LOST);
    assert.deepEqual(
      [await bed.cluster.coordinatorOf('group', 'g'), bed.cluster.metadata.controllerId],
      [1, -1],
    );
  });
});
