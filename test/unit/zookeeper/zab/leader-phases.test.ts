import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { OpCode } from '../../../../src/wire/zookeeper/op-codes.ts';
import { LearnerInfo, PacketType, QuorumPacket } from '../../../../src/wire/zookeeper/quorum.ts';
import { makeZxid } from '../../../../src/wire/zookeeper/zxid.ts';
import {
  ackEpochPacket,
  pingReplyPacket,
  readRevalidated,
  requestPacket,
  revalidatePacket,
} from '../../../../src/zookeeper/zab/packets.ts';
import {
  ack,
  ackEpoch,
  ackNewLeader,
  hello,
  LeaderHarness,
  pingReply,
  serving,
  type Wire,
} from '../../../support/zookeeper/leader-harness.ts';
import { txn } from '../../../support/zookeeper/zab-txns.ts';

const request = requestPacket({
  sessionId: 7n,
  cxid: 1,
  type: OpCode.sync,
  body: Buffer.alloc(0),
  identities: [],
});

/** Server 1 is synced, but the leader of five servers needs server 2 too. */
function waitingForQuorum(): [LeaderHarness, synced: Wire, syncing: Wire] {
  const subject = new LeaderHarness([1, 2, 3, 4, 5]);
  const first = subject.learner(1);
  const second = subject.learner(2).receive(ackEpochPacket(0, 0));
  first.receive(ackEpoch, ackNewLeader);
  subject.take();
  assert.deepEqual(first.take(), ['LEADERINFO 5.0', 'DIFF 4.2', 'NEWLEADER 5.0']);
  return [subject, first, second];
}

describe('A leader that establishes its epoch', () => {
  it('takes each step once, and only after the previous one is on disk', () => {
    const subject = new LeaderHarness();
    subject.hasSlowDisk = true;
    const [first, second] = [subject.learner(1), subject.learner(2)];
    subject.halfTicks(1);
    assert.deepEqual([subject.take(), first.take()], [['accept epoch 5'], []]);
    subject.finishDiskWork();
    for (const wire of [first, second]) wire.receive(ackEpoch);
    assert.deepEqual([subject.take(), first.take()], [['enter epoch 5'], ['LEADERINFO 5.0']]);
    subject.finishDiskWork();
    first.receive(ackNewLeader);
    assert.deepEqual([subject.take(), first.take()], [[], ['DIFF 4.2', 'NEWLEADER 5.0']]);
    second.receive(ackNewLeader);
    subject.finishDiskWork();
    assert.deepEqual([subject.take(), first.take()], [['serve in 5'], ['UPTODATE -1']]);
  });

  it('proposes no epoch if it has stepped down while storing it', () => {
    const subject = new LeaderHarness();
    subject.hasSlowDisk = true;
    subject.learner(1);
    subject.leader.end('stopped');
    subject.finishDiskWork();
    assert.equal(subject.leader.epoch, undefined);
  });

  it('does not start to synchronize if it has stepped down while entering the epoch', () => {
    const subject = new LeaderHarness();
    const wire = subject.learner(1);
    subject.hasSlowDisk = true;
    wire.receive(ackEpoch);
    subject.leader.end('stopped');
    subject.finishDiskWork();
    assert.equal(subject.leader.isElectionFinished, false);
  });

  it('accepts a learner with a higher zxid from an earlier epoch, and truncates it', () => {
    const wire = new LeaderHarness().learner(1).receive(ackEpochPacket(3, makeZxid(4, 3)));
    assert.deepEqual(wire.take(), ['LEADERINFO 5.0', 'TRUNC 4.2', 'NEWLEADER 5.0']);
  });

  it('handles sessions and requests only when it serves', () => {
    const [subject, first, second] = waitingForQuorum();
    const isAlive = (id: bigint) =>
      readRevalidated(first.receive(revalidatePacket(id, 4000)).packets.pop()?.data ?? null).lives;
    first.receive(request, pingReplyPacket(0, [[7n, 4000]]));
    subject.leader.ping();
    assert.deepEqual([isAlive(7n), subject.take(), first.take()], [false, [], []]);
    second.receive(ackNewLeader);
    first.receive(request);
    assert.deepEqual([isAlive(7n), isAlive(8n), subject.take()], [true, false, ['serve in 5', 'forwarded']]);
  });

  it('counts initLimit from the last progress of a snapshot transfer, and keeps synced learners waiting', () => {
    const [subject, first, second] = waitingForQuorum();
    assert.deepEqual(second.take(), ['LEADERINFO 5.0', 'SNAP 4.2', 'NEWLEADER 5.0']);
    subject.halfTicks(20);
    second.chunkTaken?.();
    subject.halfTicks(20);
    assert.deepEqual([subject.take(), first.isClosed, second.isClosed], [[], false, false]);
    assert.deepEqual([first.take().length, first.handler.pingsSent, first.handler.isSynced], [40, 0, true]);
    subject.halfTicks(1);
    assert.match(subject.take().join(), /^ended: .*initLimit/);
  });

  it('steps down for an observer with a later accepted epoch only when it serves', () => {
    const [subject, , second] = waitingForQuorum();
    subject.learner(4, { isObserver: true, accepted: 7 });
    second.receive(ackNewLeader);
    subject.learner(4, { isObserver: true, accepted: 5 });
    assert.deepEqual(subject.take(), ['serve in 5']);
    subject.learner(4, { isObserver: true, accepted: 7 });
    assert.match(subject.take().join(), /^accept epoch 7,ended/);
  });

  const info = (change: Partial<LearnerInfo>) => {
    const data = LearnerInfo.encode({ serverid: 1, protocolVersion: 0x10000, configVersion: 0, ...change });
    return QuorumPacket.encode({ type: PacketType.FOLLOWERINFO, zxid: 0, data, authinfo: null });
  };
  for (const [what, packets] of [
    ['has a later configuration', [info({ configVersion: 1 })]],
    ['uses a protocol before ZAB 1.0', [info({ protocolVersion: 1 })]],
    ['replies to NEWLEADER with a ping', [hello(1), ackEpoch, pingReply]],
  ] as const) {
    it(`closes the connection of a learner that ${what}, once`, () => {
      const subject = new LeaderHarness();
      const wire = subject.connect().receive(...packets);
      assert.ok(wire.isClosed);
      wire.receive(pingReply).handler.close('again');
      assert.equal(wire.handler.traffic.packets, packets.length);
      assert.equal(subject.logLines.filter((line) => line.includes('closing the connection')).length, 1);
    });
  }
});

