import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { KafkaError } from '../../../../../../src/clients/kafka/common/kafka-error.ts';
import { ModernMembership } from '../../../../../../src/clients/kafka/consumer/group/modern-membership.ts';
import { SubscriptionPattern } from '../../../../../../src/clients/kafka/consumer/state/subscription-pattern.ts';
import { ErrorCode } from '../../../../../../src/wire/kafka/errors.ts';
import {
  type BedOptions,
  ConsumerBed,
  RecordingHost,
} from '../../../../../support/kafka/manual/consumer-bed.ts';
import { DISCONNECTED, MALFORMED, TOPIC_IDS } from '../../../../../support/kafka/manual/manual-brokers.ts';
import { Deferred, states, watch } from '../../../../../support/kafka/manual/outcome.ts';
import { ConsumerGroupHeartbeat, Metadata } from '../../../../../support/kafka/pairs.ts';

type Assigned = Partial<Record<keyof typeof TOPIC_IDS, number[]>>;

class MemberBed extends ConsumerBed {
  readonly host = new RecordingHost();
  readonly member: ModernMembership;

  constructor(options: BedOptions = {}) {
    super({ groupId: 'g', groupProtocol: 'consumer', ...options });
    this.member = new ModernMembership(this.cluster, { ...this.context.settings, groupId: 'g' }, this.host);
  }

  get heartbeat() {
    return this.next(ConsumerGroupHeartbeat);
  }

  accept(memberEpoch: number, assigned?: Assigned) {
    const topicPartitions = Object.entries(assigned ?? {}).map(([name, partitions]) => ({
      topicId: TOPIC_IDS[name as 't'],
      partitions,
    }));
    return this.heartbeat.respond({
      memberEpoch,
      heartbeatIntervalMs: 1000,
      assignment: assigned ? { topicPartitions } : null,
    });
  }

  async turn() {
    const turn = watch(this.member.turn());
    await this.advance();
    return turn;
  }

  async subscribe(topics: Set<string> | SubscriptionPattern) {
    this.host.subscription.want(topics);
    this.member.subscriptionChanged();
    await this.advance();
  }
}

/** A member with partitions 0 and 1 in epoch 1, and a heartbeat in flight since 1000 ms. */
async function stable(options?: BedOptions) {
  const bed = new MemberBed(options);
  await bed.changeTopic();
  await bed.accept(1, { t: [0, 1] });
  await bed.turn();
  await bed.accept(1);
  bed.member.subscriptionChanged();
  await bed.expectAfter(1000, ConsumerGroupHeartbeat);
  assert.deepEqual([bed.host.events.splice(0), bed.host.wakes, bed.lookups], [['assign t-0 t-1'], 1, []]);
  return bed;
}

