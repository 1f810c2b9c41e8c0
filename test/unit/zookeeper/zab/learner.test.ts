import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ByteReader } from '../../../../src/base/byte-reader.ts';
import { PacketType, QuorumPacket } from '../../../../src/wire/zookeeper/quorum.ts';
import type { EncodedTxn } from '../../../../src/wire/zookeeper/txn-entry.ts';
import { makeZxid } from '../../../../src/wire/zookeeper/zxid.ts';
import { isProtocolError, Learner, ReconfiguredError } from '../../../../src/zookeeper/zab/learner.ts';
import {
  commitAndActivatePacket,
  informAndActivatePacket,
  informPacket,
  leaderInfoPacket,
  newLeaderPacket,
  packetName,
  plainPacket,
  proposalPacket,
  readAckEpoch,
  revalidatedPacket,
} from '../../../../src/zookeeper/zab/packets.ts';
import { ZabMetrics } from '../../../../src/zookeeper/zab/zab-metrics.ts';
import { memoryEnv } from '../../../support/memory-env.ts';
import { VirtualTime } from '../../../support/virtual-time.ts';
import { configOf } from '../../../support/zookeeper/election-net.ts';
import { show, txn } from '../../../support/zookeeper/zab-txns.ts';

const EPOCH = 5;

/** A learner whose disk the test can delay, with a record of its actions in order. */
class Subject {
  readonly did: string[] = [];
  readonly learner: Learner;
  accepted = 4;
  current = 4;
  lastZxid = makeZxid(4, 2);
  needsTree = false;
  /** Whether a new configuration changes its role or leader. */
  mustLeave = false;
  readonly time = new VirtualTime();
  readonly metrics = new ZabMetrics(this.time);
  private durable: (() => void)[] = [];
  private replaced: (() => void)[] = [];
  private appended: EncodedTxn[] = [];

  constructor(options: { isObserver?: boolean; accepted?: number } = {}) {
    this.accepted = options.accepted ?? 4;
    const subject = this;
    const zxidOf = ({ entry }: EncodedTxn) => show(entry.header.zxid);
    this.learner = new Learner({
      isObserver: options.isObserver ?? false,
      log: memoryEnv().log,
      metrics: this.metrics,
      initTimeoutMs: 10_000,
      syncTimeoutMs: 5000,
      peer: {
        id: 1,
        configVersion: 0,
        get acceptedEpoch() {
          return subject.accepted;
        },
        get currentEpoch() {
          return subject.current;
        },
        get needsTree() {
          return subject.needsTree;
        },
        get lastZxid() {
          return subject.lastZxid;
        },
      },
      ports: {
        send: (bytes) => this.sent(QuorumPacket.read(new ByteReader(bytes))),
        acceptEpoch: (epoch, done) => {
          this.did.push(`accept epoch ${epoch}`);
          done();
        },
        enterEpoch: (epoch, done) => {
          this.did.push(`enter epoch ${epoch}`);
          done();
        },
        truncate: (zxid, done) => {
          this.did.push(`truncate ${show(zxid)}`);
          this.replaced.push(done);
        },
        loadTree: (zxid, done) => {
          this.did.push(`load tree ${show(zxid)}`);
          this.replaced.push(done);
        },
        append: (own) => {
          this.did.push(`log ${zxidOf(own)}`);
          this.appended.push(own);
        },
        whenDurable: (done) => {
          this.durable.push(done);
        },
        commit: (own) => this.did.push(`apply ${zxidOf(own)}`),
        proposeConfig: ({ version }) => this.did.push(`propose config ${version}`),
        activateConfig: ({ version }, leader) => {
          this.did.push(`activate config ${version} with leader ${leader ?? 'unchanged'}`);
          return this.mustLeave;
        },
        serve: (epoch) => this.did.push(`serve in ${epoch}`),
        takeTouched: () => [[7n, 4000]],
        revalidated: (id, lives) => this.did.push(`session ${id} ${lives ? 'lives' : 'is gone'}`),
        synced: () => this.did.push('synced'),
      },
    });
    this.learner.start();
  }

  private sent({ type, zxid, data }: QuorumPacket): void {
    const epoch = type === PacketType.ACKEPOCH ? ` with epoch ${readAckEpoch(data)}` : '';
    this.did.push(`send ${packetName(type)} ${show(zxid)}${epoch}`);
  }