describe('A serving leader', () => {
  it('sends a lagging learner the log from disk, unless it has disconnected meanwhile', () => {
    const [subject] = serving();
    subject.hasSlowDisk = true;
    subject.logged = [1, 2].map((counter) => ({
      zxid: makeZxid(4, counter),
      payload: txn(4, counter).payload,
    }));
    const join = () => subject.learner(2).receive(ackEpochPacket(4, makeZxid(4, 1)));
    const [replaced, current] = [join(), join()];
    subject.finishDiskWork();
    assert.deepEqual(replaced.take(), ['LEADERINFO 5.0']);
    assert.deepEqual(current.take(), [
      'LEADERINFO 5.0',
      'DIFF 4.2',
      'PROPOSAL 4.2',
      'COMMIT 4.2',
      'NEWLEADER 5.0',
    ]);
    assert.match(subject.logLines.at(-1) ?? '', /"txns":1/);
  });

  it('discards the acknowledgment of a proposal that a reconnecting follower truncates', () => {
    const [subject, wire] = serving();
    subject.leader.propose(txn(5, 1));
    wire.receive(ack(1));
    const again = subject.learner(1).receive(ackEpochPacket(5, makeZxid(5, 1)));
    assert.deepEqual(again.take(), ['LEADERINFO 5.0', 'TRUNC 4.2', 'NEWLEADER 5.0', 'PROPOSAL 5.1']);
    subject.leader.logged(makeZxid(5, 1));
    assert.deepEqual(subject.take(), ['log 5.1']);
    again.receive(ackNewLeader, ack(1));
    assert.deepEqual(subject.take(), ['apply 5.1']);
  });

  it('commits with a quorum of followers, and sends nothing to a learner before its synchronization', () => {
    const [subject, wire] = serving();
    const second = subject.learner(2).receive(ackEpoch, ackNewLeader);
    const joining = subject.learner(4);
    subject.leader.propose(txn(5, 1));
    for (const each of [wire, second]) each.receive(ack(1));
    subject.leader.logged(makeZxid(5, 1));
    assert.deepEqual([subject.take(), joining.take()], [['log 5.1', 'apply 5.1'], ['LEADERINFO 5.0']]);
  });

  it('neither proposes nor commits after it has stepped down', () => {
    const [subject, wire] = serving();
    subject.leader.propose(txn(5, 1));
    wire.receive(ack(1));
    for (const reason of ['first', 'second']) subject.leader.end(reason);
    subject.leader.logged(makeZxid(5, 1));
    subject.leader.propose(txn(5, 2));
    assert.deepEqual(subject.take(), ['log 5.1', 'ended: first']);
    assert.equal(subject.leader.metrics.ackMs.of('3').count, 0);
  });

  it('commits no further proposal if it steps down between two that are ready', () => {
    const [subject, wire] = serving();
    subject.leader.propose(txn(5, 1));
    subject.leader.sync(() => subject.leader.end('stopped'));
    subject.leader.propose(txn(5, 2));
    for (const counter of [1, 2]) subject.leader.logged(makeZxid(5, counter));
    wire.receive(pingReply, ack(2), ack(1));
    assert.deepEqual(subject.take(), ['log 5.1', 'log 5.2', 'apply 5.1', 'ended: stopped']);
  });

  it('refuses to skip a zxid', () => {
    assert.throws(() => serving()[0].leader.propose(txn(5, 2)), /does not follow/);
  });

  it('checks its quorum once per tick, without the followers that still synchronize', () => {
    const [subject, wire] = serving();
    subject.learner(2).receive(ackEpoch);
    wire.handler.disconnected();
    subject.halfTicks(1);
    assert.deepEqual(subject.take(), []);
    subject.halfTicks(1);
    assert.deepEqual(subject.take(), ['ended: not enough followers respond']);
  });

  it('gives a follower exactly syncLimit for its oldest unacknowledged proposal', () => {
    const [subject, wire] = serving();
    subject.leader.propose(txn(5, 1));
    subject.halfTicks(2, wire);
    subject.leader.propose(txn(5, 2));
    wire.receive(ack(1));
    subject.halfTicks(10, wire);
    assert.equal(wire.isClosed, false);
    subject.halfTicks(1);
    assert.equal(wire.isClosed, true);
  });

  it('expects no acknowledgments from a follower during its snapshot transfer', () => {
    const [subject, wire] = serving();
    const late = subject.learner(2).receive(ackEpochPacket(0, 0));
    subject.leader.propose(txn(5, 1));
    wire.receive(ack(1));
    subject.halfTicks(15, wire);
    late.chunkTaken?.();
    subject.halfTicks(15, wire);
    assert.equal(late.isClosed, false);
  });

  it("keeps a follower's id from other hosts for two ticks of silence", () => {
    const [subject] = serving();
    subject.halfTicks(4);
    assert.ok(subject.connect('b').receive(hello(1)).isClosed);
  });

  it('measures proposals and synchronizations', () => {
    const [subject] = serving();
    const { leader } = subject;
    subject.learner(2).receive(ackEpochPacket(0, 0));
    for (const [index, size] of [20, 10, 30].entries())
      leader.propose({ ...txn(5, index + 1), payload: Buffer.alloc(size) });
    leader.logged(makeZxid(5, 1));
    const { diffs, snaps, inflightDiffs, inflightSnaps, ackCreationMs } = leader.metrics;
    assert.deepEqual(leader.proposalBytes, { last: 30, min: 10, max: 30 });
    assert.deepEqual([diffs, snaps, inflightDiffs.count, inflightSnaps.count], [1, 1, 2, 1]);
    leader.metrics.age(ackCreationMs, { time: 1 });
    assert.equal(ackCreationMs.count, 1, 'a transaction from the future has no age');
  });
});

describe('A sync request on the leader', () => {
  it('is confirmed by the first ping reply of a follower that joined later', () => {
    const [subject] = serving();
    subject.leader.sync(() => subject.did.push('synced'));
    const late = subject.learner(2).receive(ackEpoch, ackNewLeader);
    subject.halfTicks(2);
    late.receive(pingReply);
    assert.deepEqual(subject.take(), ['synced']);
  });

  it('is not confirmed by a follower that has disconnected since its reply', () => {
    const [subject, first, second] = waitingForQuorum();
    second.receive(ackNewLeader);
    subject.leader.sync(() => subject.did.push('synced'));
    first.receive(pingReply).handler.disconnected();
    second.receive(pingReply);
    assert.deepEqual(subject.take(), ['serve in 5']);
  });

  it('is not lost when an earlier proposal commits while it waits', () => {
    const [subject, wire] = serving();
    subject.leader.propose(txn(5, 1));
    for (const name of ['first', 'second']) subject.leader.sync(() => subject.did.push(name));
    subject.leader.logged(makeZxid(5, 1));
    wire.receive(ack(1), pingReply, pingReply);
    assert.deepEqual(subject.take(), ['log 5.1', 'apply 5.1', 'first', 'second']);
  });
});