describe('a KIP-848 membership', () => {
  it('waits for its group from a retriable error until a heartbeat succeeds', async () => {
    const bed = new MemberBed();
    await bed.heartbeat.respond({ errorCode: ErrorCode.NOT_COORDINATOR });
    assert.equal(bed.cluster.waits.errorOf('Group g')?.code, 'NOT_COORDINATOR');
    await bed.advance(100);
    await bed.accept(1);
    assert.ok(bed.cluster.waits.isEmpty);
  });

  for (const [clientRack, rackId] of [
    ['', null],
    ['r', 'r'],
  ] as const) {
    it(`joins with the rack ${rackId}, and has no identity until then`, async () => {
      const bed = new MemberBed({ clientRack });
      const settled = watch(bed.member.settled());
      const { body } = bed.heartbeat;
      assert.deepEqual(
        [body.rackId, bed.member.identity.memberId, bed.member.identity.generationId],
        [rackId, '', -1],
      );
      await bed.accept(3);
      assert.deepEqual([settled.value?.memberId, settled.value?.generationId], [body.memberId, 3]);
    });
  }

  for (const [target, confirmedMs, events] of [
    [[0, 1], 1000, []],
    [[0, 1, 2], 1000, ['assign t-0 t-1 t-2']],
    [[1], 0, ['revoke t-0', 'assign t-1']],
  ] as const) {
    it(`takes the target [${target}] with [${events}], and has a lease confirmed at ${confirmedMs} ms`, async () => {
      const bed = await stable();
      await bed.accept(2, { t: [...target] });
      await bed.turn();
      assert.deepEqual(
        [bed.host.events, bed.member.tenure.confirmedMs, bed.member.tenure.untilMs],
        [events, confirmedMs, 10_000],
      );
    });
  }

  for (const [target, events] of [
    [
      [1, 2],
      ['revoke t-0', 'assign t-1 t-2'],
    ],
    [
      [0, 1],
      ['revoke t-0', 'assign t-0 t-1'],
    ],
  ] as const) {
    it(`takes only the latest target [${target}] after a slow revocation`, async () => {
      const bed = await stable();
      const listener = new Deferred();
      bed.host.listener = listener.promise;
      await bed.accept(1, { t: [1, 2] });
      await bed.turn();
      await bed.advance(1000);
      await bed.accept(1, { t: [...target] });
      listener.resolve();
      await bed.advance();
      assert.deepEqual(bed.host.events, events);
    });
  }

  for (const [error, turns, commit, untilMs] of [
    ['FENCED_MEMBER_EPOCH', ['resolved', 'resolved'], 'UNKNOWN_MEMBER_ID', -Infinity],
    ['TOPIC_AUTHORIZATION_FAILED', ['TOPIC_AUTHORIZATION_FAILED', 'resolved'], 'resolved', 9000],
    ['INVALID_REQUEST', ['INVALID_REQUEST', 'INVALID_REQUEST'], 'INVALID_REQUEST', -Infinity],
    ['UNSUPPORTED_VERSION', ['UNSUPPORTED', 'UNSUPPORTED'], 'UNSUPPORTED', -Infinity],
  ] as const) {
    it(`has the turns [${turns}] after ${error}`, async () => {
      const bed = await stable();
      await bed.heartbeat.respond({ errorCode: ErrorCode[error], heartbeatIntervalMs: 1000 });
      const settled = watch(bed.member.settled());
      assert.deepEqual(
        [states(await bed.turn(), await bed.turn()), settled.state, bed.member.tenure.untilMs],
        [turns, commit, untilMs],
      );
      assert.deepEqual(bed.host.events, error === 'FENCED_MEMBER_EPOCH' ? ['lose t-0 t-1'] : []);
    });
  }

  it('acknowledges new partitions before their listener has returned', async () => {
    const bed = await stable();
    bed.host.assign = () => new Deferred().promise;
    await bed.accept(2, { t: [0, 1, 2] });
    await bed.turn();
    assert.deepEqual(bed.heartbeat.body.topicPartitions?.[0]?.partitions, [0, 1, 2]);
  });

  it('retries after a lost connection, and names the remedy if the protocol is not served', async () => {
    const bed = await stable();
    await bed.heartbeat.respond(DISCONNECTED);
    await bed.advance(100);
    await bed.heartbeat.respond(new KafkaError('UNSUPPORTED', ''));
    assert.match(`${(await bed.turn()).error}`, /set groupProtocol/);
  });

  it('names the remedy if patterns are not served', async () => {
    const bed = await stable();
    bed.maxVersions.set(ConsumerGroupHeartbeat.request, 0);
    await bed.accept(1);
    await bed.subscribe(new SubscriptionPattern('.*'));
    assert.match(`${(await bed.turn()).error}`, /subscribe to a RegExp/);
  });

  for (const [error, generationId, isLost] of [
    ['UNKNOWN_MEMBER_ID', 1, true],
    ['UNKNOWN_MEMBER_ID', 0, false],
    ['ILLEGAL_GENERATION', 1, false],
  ] as const) {
    it(`${isLost ? 'loses' : 'keeps'} its partitions if a commit of epoch ${generationId} gets ${error}`, async () => {
      const bed = await stable();
      bed.member.commitRefused(ErrorCode[error], { ...bed.member.identity, generationId });
      await bed.accept(1);
      assert.deepEqual([bed.member.needsTurn, bed.member.tenure.confirmedMs], [isLost, isLost ? 0 : 1000]);
    });
  }

  for (const [options, epoch] of [
    [{}, -1],
    [{ groupInstanceId: 'i' }, -2],
  ] as const) {
    it(`ends its lease as soon as it leaves with epoch ${epoch} after a poll timeout`, async () => {
      const bed = await stable({ maxPollIntervalMs: 1500, ...options });
      await bed.accept(1);
      await bed.advance(500);
      assert.deepEqual([bed.heartbeat.body.memberEpoch, bed.member.tenure.untilMs], [epoch, -Infinity]);
    });
  }

  for (const [policy, epochs] of [
    ['always', [-1]],
    ['if-dynamic', [-2]],
    ['never', []],
  ] as const) {
    it(`leaves once as a static member, with the epochs [${epochs}] for ${policy}`, async () => {
      const bed = await stable({ groupInstanceId: 'i' });
      void bed.member.leave('first', policy);
      void bed.member.leave('second', policy);
      await bed.heartbeat.respond({
        errorCode: ErrorCode[policy === 'never' ? 'FENCED_MEMBER_EPOCH' : 'INVALID_REQUEST'],
      });
      assert.deepEqual(
        [
          bed.all(ConsumerGroupHeartbeat).map(({ body }) => body.memberEpoch),
          bed.infos,
          bed.member.needsTurn,
        ],
        [epochs, [], false],
      );
    });
  }

  it('ignores a response with a negative epoch, and sends all fields after a lost one', async () => {
    const bed = await stable();
    await bed.accept(-1);
    await bed.advance(1000);
    await bed.heartbeat.respond(DISCONNECTED);
    await bed.advance(100);
    assert.deepEqual([bed.heartbeat.body.memberEpoch, bed.heartbeat.body.rebalanceTimeoutMs], [1, 300_000]);
  });

  it('fails a commit that waits for the join as soon as it leaves', async () => {
    const bed = new MemberBed();
    const settled = watch(bed.member.settled());
    void bed.member.leave('test', 'never');
    await bed.advance();
    assert.equal(settled.state, 'UNKNOWN_MEMBER_ID');
  });

  it('ends its lease and wakes the reader when a commit shows that it is fenced, and rejoins after the turn', async () => {
    const bed = await stable();
    await bed.accept(1);
    bed.host.wakes = 0;
    bed.member.commitRefused(ErrorCode.UNKNOWN_MEMBER_ID, bed.member.identity);
    assert.deepEqual([bed.member.tenure.untilMs, bed.host.wakes], [-Infinity, 1]);
    await bed.turn();
    assert.equal(bed.heartbeat.body.memberEpoch, 0);
  });

  it('reports an empty first assignment', async () => {
    const bed = new MemberBed();
    await bed.accept(1, {});
    await bed.turn();
    assert.deepEqual(bed.host.events, ['assign']);
  });

  it('does not rejoin if it leaves while its lost partitions are dropped', async () => {
    const bed = await stable();
    await bed.heartbeat.respond({ errorCode: ErrorCode.FENCED_MEMBER_EPOCH });
    await Promise.all([bed.member.turn(), bed.member.leave('test', 'never')]);
    const settled = watch(bed.member.settled());
    await bed.advance();
    assert.equal(settled.state, 'UNKNOWN_MEMBER_ID');
  });
});

