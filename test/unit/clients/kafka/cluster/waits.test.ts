import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Cluster } from '../../../../../src/clients/kafka/cluster/cluster.ts';
import { causeOf } from '../../../../../src/clients/kafka/cluster/wait-causes.ts';
import { BrokerError } from '../../../../../src/clients/kafka/common/kafka-error.ts';
import { ErrorCode, type ErrorName } from '../../../../../src/wire/kafka/errors.ts';
import { ClusterBed } from '../../../../support/kafka/manual/cluster-bed.ts';
import { BOOTSTRAP, DISCONNECTED } from '../../../../support/kafka/manual/manual-brokers.ts';
import { watch } from '../../../../support/kafka/manual/outcome.ts';
import { Metadata } from '../../../../support/kafka/pairs.ts';

const errorFor = (name: ErrorName, subject = 't-0') => new BrokerError(ErrorCode[name], subject);
const missing = (topic: string) => errorFor('UNKNOWN_TOPIC_OR_PARTITION', `topic ${topic}`);
const REPLICAS = errorFor('NOT_ENOUGH_REPLICAS');
const LOOKUP = errorFor('COORDINATOR_NOT_AVAILABLE', 'the group coordinator of g');

class WaitsBed extends ClusterBed {
  readonly waits = this.cluster.waits;

  /** Reports the errors at each of these times, and returns the new warnings without their causes. */
  failAt(timesMs: readonly number[], ...errors: BrokerError[]) {
    const before = this.warnings.length;
    for (const atMs of timesMs) {
      this.time.advance(atMs - this.time.monotonicMs());
      for (const error of errors) this.waits.failed(error);
    }
    return this.warnings.slice(before).map((line) => line.split(':')[0]);
  }
}

describe('a wait after a broker error', () => {
  for (const [error, given, subject] of [
    [DISCONNECTED, 'Writing', undefined],
    [REPLICAS, undefined, 'Partition t-0'],
    [REPLICAS, 'Writing', 'Writing'],
    [missing('x'), undefined, 'Topic x'],
    [LOOKUP, 'Writing', 'The group coordinator of g'],
    [errorFor('NOT_CONTROLLER'), 'Writing', 'The controller'],
  ] as const) {
    it(`has the subject ${subject} for ${error.code} if the caller gives ${given}`, () => {
      const { waits, warnings } = new WaitsBed();
      assert.deepEqual([waits.failed(error, given), waits.isEmpty], [subject, subject === undefined]);
      waits.ended(subject);
      assert.deepEqual([waits.isEmpty, warnings], [true, []]);
    });
  }

  for (const [error, subject, silentAtMs, dueMs, seconds] of [
    [REPLICAS, 'Partition t-0', [0, 8000, 9999], 10_000, 10],
    [REPLICAS, 'Partition t-0', [0, 8001, 16_000, 18_000], 18_001, 10],
    [errorFor('NOT_CONTROLLER'), 'The controller', [0, 5000, 9999], 10_000, 10],
    [errorFor('UNKNOWN_TOPIC_OR_PARTITION'), 'Partition t-0', [0, 5000], 10_000, 10],
    [errorFor('LEADER_NOT_AVAILABLE', 'topic x'), 'Topic x', [0, 9999], 10_000, 10],
    [missing('x'), 'Topic x', [0, 2999], 3000, 3],
    [missing('x'), 'Topic x', [0], 121_000, 121],
    [missing('x'), 'Topic x', [0, 121_001], 124_001, 3],
  ] as const) {
    it(`for ${error.code} at [${silentAtMs}] ms is logged at ${dueMs} ms, and so is its end`, () => {
      const bed = new WaitsBed();
      assert.deepEqual(bed.failAt(silentAtMs, error), []);
      assert.deepEqual(bed.failAt([dueMs], error), [`${subject} is unavailable (waited ${seconds} s)`]);
      bed.waits.ended(subject);
      assert.deepEqual(bed.warnings.slice(1), [`${subject} is available now`]);
    });
  }

  for (const [kind, warnings] of [
    ['library', 0],
    ['command', 1],
  ] as const) {
    it(`gives ${warnings} warnings in a ${kind} that reports connection problems itself`, () => {
      const bed = new WaitsBed({ onConnectionProblem() {} }, kind);
      assert.equal(bed.failAt([0, 3000], missing('x')).length, warnings);
    });
  }

  it('is logged again after five minutes', () => {
    assert.equal(new WaitsBed().failAt([0, 3000, 103_000, 203_000, 303_000], missing('x')).length, 2);
  });

  it('is not logged as ended by another client of the same log', () => {
    const bed = new WaitsBed();
    bed.failAt([0, 3000], missing('x'));
    const { waits } = new Cluster(bed.env, BOOTSTRAP);
    waits.ended(waits.failed(missing('x')));
    assert.equal(bed.warnings.length, 1);
  });

  it('keeps its last error until the client stops retrying', () => {
    const { waits, time } = new WaitsBed();
    waits.failed(REPLICAS, 'Writing');
    time.advance(8000);
    assert.deepEqual([waits.errorOf('Writing'), waits.errorOf('Reading')], [REPLICAS, undefined]);
    time.advance(1);
    assert.equal(waits.errorOf('Writing'), undefined);
  });

  it('blames the controller only while the metadata lists no broker', async () => {
    const bed = new WaitsBed();
    const refresh = (response = {}) => {
      watch(bed.cluster.refresh());
      return bed.advance().then(() => bed.next(Metadata).respond(response));
    };
    bed.holdsMetadata = true;
    await refresh();
    assert.equal(bed.waits.failed(REPLICAS), 'The controller');
    await refresh();
    assert.equal(bed.waits.isEmpty, false);
    await refresh(bed.metadata());
    assert.deepEqual([bed.waits.isEmpty, bed.waits.failed(REPLICAS)], [true, 'Partition t-0']);
  });

  it('for NOT_CONTROLLER does not end with metadata that lists brokers', () => {
    const { waits } = new WaitsBed();
    waits.failed(errorFor('NOT_CONTROLLER'));
    waits.brokersListed(3);
    assert.equal(waits.isEmpty, false);
  });

  it('ends when its topic appears in the metadata, unless the caller waits for more than the topic', async () => {
    const { waits, cluster } = new WaitsBed();
    waits.failed(REPLICAS, 'Topic u');
    for (const topic of ['t', 'u', 'x']) waits.failed(missing(topic));
    waits.failed(missing('t'), 'Writing');
    await cluster.askMetadata(null, false);
    assert.deepEqual(
      ['Topic t', 'Topic u', 'Topic x', 'Writing'].filter((subject) => waits.errorOf(subject)),
      ['Topic x', 'Writing'],
    );
  });

  it('is not kept beside 100 others, until those have expired', () => {
    const bed = new WaitsBed();
    for (let index = 1; index <= 100; index++) bed.waits.failed(REPLICAS, `Wait ${index}`);
    bed.failAt([8000], REPLICAS);
    assert.deepEqual(
      [bed.waits.errorOf('Wait 100'), bed.waits.errorOf('Partition t-0')],
      [REPLICAS, undefined],
    );
    bed.failAt([8001], REPLICAS);
    assert.equal(bed.waits.errorOf('Partition t-0'), REPLICAS);
  });

  it('has its end logged even if it has expired before another wait', () => {
    const bed = new WaitsBed();
    bed.failAt([0, 5000, 10_000], REPLICAS);
    bed.failAt([60_000], LOOKUP);
    bed.waits.ended('Partition t-0');
    assert.equal(bed.warnings[1], 'Partition t-0 is available now');
  });
});

