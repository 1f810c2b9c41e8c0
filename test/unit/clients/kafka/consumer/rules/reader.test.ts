import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Condition } from '../../../../../../src/base/condition.ts';
import { KafkaError } from '../../../../../../src/clients/kafka/common/kafka-error.ts';
import type { ConsumerGroup } from '../../../../../../src/clients/kafka/consumer/group/consumer-group.ts';
import { HeartbeatWatch } from '../../../../../../src/clients/kafka/consumer/group/heartbeat-watch.ts';
import { MetadataRefresher } from '../../../../../../src/clients/kafka/consumer/metadata-refresher.ts';
import { Pauses } from '../../../../../../src/clients/kafka/consumer/pauses.ts';
import { Driver } from '../../../../../../src/clients/kafka/consumer/polling/driver.ts';
import { Reader } from '../../../../../../src/clients/kafka/consumer/polling/reader.ts';
import { ErrorCode } from '../../../../../../src/wire/kafka/errors.ts';
import { batchFrom, ConsumerBed, place } from '../../../../../support/kafka/manual/consumer-bed.ts';
import {
  DISCONNECTED,
  LOGIN_REFUSED,
  MALFORMED,
  ManualBrokers,
} from '../../../../../support/kafka/manual/manual-brokers.ts';
import { Deferred, watch } from '../../../../../support/kafka/manual/outcome.ts';
import { Metadata } from '../../../../../support/kafka/pairs.ts';
import { settle } from '../../../../../support/settle.ts';

const CORRUPT = new KafkaError('CORRUPT_MESSAGE', '');

class ReaderBed extends ConsumerBed {
  readonly calls: string[] = [];
  readonly turn = new Deferred();
  readonly group = {
    isLeaving: false,
    isWaiting: false,
    isStreamed: false,
    hasRead: false,
    member: { needsTurn: false, polled() {} },
    turn: () => {
      this.calls.push('turn');
      return this.turn.promise;
    },
  };
  readonly reader = new Reader({
    context: this.context,
    group: this.group as unknown as ConsumerGroup,
    sleepers: new Condition(this.time),
    source: { consume: () => this.calls.push('consume'), goBack: () => this.calls.push('goBack') },
  });

  constructor() {
    super();
    this.subscription.assignManually([place(0)]);
  }

  /** The result of a read while `available` is buffered: that, `nothing`, `pending` or an error code. */
  async read(available?: string, options: { timeoutMs?: number; keep?: boolean } = { timeoutMs: 0 }) {
    const read = watch(this.reader.read(() => available, options));
    await settle();
    return read.state === 'resolved' ? (read.value ?? 'nothing') : read.state;
  }
}

describe('the reader', () => {
  for (const [name, prepare, result] of [
    ['nothing special', () => {}, 'record'],
    ['an error', (bed) => bed.reader.fail(MALFORMED), 'MALFORMED'],
    ['close', (bed) => bed.reader.close(), 'CLOSED'],
    ['another read has begun', (bed) => bed.read(undefined, {}), 'INVALID_STATE'],
    ['a leave has begun', ({ group }) => Object.assign(group, { isLeaving: true }), 'nothing'],
    ['a turn has become due', ({ group }) => Object.assign(group.member, { needsTurn: true }), 'nothing'],
    ['a turn has begun', ({ reader, turn }) => Object.assign(reader, { turning: turn.promise }), 'nothing'],
  ] satisfies [string, (bed: ReaderBed) => unknown, string][]) {
    it(`gives ${result} after ${name}`, async () => {
      const bed = new ReaderBed();
      await prepare(bed);
      assert.deepEqual(
        [
          bed.reader.canReadImmediately(AbortSignal.abort()),
          bed.reader.canReadImmediately(undefined),
          await bed.read('record'),
        ],
        [false, result === 'record', result],
      );
    });
  }

  it('yields to the event loop after 1000 records', async () => {
    const bed = new ReaderBed();
    assert.equal(
      Array.from({ length: 1000 }, () => bed.reader.canReadImmediately(undefined)).indexOf(false),
      999,
    );
    assert.equal(await bed.read('record'), 'pending');
  });

  for (const [keep, call] of [
    [true, 'goBack'],
    [false, 'consume'],
  ] as const) {
    it(`calls ${call} with keep ${keep}, and tells the group while it waits`, async () => {
      const bed = new ReaderBed();
      await bed.read(undefined, { keep, timeoutMs: 10 });
      assert.deepEqual([bed.calls, bed.group.isStreamed, bed.group.isWaiting], [[call], keep, true]);
      await bed.advance(10);
      assert.equal(bed.group.isWaiting, false);
    });
  }

  it('tells the group that the consumer has read, even without records', async () => {
    const bed = new ReaderBed();
    await bed.read();
    assert.equal(bed.group.hasRead, true);
  });

  it('starts the offset lookups that wait for a read, even if it has records', async () => {
    const bed = new ReaderBed();
    bed.subscription.recheckOnRead([bed.at(0)]);
    await bed.read('record');
    await bed.read('record');
    assert.deepEqual([bed.drives, bed.at(0).recheck, bed.at(0).isUnread], [[0], 'due', false]);
  });

  for (const [firstRecurs, secondRecurs, result] of [
    [false, false, 'first'],
    [true, false, 'second'],
    [true, true, 'first'],
  ] as const) {
    it(`reports the ${result} of two errors, of which [${[firstRecurs, secondRecurs]}] recur`, async () => {
      const bed = new ReaderBed();
      bed.reader.fail(new Error('first'), firstRecurs ? () => false : undefined);
      bed.reader.fail(new Error('second'), secondRecurs ? () => false : undefined);
      assert.deepEqual([await bed.read(), await bed.read()], [result, 'nothing']);
    });
  }

  for (const [error, during] of [
    [CORRUPT, 'record'],
    [MALFORMED, 'MALFORMED'],
  ] as const) {
    it(`gives ${during} if ${error.code} is repeated within 30 s of the next read`, async () => {
      const bed = new ReaderBed();
      const results = [];
      for (const waitMs of [0, 50_000, 29_999, 1]) {
        await bed.advance(waitMs);
        bed.reader.fail(error);
        results.push(await bed.read('record'));
      }
      assert.deepEqual(results, [error.code, during, during, error.code]);
    });
  }

  it('reports a repeated error if there is no record, unless it is obsolete or the one turn is running', async () => {
    const bed = new ReaderBed();
    for (const isObsolete of [true, false, true, false]) {
      bed.reader.fail(CORRUPT, () => isObsolete);
      assert.equal(await bed.read(), isObsolete ? 'nothing' : CORRUPT.code);
    }
    bed.reader.fail(CORRUPT);
    bed.group.member.needsTurn = true;
    assert.deepEqual(
      [await bed.read(), await bed.read(), bed.calls.filter((call) => call === 'turn')],
      ['nothing', 'nothing', ['turn']],
    );
  });
});

