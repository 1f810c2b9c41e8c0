import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { encodeAssignment } from '../../../src/clients/kafka/consumer/group/consumer-protocol.ts';
import { rebalanceResult } from '../../../src/events/rebalance-result.ts';
import { replay } from '../../../src/events/replay.ts';
import { writeSubscription } from '../../../src/kafka/coordinator/group/modern/embedded-protocol.ts';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import { EpochMember, settle } from '../../support/kafka/epoch-members.ts';
import { GROUP, GroupHarness } from '../../support/kafka/group-harness.ts';

async function started(): Promise<GroupHarness> {
  const harness = await GroupHarness.started({ epochKinds: ['consumer', 'share'] });
  harness.around.setTopic('orders', 2);
  return harness;
}

/** Removes the recorded events, and returns one line for each. A member id is shortened to its client id. */
function take({ events }: GroupHarness): string[] {
  const name = (memberId: string | null) => memberId?.split('-')[0] ?? 'nobody';
  return events.splice(0).map((event) => {
    if (event.type === 'rebalance-started')
      return [event.cause, name(event.memberId), event.clientReason ?? []].flat().join(' ');
    if (event.type !== 'rebalance-completed') return `${event.type} ${event.cause}`;
    const moves = event.moved.map(({ partition, from, to }) => `${partition} ${name(from)}>${name(to)}`);
    return `completed: ${event.movesUnknown ? 'unknown' : moves.join(', ')}`;
  });
}

const subscribing = (...topics: string[]) => ({
  protocols: [{ name: 'range', metadata: writeSubscription(topics) }],
});

/** Sends the leader's SyncGroup. */
async function assign(harness: GroupHarness, leader: string, plan: Record<string, number[]>): Promise<void> {
  const assignments = Object.entries(plan).map(([memberId, numbers]) => {
    const partitions = numbers.map((partition) => ({ topic: 'orders', partition }));
    return { memberId, assignment: encodeAssignment({ partitions, userData: null }) };
  });
  const { generation = 0 } = harness.shard.find(GROUP) ?? {};
  const request = { groupId: GROUP, groupInstanceId: null, protocolType: null, protocolName: null };
  const { error } = await harness.coordinator.sync({ ...request, memberId: leader, generation, assignments });
  assert.equal(error, ErrorCode.NONE);
}

/** A classic group whose only member has both partitions. */
async function classicGroup(): Promise<{ harness: GroupHarness; a: string }> {
  const harness = await started();
  const { memberId: a } = await harness.enter({ clientId: 'a', ...subscribing('orders') });
  await harness.pass(3000);
  await assign(harness, a, { [a]: [0, 1] });
  return { harness, a };
}