  /** Delivers packets, all of which must be accepted. */
  receive(...packets: Buffer[]): this {
    for (const packet of packets) {
      assert.equal(this.learner.isBusy, false, 'the learner is busy');
      this.learner.receive(QuorumPacket.read(new ByteReader(packet)));
    }
    return this;
  }

  /** The disk has everything that was logged so far. */
  sync(): this {
    const txns = this.appended;
    this.appended = [];
    this.did.push('-- synced --');
    this.learner.logged(txns);
    for (const done of this.durable.splice(0)) done();
    return this;
  }

  /** Tree or log have been replaced. */
  replace(): this {
    for (const done of this.replaced.splice(0)) done();
    return this;
  }

  /** The actions since the last call. */
  take(): string[] {
    return this.did.splice(0);
  }
}

const leaderInfo = leaderInfoPacket(makeZxid(EPOCH, 0));
const newLeader = newLeaderPacket(makeZxid(EPOCH, 0), '');
const upToDate = plainPacket(PacketType.UPTODATE, -1);
const diff = plainPacket(PacketType.DIFF, makeZxid(4, 2));

function propose(epoch: number, counter: number): Buffer {
  return proposalPacket(txn(epoch, counter), makeZxid(epoch, counter));
}

function commit(epoch: number, counter: number): Buffer {
  return plainPacket(PacketType.COMMIT, makeZxid(epoch, counter));
}

/** A follower that has received the type of synchronization. */
function following(...packets: Buffer[]): Subject {
  const subject = new Subject().receive(leaderInfo);
  subject.take();
  return subject.receive(...packets);
}