describe('a waiting read', () => {
  it('asks for work, and is woken by an error', async () => {
    const bed = new ReaderBed();
    const read = watch(bed.reader.read(() => undefined, {}));
    bed.reader.fail(MALFORMED);
    await settle();
    assert.deepEqual([read.state, bed.drives], ['MALFORMED', [0]]);
  });

  it('counts as a poll of the member, as does an immediate read', async (t) => {
    const bed = new ReaderBed();
    const polled = t.mock.method(bed.group.member, 'polled');
    await bed.read();
    bed.reader.canReadImmediately(undefined);
    assert.equal(polled.mock.callCount(), 2);
  });
});

describe('the driver', () => {
  it('has one timer at a time, also after it has fired, and none after stop', async () => {
    const bed = new ManualBrokers();
    const driver = new Driver(bed.env, () => {});
    driver.driveIn(5);
    await bed.advance(5);
    for (const delayMs of [20, 10]) driver.driveIn(delayMs);
    assert.equal(bed.time.timersSet, 1);
    driver.stop();
    assert.equal(bed.time.timersSet, 0);
  });

  it('merges requests, keeps the earliest delay, and does nothing after stop', async () => {
    const bed = new ManualBrokers();
    const times: number[] = [];
    const driver = new Driver(bed.env, () => times.push(bed.time.monotonicMs()));
    driver.drive();
    driver.drive();
    for (const delayMs of [20, 10, 30]) driver.driveIn(delayMs);
    await bed.advance(50);
    driver.drive();
    driver.stop();
    driver.driveIn(5);
    await bed.advance();
    assert.deepEqual([times, bed.time.timersSet], [[0, 10], 0]);
  });
});

describe('a timed pause', () => {
  it('is ended by a resume, which offers the buffered records to the reader', async () => {
    const bed = await new ConsumerBed().assign({});
    const pauses = new Pauses(bed.context, bed.fetcher);
    await bed.fetch([{ records: batchFrom(5) }]);
    pauses.pause([place(0)], { resumeAfter: 10 });
    assert.equal(bed.fetcher.ready(), undefined);
    bed.wakes = 0;
    bed.drives.length = 0;
    pauses.resume([place(0)]);
    pauses.advance();
    assert.deepEqual([bed.fetcher.ready(), bed.wakes, bed.drives], [bed.at(0), 1, [0]]);
  });

  it('ends at its time, unless it was replaced or the partition was revoked', async () => {
    const bed = await new ConsumerBed().assign({}, {}, {});
    const pauses = new Pauses(bed.context, bed.fetcher);
    pauses.pause([0, 1, 2].map(place), { resumeAfter: 10 });
    pauses.pause([place(1)], {});
    bed.subscription.setAssigned([0, 1].map(place));
    await bed.advance(9);
    pauses.advance();
    assert.deepEqual([bed.at(0).paused, bed.drives], [true, [0, 0, 1]]);
    await bed.advance(1);
    pauses.advance();
    assert.deepEqual([bed.at(0).paused, bed.at(1).paused], [false, true]);
    assert.throws(() => pauses.pause(place(0) as never, {}), /not a list/);
    assert.throws(() => pauses.pause([], { resumeAfter: -1 }), { code: 'INVALID_ARGUMENT' });
  });
});

