import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Refusal } from '../../../src/kafka/coordinator/group/modern/requests.ts';
import { EpochMember, settle } from '../../support/kafka/epoch-members.ts';
import { GroupHarness } from '../../support/kafka/group-harness.ts';

async function started() {
  const h = await GroupHarness.started();
  h.around.setTopic('orders', 4);
  return { h, member: (memberId: string, own = {}) => new EpochMember(h, 'consumer', memberId, own) };
}

describe('a change of the selected assignor', () => {
  const subscribedTopicNames = ['left', 'right'];

  /** Restarts three static members, and returns the number of partitions of each. */
  async function restarted(h: GroupHarness, run: string, serverAssignor: string | null) {
    for (const topic of subscribedTopicNames) h.around.setTopic(topic, 2);
    const all = ['a', 'b', 'c'].map(
      (instanceId) =>
        new EpochMember(h, 'consumer', `${instanceId}-${run}`, {
          instanceId,
          subscribedTopicNames,
          serverAssignor,
        }),
    );
    await settle(...all);
    for (const each of all) await each.send({ memberEpoch: -2 }).promise;
    return all.map(({ partitions }) => partitions.length).sort();
  }

  it('by static members computes a new assignment, also when they stop naming one', async () => {
    const { h } = await started();
    assert.deepEqual(await restarted(h, 'first', 'uniform'), [1, 1, 2]);
    assert.deepEqual(await restarted(h, 'second', 'range'), [0, 2, 2]);
    assert.deepEqual(await restarted(h, 'third', null), [1, 1, 2]);
  });

  it('by group.consumer.assignors computes a new assignment', async () => {
    const { h } = await started();
    assert.deepEqual(await restarted(h, 'first', null), [1, 1, 2]);
    h.config = { ...h.config, assignors: ['range', 'uniform'] };
    await h.failOver();
    assert.deepEqual(await restarted(h, 'second', null), [0, 2, 2]);
  });
});

it('a static member that restarts without its pattern loses the topics of that pattern', async () => {
  const { h, member } = await started();
  h.around.setTopic('logs', 1);
  const before = await member('a', { instanceId: 'one', subscribedTopicRegex: 'log.*' }).beat();
  assert.equal(before.partitions.length, 5);
  await before.beat({ memberEpoch: -2 });
  const after = member('b', { instanceId: 'one' });
  await settle(after);
  assert.deepEqual(after.partitions, ['orders-0', 'orders-1', 'orders-2', 'orders-3']);
});

describe('an assignment whose response is lost', () => {
  /** What librdkafka sends while nothing changes, also after a request timeout. */
  const unchanged = { subscribedTopicNames: null, rebalanceTimeoutMs: -1, topicPartitions: null };
  const isSent = async (member: EpochMember) => {
    const response = await member.send(unchanged).promise;
    assert(!(response instanceof Refusal));
    return response.assignment !== null;
  };

  it('is resent once per heartbeat interval until the member acknowledges it', async () => {
    const { h, member } = await started();
    const [a, b] = [member('a'), member('b')];
    await settle(a);
    await b.beat();
    assert.deepEqual([await isSent(a), await isSent(a)], [true, false]);
    await h.pass(5000);
    assert.deepEqual([await isSent(a), await isSent(a)], [true, false]);
    await h.pass(5000);
    assert.equal((await a.beat(unchanged)).partitions.length, 2);
    await a.beat({ ...unchanged, topicPartitions: a.owned });
    assert.equal(await isSent(b), true);
    await h.pass(5000);
    assert.equal((await b.beat({ ...unchanged, topicPartitions: [] })).partitions.length, 2);
    await b.beat({ ...unchanged, topicPartitions: b.owned });
    await h.pass(5000);
    assert.deepEqual([await isSent(a), await isSent(b)], [false, false]);
  });

  it('is resent to a member of a share group that shows its previous epoch', async () => {
    const { h } = await started();
    const a = new EpochMember(h, 'share', 'a');
    await settle(a);
    await settle(new EpochMember(h, 'share', 'b'));
    assert.equal(await isSent(a), true);
    await a.beat(unchanged);
    await h.pass(5000);
    assert.equal((await a.beat(unchanged)).partitions.length, 2);
    await h.pass(5000);
    assert.equal(await isSent(a), false);
  });
});