describe('a KIP-848 assignment with an unknown topic id', () => {
  async function lookingUp(known = [0, 1], topics: Set<string> | SubscriptionPattern = new Set(['t', 'u'])) {
    const bed = await stable();
    await bed.subscribe(topics);
    await bed.accept(1);
    bed.holdsMetadata = true;
    await bed.accept(2, { t: known, u: [0] });
    await bed.turn();
    return bed;
  }

  for (const [known, events] of [
    [[0, 1], []],
    [[1], ['revoke t-0', 'assign t-1']],
    [[0, 1, 2], ['assign t-0 t-1 t-2']],
  ] as const) {
    it(`is applied and acknowledged once for the known part [${known}], and whole after the lookup`, async () => {
      const bed = await lookingUp([...known]);
      await bed.accept(2);
      assert.equal(bed.member.needsTurn, true);
      await bed.turn();
      await bed.advance(500);
      assert.deepEqual(
        [bed.host.events.splice(0), bed.waiting, bed.lookups],
        [events, ['Metadata'], ['t,u']],
      );
      bed.host.wakes = 0;
      await bed.next(Metadata).respond(bed.metadata());
      await bed.turn();
      assert.deepEqual(
        [bed.host.events, bed.host.wakes],
        [[`assign ${known.map((one) => `t-${one}`).join(' ')} u-0`], 1],
      );
    });
  }

  it('is looked up among all topics for a pattern, with a backoff', async () => {
    const bed = await lookingUp([0, 1], new SubscriptionPattern('.*'));
    await bed.next(Metadata).respond(bed.metadata(['t']));
    await bed.turn();
    await bed.expectAfter(100, Metadata);
    assert.deepEqual([bed.lookups, bed.member.needsTurn], [['all', 'all'], false]);
    bed.member.subscriptionChanged();
    assert.equal(bed.member.needsTurn, true);
  });

  for (const [error, isClosed, state] of [
    [MALFORMED, false, 'MALFORMED'],
    [MALFORMED, true, 'resolved'],
    [DISCONNECTED, false, 'resolved'],
  ] as const) {
    it(`has a turn that is ${state} if the lookup ends with ${error.code}${isClosed ? ' after close' : ''}`, async () => {
      const bed = await lookingUp();
      await bed.advance(60_000);
      if (isClosed) bed.cluster.close();
      await bed.next(Metadata).respond(error);
      assert.equal((await bed.turn()).state, state);
    });
  }
});