describe("a consumer's metadata refresh", () => {
  class RefresherBed extends ConsumerBed {
    isHalted = false;
    readonly refresher = new MetadataRefresher(this.cluster, this.subscription, {
      ...this.context.settings,
      isHalted: () => this.isHalted,
      refreshed() {},
      fail: this.context.fail,
    });

    constructor(topics: string[] | RegExp = ['t']) {
      super();
      this.subscription.want(Array.isArray(topics) ? new Set(topics) : topics);
    }
  }

  it('warns once of a topic that stays missing', async () => {
    const bed = new RefresherBed(['t', 'missing']);
    bed.refresher.refresh();
    await bed.advance(2000);
    assert.equal(bed.warnings.length, 0);
    for (let count = 0; count < 20; count++) await bed.advance(1000);
    assert.equal(bed.warnings.length, 1);
    assert.match(`${bed.warnings}`, /topic missing does not exist/);
  });

  for (const [topics, lookups] of [
    [['t'], ['t', 't']],
    [/t/, ['all', 'all']],
    [[], ['']],
  ] satisfies [string[] | RegExp, string[]][]) {
    it(`requests and tracks what the subscription [${topics}] needs, until close`, async () => {
      const bed = new RefresherBed(topics);
      bed.refresher.refresh();
      await bed.advance(1000);
      bed.refresher.refreshIfMissing();
      await bed.cluster.refresh();
      bed.cluster.close();
      bed.refresher.refresh();
      assert.deepEqual(bed.lookups, lookups);
    });
  }

  it('has a growing backoff while a topic is missing, and merges requests', async () => {
    const bed = new RefresherBed();
    bed.holdsMetadata = true;
    bed.refresher.refreshIfMissing();
    for (const waitMs of [100, 200]) {
      await bed.next(Metadata).respond();
      await bed.expectAfter(waitMs, Metadata);
    }
    await bed.next(Metadata).respond(bed.metadata());
    bed.refresher.refresh();
    bed.refresher.refresh();
    await bed.next(Metadata).respond(bed.metadata());
    await bed.expectAfter(100, Metadata);
  });

  for (const [error, isReported, isRepeated] of [
    [DISCONNECTED, false, true],
    [LOGIN_REFUSED, true, true],
    [MALFORMED, true, false],
  ] as const) {
    it(`is ${isRepeated ? 'repeated by the next read' : 'not repeated'} after ${error.code}`, async () => {
      const bed = new RefresherBed();
      await bed.changeTopic();
      Object.assign(bed, { holdsMetadata: true, isHalted: true }).refresher.refresh();
      await bed.next(Metadata).respond(error);
      await bed.advance(1000);
      assert.deepEqual([bed.errors, bed.waiting], [isReported ? [error.code] : [], []]);
      bed.refresher.refreshIfMissing();
      assert.equal(bed.waiting.length, Number(isRepeated));
    });
  }

  it('ends without an error at close', async () => {
    const bed = new RefresherBed();
    bed.holdsMetadata = true;
    bed.refresher.refresh();
    bed.refresher.close();
    bed.cluster.close();
    await bed.next(Metadata).respond(MALFORMED);
    await bed.advance(100);
    assert.deepEqual([bed.errors, bed.time.timersSet], [[], 0]);
  });

  for (const [error, topic, isReported] of [
    ['TOPIC_AUTHORIZATION_FAILED', 't', true],
    ['INVALID_TOPIC_EXCEPTION', 't', true],
    ['LEADER_NOT_AVAILABLE', 't', false],
    ['INVALID_TOPIC_EXCEPTION', 'u', false],
  ] as const) {
    it(`${isReported ? 'reports' : 'ignores'} ${error} of t when subscribed to ${topic}`, async () => {
      const bed = new RefresherBed([topic]);
      await bed.changeTopic({ errorCode: ErrorCode[error] });
      bed.refresher.refresh();
      await bed.advance();
      assert.deepEqual(bed.errors, isReported ? [error] : []);
    });
  }
});

describe('the heartbeat watch', () => {
  for (const end of ['stop', 'close']) {
    it(`reports a stall and its end once, and nothing after ${end}`, async () => {
      const bed = new ConsumerBed();
      const events: string[] = [];
      const watcher = new HeartbeatWatch(bed.context, 'g', {
        onStalled: () => void events.push('stalled'),
        onResumed: () => void events.push('resumed'),
      });
      for (const silentMs of [30, 29, 29]) {
        watcher.heartbeatAccepted(10);
        await bed.advance(silentMs);
      }
      if (end === 'stop') watcher.stop();
      else bed.cluster.close();
      watcher.heartbeatAccepted(10);
      await bed.advance(30);
      assert.deepEqual(events, ['stalled', 'resumed']);
    });
  }
});
