import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { makeZxid } from '../../../../src/wire/zookeeper/zxid.ts';
import type { QuorumVerifier } from '../../../../src/zookeeper/election/quorum-verifier.ts';
import { configOf } from '../../../support/zookeeper/election-net.ts';
import {
  ack,
  ackEpoch,
  ackNewLeader,
  LeaderHarness,
  serving,
} from '../../../support/zookeeper/leader-harness.ts';
import { txn } from '../../../support/zookeeper/zab-txns.ts';

/** The leader of servers 1 to 3 has proposed and logged a reconfiguration as 5.1, and two writes after it. */
function reconfiguring(next: QuorumVerifier) {
  const [subject, first] = serving([1, 2, 3], [4]);
  const second = subject.learner(2).receive(ackEpoch, ackNewLeader);
  const observer = subject.learner(4, { isObserver: true }).receive(ackEpoch, ackNewLeader);
  observer.take();
  for (const each of [txn(5, 1, next.withVersion(makeZxid(5, 1)).toText()), txn(5, 2), txn(5, 3)]) {
    subject.leader.propose(each);
    subject.leader.logged(each.entry.header.zxid);
  }
  subject.take();
  first.take();
  return { subject, first, second, observer };
}

describe('A reconfiguration on the leader', () => {
  it('commits with quorums of both configurations, and keeps a leader that stays a voter', () => {
    const { subject, first, second, observer } = reconfiguring(configOf([2, 3]));
    first.receive(ack(1), ack(2));
    assert.deepEqual(subject.take(), []);
    second.receive(ack(1), ack(2));
    assert.deepEqual(first.take(), ['COMMITANDACTIVATE 5.1', 'COMMIT 5.2']);
    assert.deepEqual(observer.take(), ['INFORMANDACTIVATE 5.1', 'INFORM 5.2']);
    assert.deepEqual(subject.configChanges, [
      'propose 5.0',
      'activate 5.0 with leader 3',
      'propose 5.1',
      'activate 5.1 with leader 3',
    ]);
  });

  it('that removes the leader names the voter with the most acknowledgments, and ends its commits', () => {
    const { subject, first, second } = reconfiguring(configOf([1, 2]));
    first.receive(ack(1));
    second.receive(ack(2), ack(1));
    first.receive(ack(2));
    assert.equal(subject.configChanges.at(-1), 'activate 5.1 with leader 2');
    assert.deepEqual(subject.take(), ['apply 5.1']);
  });

  it("that changes the leader's quorum address names another leader", () => {
    const { subject, first } = reconfiguring(configOf([1, 2], [], ['server.3=host3:2999:3888']));
    first.receive(ack(1));
    assert.equal(subject.configChanges.at(-1), 'activate 5.1 with leader 1');
  });

  it('that an earlier leader proposed needs its quorum before the new leader serves', () => {
    const subject = new LeaderHarness();
    subject.peer.lastSeenConfig = configOf([2, 3]).withVersion(makeZxid(4, 2));
    subject.learner(1).receive(ackEpoch, ackNewLeader);
    assert.equal(subject.leader.isServing, false);
    subject.learner(2).receive(ackEpoch, ackNewLeader);
    assert.deepEqual(subject.configChanges, ['activate 4.2 with leader 3']);
  });

  for (const version of [0, 1]) {
    it(`of version ${version} is ignored if version 1 is committed`, () => {
      const subject = new LeaderHarness();
      subject.peer.config = subject.peer.config.withVersion(1);
      subject.peer.lastSeenConfig = configOf([2, 3]).withVersion(version);
      subject.learner(1).receive(ackEpoch, ackNewLeader);
      assert.deepEqual([subject.leader.isServing, subject.configChanges], [true, []]);
    });
  }

  it('can rely only on synced followers', () => {
    const [subject] = serving([1, 2, 3], [4]);
    subject.learner(2).receive(ackEpoch);
    subject.learner(4, { isObserver: true }).receive(ackEpoch, ackNewLeader);
    assert.deepEqual(
      [1, 2, 4].map((id) => subject.leader.isQuorumSynced(configOf([3, id]))),
      [true, false, false],
    );
  });
});