describe('A follower', () => {
  it('persists the epoch before it acknowledges it, then follows', () => {
    const subject = new Subject();
    assert.deepEqual(subject.take(), ['send FOLLOWERINFO 4.0']);
    subject.receive(leaderInfo);
    assert.deepEqual(subject.take(), ['accept epoch 5', 'send ACKEPOCH 4.2 with epoch 4']);
    subject.receive(diff, newLeader).sync();
    assert.deepEqual(subject.take(), ['-- synced --', 'enter epoch 5', 'send ACK 5.0']);
    subject.receive(upToDate);
    assert.deepEqual(subject.take(), ['send ACK 5.0', 'serve in 5']);
    subject.receive(propose(5, 1), propose(5, 2), commit(5, 1));
    assert.deepEqual(subject.take(), ['log 5.1', 'log 5.2', 'apply 5.1']);
    subject.sync();
    assert.deepEqual(subject.take(), ['-- synced --', 'send ACK 5.1', 'send ACK 5.2']);
  });

  it('does not vote for an epoch a second time, but may follow in it', () => {
    const subject = new Subject({ accepted: 5 });
    subject.take();
    subject.receive(leaderInfo);
    assert.deepEqual(subject.take(), ['send ACKEPOCH 4.2 with epoch -1']);
  });

  it('refuses a leader of an epoch below the accepted one', () => {
    const subject = new Subject({ accepted: 6 });
    assert.throws(() => subject.receive(leaderInfo), /epoch 5 is below 6/);
  });

  describe('keeps what others have lost', () => {
    it('ZOOKEEPER-3023, 4643, 4785: the epoch is entered after the history is on disk', () => {
      const subject = following(diff, propose(4, 3), commit(4, 3), newLeader);
      assert.deepEqual(subject.take(), ['log 4.3', 'apply 4.3']);
      assert.equal(subject.learner.isBusy, true, 'nothing else is looked at meanwhile');
      subject.sync();
      assert.deepEqual(subject.take(), ['-- synced --', 'enter epoch 5', 'send ACK 5.0']);
    });

    it('ZOOKEEPER-3911, 4646: NEWLEADER is acknowledged after the history is on disk', () => {
      const subject = following(diff, propose(4, 3), commit(4, 3), propose(5, 1), newLeader);
      assert.ok(!subject.take().some((line) => line.startsWith('send')));
      subject.sync();
      assert.deepEqual(subject.take(), ['-- synced --', 'enter epoch 5', 'send ACK 5.0', 'log 5.1']);
      subject.sync();
      assert.deepEqual(subject.take(), ['-- synced --', 'send ACK 5.1']);
    });

    it('ZOOKEEPER-4394: a commit between NEWLEADER and UPTODATE finds its proposal', () => {
      const subject = following(diff, propose(5, 1), newLeader).sync();
      subject.take();
      subject.receive(commit(5, 1), propose(5, 2), commit(5, 2), upToDate);
      assert.deepEqual(subject.take(), ['apply 5.1', 'log 5.2', 'apply 5.2', 'send ACK 5.0', 'serve in 5']);
    });

    it('ZOOKEEPER-4685: what was proposed before UPTODATE is logged and acknowledged', () => {
      const subject = following(diff, propose(5, 1), newLeader).sync().receive(propose(5, 2), upToDate);
      subject.sync();
      const acks = subject.take().filter((line) => line.startsWith('send ACK 5.') && line !== 'send ACK 5.0');
      assert.deepEqual(acks, ['send ACK 5.1', 'send ACK 5.2']);
    });

    it('ZOOKEEPER-4925: a hole in what the leader sends ends the connection', () => {
      assert.throws(() => following(diff, propose(4, 4)), /does not follow/);
      assert.throws(() => following(diff, propose(4, 3), propose(4, 5)), /does not follow/);
      const subject = following(diff, newLeader).sync().receive(upToDate, propose(5, 1));
      assert.throws(() => subject.receive(propose(5, 3)), /does not follow/);
    });

    it('a request that an Apache leader cannot read has the first number of the epoch, and ends nothing', () => {
      const subject = following(diff, newLeader).sync().receive(upToDate, propose(5, 0), propose(5, 1));
      subject.sync();
      assert.ok(subject.take().includes('send ACK 5.1'));
    });

    it('a commit out of order, or of nothing, ends the connection', () => {
      assert.throws(() => following(diff, propose(4, 3), propose(4, 4), commit(4, 4)), /out of order/);
      assert.throws(() => following(diff, commit(4, 3)), /not proposed/);
    });
  });

  it('truncates its log before it processes anything else, and continues from there', () => {
    const subject = following(plainPacket(PacketType.TRUNC, makeZxid(4, 1)));
    assert.deepEqual(subject.take(), ['truncate 4.1']);
    assert.equal(subject.learner.isBusy, true);
    subject.replace().receive(propose(4, 2), commit(4, 2), newLeader).sync();
    assert.deepEqual(subject.take(), [
      'log 4.2',
      'apply 4.2',
      '-- synced --',
      'enter epoch 5',
      'send ACK 5.0',
    ]);
  });

  it('takes a tree, and skips proposals that it contains already', () => {
    const subject = following(plainPacket(PacketType.SNAP, makeZxid(5, 7)));
    assert.deepEqual(subject.take(), ['load tree 5.7']);
    subject.replace().receive(propose(5, 6), commit(5, 6), propose(5, 7), propose(5, 8), commit(5, 7));
    assert.deepEqual(subject.take(), []);
    subject.receive(commit(5, 8), newLeader).sync();
    assert.deepEqual(subject.take(), [
      'log 5.8',
      'apply 5.8',
      '-- synced --',
      'enter epoch 5',
      'send ACK 5.0',
    ]);
  });

  it('counts logged transactions without a commit as part of its history', () => {
    const subject = following(diff, propose(5, 1), newLeader);
    assert.equal(subject.learner.uncommitted().length, 0, 'not logged before the epoch is entered');
    subject.sync().receive(upToDate, propose(5, 2), commit(5, 1));
    assert.deepEqual(
      subject.learner.uncommitted().map(({ entry }) => show(entry.header.zxid)),
      ['5.2'],
    );
  });

  it('responds to pings only when it serves, because before that the leader expects other packets', () => {
    const ping = plainPacket(PacketType.PING, makeZxid(5, 0));
    const subject = following(diff, newLeader).sync();
    subject.take();
    subject.receive(ping);
    assert.deepEqual(subject.take(), []);
    subject.receive(upToDate, ping);
    assert.equal(subject.take().at(-1), 'send PING 5.0');
  });

  it('that needs a snapshot still votes with its real history', () => {
    const subject = Object.assign(new Subject(), { needsTree: true }).receive(leaderInfo, diff);
    assert.equal(subject.take().at(-1), 'send ACKEPOCH 4.2 with epoch 4');
  });

  it('that needs a snapshot reports no history in an accepted epoch, and accepts only SNAP', () => {
    const start = () => Object.assign(new Subject({ accepted: 5 }), { needsTree: true }).receive(leaderInfo);
    const subject = start().receive(plainPacket(PacketType.SNAP, makeZxid(5, 7)));
    assert.deepEqual(subject.take().slice(1), ['send ACKEPOCH 0.0 with epoch -1', 'load tree 5.7']);
    assert.throws(() => start().receive(diff), /where SNAP was expected/);
  });

  it('ignores a repeated commit of its last transaction', () => {
    assert.deepEqual(following(diff, commit(4, 2), informPacket(txn(4, 2))).take(), []);
  });

  it('waits for the leader for initLimit until it is synced, and then for syncLimit', () => {
    const subject = following(diff, newLeader);
    assert.equal(subject.learner.readTimeoutMs, 10_000);
    assert.equal(subject.sync().learner.readTimeoutMs, 5000);
  });

  it('counts only the proposals and commits that arrive while it serves', () => {
    const subject = following(diff, propose(4, 3), commit(4, 3), newLeader).sync();
    const { metrics } = subject.receive(upToDate, propose(5, 1), commit(5, 1));
    assert.deepEqual(
      [metrics.proposalsReceived, metrics.commitsReceived, metrics.followerSyncMs.count],
      [1, 1, 1],
    );
  });

  it('measures its synchronization from LEADERINFO, and the age of proposals, acknowledgments and commits', () => {
    const subject = new Subject();
    subject.time.advance(100);
    subject.receive(leaderInfo, diff, newLeader).sync().time.advance(7);
    const { metrics } = subject.receive(upToDate, propose(5, 1)).sync().receive(commit(5, 1));
    assert.deepEqual(
      [
        metrics.followerSyncMs.sum,
        metrics.proposalMs.count,
        metrics.ackCreationMs.count,
        metrics.commitMs.count,
      ],
      [7, 1, 1, 1],
    );
  });

  it('passes revalidations and syncs between its clients and the leader', () => {
    const subject = following(diff, newLeader).sync().receive(upToDate);
    subject.take();
    subject.learner.revalidate(7n, 4000);
    subject.receive(revalidatedPacket(7n, false), plainPacket(PacketType.SYNC, 0));
    assert.deepEqual(subject.take(), ['send REVALIDATE -1', 'session 7 is gone', 'synced']);
  });

  it('does not acknowledge a transaction of an earlier epoch after NEWLEADER', () => {
    const subject = following(diff, propose(4, 3), newLeader).sync();
    subject.take();
    assert.deepEqual(subject.sync().take(), ['-- synced --']);
  });

  it('expects LEADERINFO first, and NEWLEADER once', () => {
    assert.throws(() => new Subject().receive(diff), /where LEADERINFO was expected/);
    assert.throws(() => following(diff, newLeader).sync().receive(newLeader), /second NEWLEADER/);
  });

  const wrong: [what: string, packets: Buffer[], message: RegExp][] = [
    ['UPTODATE before NEWLEADER', [diff, upToDate], /UPTODATE before NEWLEADER/],
    ['NEWLEADER of another epoch', [diff, newLeaderPacket(makeZxid(6, 0), '')], /NEWLEADER .* in epoch 5/],
    ['a proposal where DIFF, TRUNC or SNAP should come', [propose(4, 3)], /DIFF, TRUNC or SNAP was expected/],
    [
      'an activation without a proposal',
      [diff, commitAndActivatePacket(makeZxid(4, 3), 2)],
      /did not propose/,
    ],
    [
      'an activation of an ordinary write',
      [diff, propose(4, 3), commitAndActivatePacket(makeZxid(4, 3), 2)],
      /did not propose/,
    ],
    ['a malformed configuration', [diff, newLeaderPacket(makeZxid(5, 0), 'a=b')], /a=b is unknown/],
    ['an unknown packet', [diff, plainPacket(PacketType.OBSERVERINFO, 0)], /OBSERVERINFO where/],
    [
      'a transaction that cannot be read',
      [diff, proposalPacket({ payload: Buffer.alloc(3) }, 1)],
      /cannot read \d+ bytes/,
    ],
  ];
  for (const [what, packets, message] of wrong) {
    it(`ends the connection at ${what}`, () => {
      assert.throws(() => following(...packets), message);
      assert.throws(() => following(...packets), isProtocolError);
    });
  }
});