describe('the events of a classic group', () => {
  it('name the member that joined, left or timed out, and the moved partitions', async () => {
    const { harness, a } = await classicGroup();
    assert.deepEqual(take(harness), ['member-joined a', 'completed: 0 nobody>a, 1 nobody>a']);
    const { memberId: b } = await harness.enter({
      clientId: 'b',
      reason: 'deployed',
      ...subscribing('orders'),
    });
    await harness.pass(250);
    await harness.join({ memberId: a, ...subscribing('orders') }).promise;
    await assign(harness, a, { [a]: [0], [b]: [1] });
    const completed = harness.events.at(-1);
    assert.ok(completed?.type === 'rebalance-completed');
    assert.deepEqual(
      [completed.cause, completed.generation, completed.durationMs],
      ['member-joined', 2, 250],
    );
    assert.deepEqual(take(harness), ['member-joined b deployed', 'completed: 1 a>b']);
    await harness.heartbeat(a, 2);
    await harness.commit({ 'orders-0': 1 }, { memberId: a, generation: 2 }).promise;
    assert.deepEqual(take(harness), []);
    await harness.coordinator.leave(GROUP, [{ memberId: b, groupInstanceId: null, reason: 'closing' }]);
    await harness.join({ memberId: a, ...subscribing('orders') }).promise;
    await assign(harness, a, { [a]: [0, 1] });
    assert.deepEqual(take(harness), ['member-left b closing', 'completed: 1 b>a']);
    await harness.pass(10_000);
    assert.deepEqual(take(harness), ['member-timed-out a', 'completed: 0 a>nobody, 1 a>nobody']);
    await harness.coordinator.deleteGroups([GROUP]);
    assert.deepEqual(take(harness), ['group-deleted requested']);
  });

  it('distinguish a plain rejoin, new partitions and a new subscription', async () => {
    const { harness, a } = await classicGroup();
    const rejoin = async (...topics: string[]) => {
      take(harness);
      await harness.join({ memberId: a, ...subscribing(...topics) }).promise;
      await assign(harness, a, { [a]: [0, 1] });
      return take(harness)[0];
    };
    assert.equal(await rejoin('orders'), 'member-rejoined a');
    harness.around.setTopic('orders', 3);
    assert.equal(await rejoin('orders'), 'partitions-changed a');
    assert.equal(await rejoin('orders', 'payments'), 'subscription-changed a');
  });

  it('name an assignment that could not be written, and a lowered group.max.size', async () => {
    const { harness, a } = await classicGroup();
    Object.assign(harness.config, { maxSize: 0 });
    take(harness);
    await harness.failOver();
    assert.deepEqual(take(harness), ['max-size nobody']);
    Object.assign(harness.config, { maxSize: 1 });
    await harness.join({ memberId: a, ...subscribing('orders') }).promise;
    harness.log.appendError = ErrorCode.NOT_ENOUGH_REPLICAS;
    await assert.rejects(assign(harness, a, { [a]: [0, 1] }), {
      actual: ErrorCode.COORDINATOR_NOT_AVAILABLE,
    });
    assert.deepEqual(take(harness), ['write-failed nobody']);
  });

  it("compare with the previous coordinator's assignment", async () => {
    const { harness } = await classicGroup();
    await harness.failOver();
    await harness.pass(10_000);
    assert.equal(take(harness).at(-1), 'completed: 0 a>nobody, 1 a>nobody');
  });

  it('list the members, and no moves, if an assignment cannot be decoded', async () => {
    const harness = await started();
    await harness.stableGroup(2);
    const completed = harness.events.at(-1);
    assert.ok(completed?.type === 'rebalance-completed');
    assert.deepEqual([completed.members.length, completed.moved, completed.movesUnknown], [2, [], true]);
  });
});

describe('the events of a consumer group', () => {
  it('complete once all members have their targets, and name each cause', async () => {
    const harness = await started();
    const [a, b] = [new EpochMember(harness, 'consumer', 'a'), new EpochMember(harness, 'consumer', 'b')];
    await settle(a);
    assert.deepEqual(take(harness), ['member-joined a', 'completed: 0 nobody>a, 1 nobody>a']);
    await b.beat();
    assert.deepEqual(take(harness), ['member-joined b']);
    await settle(a, b);
    const moved = b.owned[0]?.partitions[0];
    assert.deepEqual(take(harness), [`completed: ${moved} a>b`]);
    await settle(a, b);
    assert.deepEqual(take(harness), []);
    await b.beat({ memberEpoch: -1 });
    await settle(a);
    assert.deepEqual(take(harness), ['member-left b', `completed: ${moved} b>a`]);
    harness.around.setTopic('orders', 3);
    await settle(a);
    assert.deepEqual(take(harness), ['partitions-changed nobody', 'completed: 2 nobody>a']);
    await a.beat({ subscribedTopicNames: ['orders', 'payments'] });
    assert.deepEqual(take(harness), ['subscription-changed a', 'completed: ']);
    await harness.pass(45_000);
    assert.deepEqual(take(harness), ['member-timed-out a', 'completed: 0 a>nobody, 1 a>nobody, 2 a>nobody']);
    await harness.coordinator.deleteGroups([GROUP]);
    assert.deepEqual(take(harness), ['group-deleted requested']);
  });

  it('omit a join that could not be written', async () => {
    const harness = await started();
    await settle(new EpochMember(harness, 'consumer', 'a'));
    take(harness);
    harness.log.appendError = ErrorCode.NOT_ENOUGH_REPLICAS;
    assert.notEqual((await new EpochMember(harness, 'consumer', 'b').beat()).error, ErrorCode.NONE);
    assert.deepEqual(take(harness), []);
  });

  it("complete the previous coordinator's rebalance, without a cause or duration", async () => {
    const harness = await started();
    const [a, b] = [new EpochMember(harness, 'consumer', 'a'), new EpochMember(harness, 'consumer', 'b')];
    await settle(a);
    await b.beat();
    await harness.failOver();
    await settle(a, b);
    const completed = harness.events.at(-1);
    assert.ok(completed?.type === 'rebalance-completed');
    assert.deepEqual(
      [completed.cause, completed.durationMs, completed.moved.length],
      ['unknown', undefined, 1],
    );
  });
});

