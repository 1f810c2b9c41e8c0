import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { AdminCall } from '../../../../../src/clients/kafka/admin/admin-call.ts';
import { BrokerError } from '../../../../../src/clients/kafka/common/kafka-error.ts';
import { ClassicRequests } from '../../../../../src/clients/kafka/consumer/group/classic-requests.ts';
import { MetadataRefresher } from '../../../../../src/clients/kafka/consumer/metadata-refresher.ts';
import { checkSubscriptionLater } from '../../../../../src/clients/kafka/share/subscription-check.ts';
import { ErrorCode } from '../../../../../src/wire/kafka/errors.ts';
import { ClusterBed } from '../../../../support/kafka/manual/cluster-bed.ts';
import { ConsumerBed } from '../../../../support/kafka/manual/consumer-bed.ts';
import { DISCONNECTED } from '../../../../support/kafka/manual/manual-brokers.ts';
import { watch } from '../../../../support/kafka/manual/outcome.ts';
import { ProducerBed } from '../../../../support/kafka/manual/producer-bed.ts';
import { begun } from '../../../../support/kafka/manual/transaction-bed.ts';
import { Heartbeat, SyncGroup } from '../../../../support/kafka/pairs.ts';

describe('a retried call', () => {
  const loading = (groupId: string) =>
    new BrokerError(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, `group ${groupId}`);

  it('waits until an attempt succeeds', async () => {
    const bed = new ClusterBed();
    watch(
      bed.cluster.retry(async () => {
        if (bed.time.monotonicMs() === 0) throw loading('a');
      }),
    );
    await bed.advance();
    assert.ok(bed.cluster.waits.errorOf('Group a'));
    await bed.advance(100);
    assert.ok(bed.cluster.waits.isEmpty);
  });

  it('of an admin client waits for its first failed item, until all have succeeded', async () => {
    const bed = new ClusterBed();
    const { waits } = bed.cluster;
    bed.cluster.coordinatorOf = async () => 1;
    const results = new Map([
      ['a', 1],
      ['b', 2],
    ]);
    const errors = new Map([
      ['a', loading('a')],
      ['b', loading('b')],
    ]);
    new AdminCall(bed.cluster, {}).toGroup<number, number>('g', results, async () =>
      bed.time.monotonicMs() === 0 ? errors : results,
    );
    await bed.advance();
    assert.deepEqual([waits.errorOf('Group a'), waits.errorOf('Group b')], [errors.get('a'), undefined]);
    await bed.advance(100);
    assert.ok(waits.isEmpty);
  });
});

describe("a producer's wait", () => {
  for (const [error, code] of [
    [ErrorCode.NOT_ENOUGH_REPLICAS, 'NOT_ENOUGH_REPLICAS'],
    [DISCONNECTED, undefined],
  ] as const) {
    it(`gives a delivery timeout ${code ? "the broker's error as its cause" : 'no cause after a lost connection'}`, async () => {
      const bed = new ProducerBed({ requestTimeoutMs: 500, deliveryTimeoutMs: 1000 });
      const sent = await bed.send('a');
      await bed.answer(error);
      await bed.advance(1000);
      assert.equal(sent.error?.code, 'TIMED_OUT');
      assert.deepEqual(
        ['cause' in sent.error, (sent.error.cause as BrokerError | undefined)?.code],
        [code !== undefined, code],
      );
    });
  }

  for (const isPrinted of [true, false]) {
    it(`ends with an acknowledgement, ${isPrinted ? 'which is logged if the owner has printed the error' : 'silently if it was short'}`, async () => {
      const bed = new ProducerBed();
      bed.producer['sender'].onRetry = () => isPrinted;
      await bed.send('a');
      await bed.answer(ErrorCode.NOT_ENOUGH_REPLICAS);
      await bed.advance(100);
      await bed.answer();
      assert.deepEqual(
        [bed.cluster.waits.isEmpty, bed.warnings],
        [true, isPrinted ? ['Writing to t-0 is available now'] : []],
      );
    });
  }

  it('for its transaction coordinator lasts until a request succeeds', async () => {
    const bed = await begun();
    await bed.send('a');
    await bed.add(ErrorCode.NOT_COORDINATOR);
    assert.equal(bed.cluster.waits.errorOf('Transactional id id')?.code, 'NOT_COORDINATOR');
    await bed.advance(100);
    await bed.add(0);
    assert.ok(bed.cluster.waits.isEmpty);
  });
});

describe("a consumer's wait", () => {
  for (const [error, isRetried] of [
    ['NOT_LEADER_OR_FOLLOWER', true],
    ['UNKNOWN_LEADER_EPOCH', true],
    ['TOPIC_AUTHORIZATION_FAILED', false],
  ] as const) {
    it(`after a fetch with ${error} ${isRetried ? 'lasts until a fetch succeeds' : 'does not start'}`, async () => {
      const bed = await new ConsumerBed().assign({});
      await bed.fetch([{ errorCode: ErrorCode[error] }]);
      assert.equal(bed.cluster.waits.errorOf('Reading from t-0')?.code, isRetried ? error : undefined);
      await bed.advance(100);
      await bed.fetch([{}]);
      assert.ok(bed.cluster.waits.isEmpty);
    });
  }

  for (const request of ['heartbeat', 'sync'] as const) {
    it(`for a classic group lasts from a retriable error until a ${request} succeeds`, async () => {
      const bed = new ConsumerBed();
      const requests = new ClassicRequests(bed.cluster, 'g');
      const identity = { groupId: 'g', memberId: 'm', generationId: 1, groupInstanceId: null };
      for (const [error, code] of [
        ['ILLEGAL_GENERATION', undefined],
        ['NOT_COORDINATOR', 'NOT_COORDINATOR'],
        ['NONE', undefined],
      ] as const) {
        watch<unknown>(
          request === 'sync' ? requests.sync(identity, 'range', []) : requests.heartbeat(identity, 1000),
        );
        await (request === 'sync' ? bed.next(SyncGroup) : bed.next(Heartbeat)).respond({
          errorCode: ErrorCode[error],
        });
        assert.equal(bed.cluster.waits.errorOf('Group g')?.code, code);
      }
    });
  }

  it('for a topic starts if it is missing, but not if it exists or is denied', async () => {
    const bed = new ConsumerBed();
    const topics = ['t', 'u', 'missing'];
    const failed: unknown[] = [];
    bed.topics.u.errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    bed.subscription.want(new Set(topics));
    new MetadataRefresher(bed.cluster, bed.subscription, {
      allowAutoCreateTopics: false,
      excludeInternalTopics: true,
      isHalted: () => false,
      refreshed() {},
      fail: (_, topic) => failed.push(topic),
    }).refresh();
    await bed.advance();
    assert.deepEqual(
      [topics.filter((topic) => bed.cluster.waits.errorOf(`Topic ${topic}`)), failed],
      [['missing'], ['u']],
    );
  });

  it('for a topic of a share group is logged with the remedy, and ends when the topic appears', async () => {
    const bed = new ClusterBed();
    const topics = ['t', 'u'];
    bed.topics.u.errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    bed.cluster.track(topics);
    checkSubscriptionLater(bed.cluster, { isMember: true, assignment: new Map() } as never, {
      groupId: 'g',
      topics,
    });
    await bed.advance(15_000);
    assert.match(bed.warnings.shift() ?? '', /^Topic u is unavailable .*grant the user Read permission/);
    bed.topics.u.errorCode = ErrorCode.NONE;
    await bed.cluster.refresh();
    assert.deepEqual(bed.warnings, ['Topic u is available now']);
  });
});