describe('two waits', () => {
  const OTHER = new BrokerError(ErrorCode.NOT_ENOUGH_REPLICAS, 't-1', 'another message');

  for (const [name, errors, warnings] of [
    ['partitions with the same error code', [REPLICAS, OTHER], 1],
    ['partitions with different error codes', [REPLICAS, errorFor('LEADER_NOT_AVAILABLE', 't-1')], 2],
    ['missing topics', [missing('x'), missing('y')], 2],
    [
      'topics without a leader',
      ['topic x', 'topic y'].map((topic) => errorFor('LEADER_NOT_AVAILABLE', topic)),
      1,
    ],
  ] as const) {
    it(`for ${name} give ${warnings} warnings`, () =>
      assert.equal(new WaitsBed().failAt([0, 5000, 10_000], ...errors).length, warnings));
  }

  it('with the same cause are both logged only if the second lasts 10 s longer', () => {
    const bed = new WaitsBed();
    bed.failAt([0], REPLICAS);
    bed.failAt([8000, 10_000], REPLICAS, OTHER);
    assert.deepEqual(bed.failAt([18_000, 23_000, 27_999], OTHER), []);
    assert.deepEqual(bed.failAt([28_000], OTHER), ['Partition t-1 is unavailable (waited 10 s)']);
  });
});

describe('the warning about a missing topic', () => {
  async function withSimilarTopic(kind: 'library' | 'command') {
    const bed = await new WaitsBed({}, kind).withLoads();
    // The broker that lists the topics may know the missing one already.
    Object.assign(bed.topics, { orders: bed.topics.t, order: bed.topics.u });
    return bed;
  }

  for (const [kind, lookups, ending] of [
    ['command', ['all'], /check its name\. Did you mean order\?$/],
    ['library', [], /check its name$/],
  ] as const) {
    it(`of a ${kind} follows ${lookups.length} lookups of similar names, after 1 s`, async () => {
      const bed = await withSimilarTopic(kind);
      bed.failAt([0, 999], missing('orders'));
      assert.deepEqual(bed.lookups, []);
      bed.failAt([1000], missing('orders'));
      await bed.advance();
      bed.failAt([3000], missing('orders'));
      assert.deepEqual(bed.lookups, lookups);
      assert.match(bed.warnings.join(), ending);
    });
  }

  it('looks for similar names only on an open and idle connection', async () => {
    const bed = await withSimilarTopic('command');
    const { connection } = bed.pool.idleConnection() ?? assert.fail();
    bed.failAt([0], missing('orders'));
    for (const [isOpen, requestsInFlight, lookups] of [
      [false, 0, 0],
      [true, 1, 0],
      [true, 0, 1],
    ]) {
      Object.assign(connection, { isOpen, requestsInFlight });
      bed.failAt([1000], missing('orders'));
      assert.equal(bed.lookups.length, lookups);
    }
  });
});

describe('the cause in a warning', () => {
  for (const [error, cause] of [
    [LOOKUP, /^its partition of __consumer_offsets .* offsets\.topic\.replication\.factor/],
    [errorFor('NOT_COORDINATOR', LOOKUP.subject), /^the brokers disagree/],
    [errorFor('COORDINATOR_NOT_AVAILABLE', 'the commit'), /^the coordinator cannot write/],
    [
      new BrokerError(ErrorCode.NOT_ENOUGH_REPLICAS, 't-0', 'disk full'),
      /^disk full \(NOT_ENOUGH_REPLICAS\)$/,
    ],
  ] as const) {
    it(`explains ${error.code} for ${error.subject}`, () => assert.match(causeOf(error), cause));
  }
});