describe('An observer', () => {
  it('logs and applies committed transactions, and acknowledges none of them', () => {
    const subject = new Subject({ isObserver: true });
    assert.deepEqual(subject.take(), ['send OBSERVERINFO 4.0']);
    subject.receive(leaderInfo, diff, propose(4, 3), commit(4, 3), informPacket(txn(5, 1)), newLeader).sync();
    subject.take();
    subject.receive(upToDate, informPacket(txn(5, 2))).sync();
    assert.deepEqual(subject.take(), ['send ACK 5.0', 'serve in 5', 'log 5.2', 'apply 5.2', '-- synced --']);
  });

  it('does not log an uncommitted proposal from its synchronization', () => {
    const subject = new Subject({ isObserver: true }).receive(leaderInfo, diff, propose(5, 1), newLeader);
    subject.take();
    assert.deepEqual(subject.sync().take(), ['-- synced --', 'enter epoch 5', 'send ACK 5.0']);
    assert.equal(subject.receive(upToDate).metrics.observerSyncMs.count, 1);
  });
});

describe('A new configuration on a learner', () => {
  const config = configOf([1, 2]).withVersion(7).toText();
  const reconfig = txn(5, 1, config);
  const zxid = makeZxid(5, 1);
  const activated = 'activate config 7 with leader 2';
  const cases: [name: string, announced: string, packets: Buffer[], actions: string[]][] = [
    [
      'UPTODATE',
      config,
      [upToDate],
      ['activate config 7 with leader unchanged', 'send ACK 5.0', 'serve in 5'],
    ],
    [
      'COMMITANDACTIVATE',
      '',
      [proposalPacket(reconfig, zxid), commitAndActivatePacket(zxid, 2)],
      ['propose config 7', 'log 5.1', activated, 'apply 5.1'],
    ],
    ['INFORMANDACTIVATE', '', [informAndActivatePacket(reconfig, 2)], [activated, 'log 5.1', 'apply 5.1']],
  ];
  for (const [name, announced, packets, actions] of cases) {
    it(`is activated by ${name}, and ends the connection only if the role or leader changes`, () => {
      const synced = () => following(diff, newLeaderPacket(makeZxid(5, 0), announced)).sync();
      const subject = synced();
      subject.take();
      assert.deepEqual(subject.receive(...packets).take(), actions);
      assert.throws(
        () => Object.assign(synced(), { mustLeave: true }).receive(...packets),
        ReconfiguredError,
      );
    });
  }

  it('is not read from a NEWLEADER with at most one byte of data', () => {
    for (const packet of [
      plainPacket(PacketType.NEWLEADER, makeZxid(5, 0)),
      newLeaderPacket(makeZxid(5, 0), 'x'),
    ])
      assert.deepEqual(following(diff, packet).take(), []);
  });
});

describe('A follower whose leader fails during a synchronization', () => {
  for (const type of [PacketType.DIFF, PacketType.TRUNC, PacketType.SNAP]) {
    it(`reports exactly the logged transactions that it has not applied, at every step of a ${packetName(type)}`, () => {
      const subject = following(plainPacket(type, makeZxid(4, 2))).replace();
      const zxidsOf = (action: string) =>
        subject.did.filter((each) => each.startsWith(action)).map((each) => each.slice(action.length));
      const check = (): void =>
        assert.deepEqual(
          [
            ...zxidsOf('apply '),
            ...subject.learner.uncommitted().map(({ entry }) => show(entry.header.zxid)),
          ],
          zxidsOf('log '),
        );
      const history = [propose(4, 3), commit(4, 3), propose(5, 1)];
      for (const packet of [...history, newLeader, propose(5, 2), commit(5, 1), upToDate, commit(5, 2)]) {
        subject.receive(packet);
        check();
        subject.sync();
        check();
      }
      assert.deepEqual(zxidsOf('apply '), ['4.3', '5.1', '5.2']);
    });
  }
});