it("a share group's events list each member that gains or loses a shared partition", async () => {
  const harness = await started();
  harness.around.setTopic('jobs', 1);
  const own = { subscribedTopicNames: ['jobs'] };
  const [a, b] = [new EpochMember(harness, 'share', 'a', own), new EpochMember(harness, 'share', 'b', own)];
  await settle(a);
  assert.equal(take(harness).at(-1), 'completed: 0 nobody>a');
  await settle(b, a);
  assert.deepEqual(take(harness), ['member-joined b', 'completed: 0 nobody>b']);
  await a.beat({ memberEpoch: -1 });
  await settle(b);
  assert.deepEqual(take(harness), ['member-left a', 'completed: 0 a>nobody']);
});

it('the result of a very large rebalance is bounded, and counts what it omits', () => {
  const after = Array.from({ length: 1000 }, (_, i) => ({
    memberId: `${'x'.repeat(1000)}-${i}`,
    clientId: 'x'.repeat(1000),
    assignment: [{ topic: 'orders', partitions: Array.from({ length: 10 }, (_, j) => i * 10 + j) }],
  }));
  const { members, moved, omittedMembers, omittedMoves } = rebalanceResult([], after);
  assert.deepEqual([members.length, omittedMembers, moved.length, omittedMoves], [100, 900, 500, 9500]);
  assert.equal(new Set(members.map(({ memberId }) => memberId)).size, members.length);
  assert.equal(members[0]?.memberId.length, 255);
});

describe('a replay has the new member id of a restarted static member', () => {
  const replayed = ({ events }: GroupHarness) => {
    const origin = { server: { kind: 'broker', id: 1 }, startId: 1, sequence: 1, timeMs: 1 } as const;
    const group = replay(events.map((event) => ({ ...origin, ...event }))).groups.get(GROUP);
    return group?.members.map(({ memberId, assignment }) => [memberId, assignment[0]?.partitions.length]);
  };

  it('in a classic group', async () => {
    const harness = await started();
    const join = () => harness.join({ groupInstanceId: 'one', ...subscribing('orders') }).promise;
    const joining = join();
    await harness.pass(3000);
    const { memberId: first } = await joining;
    await assign(harness, first, { [first]: [0, 1] });
    const { memberId } = await join();
    assert.notEqual(memberId, first);
    assert.deepEqual(replayed(harness), [[memberId, 2]]);
  });

  it('in a consumer group', async () => {
    const harness = await started();
    const a = new EpochMember(harness, 'consumer', 'a', { instanceId: 'one' });
    await settle(a);
    await a.beat({ memberEpoch: -2, instanceId: 'one' });
    await settle(new EpochMember(harness, 'consumer', 'b', { instanceId: 'one' }));
    assert.deepEqual(replayed(harness), [['b', 2]]);
    assert.equal(take(harness).at(-1), 'member-replaced member-rejoined');
  });
});
