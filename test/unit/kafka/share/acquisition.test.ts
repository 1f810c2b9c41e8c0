import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { StateBatch } from '../../../../src/kafka/coordinator/share/state-batches.ts';
import type { GroupSettings } from '../../../../src/kafka/metadata/group-settings.ts';
import {
  type AcknowledgementBatch,
  AcknowledgeType,
  areWellFormed,
} from '../../../../src/kafka/share/acknowledgements.ts';
import type { AcquireRequest } from '../../../../src/kafka/share/acquisition.ts';
import { InFlight } from '../../../../src/kafka/share/in-flight.ts';
import { Spans } from '../../../../src/kafka/share/spans.ts';
import { errorName, GROUP_SETTINGS } from '../../../support/kafka/group-harness.ts';

const { accept, release, reject, renew } = AcknowledgeType;
const ack = (firstOffset: number, lastOffset: number, ...acknowledgeTypes: number[]) => ({
  firstOffset,
  lastOffset,
  acknowledgeTypes,
});
const stored = (firstOffset: number, lastOffset: number, deliveryCount: number, deliveryState = 0) => ({
  firstOffset,
  lastOffset,
  deliveryState,
  deliveryCount,
});
const LOG = [0, 4, 8].map((first) => ({ first, last: first + 3, isAborted: false }));

/** A share partition over three batches of four records. Acquired ranges are `first-last#deliveryCount`. */
function partition(batches: StateBatch[] = [], changes: Partial<GroupSettings> = {}) {
  const inFlight = new InFlight(0, batches);
  const moment = { nowMs: 0, settings: { ...GROUP_SETTINGS, ...changes } };
  return {
    inFlight,
    moment,
    take: (over: Partial<AcquireRequest> = {}, log = LOG, offset = 0) =>
      inFlight
        .acquire(
          { memberId: 'a', maxRecords: 500, isStrict: false, batchSize: 500, ...over },
          offset,
          log,
          moment,
        )
        .map(({ firstOffset, lastOffset, deliveryCount }) => `${firstOffset}-${lastOffset}#${deliveryCount}`)
        .join(' '),
    acknowledge: (...all: AcknowledgementBatch[]) =>
      errorName(inFlight.acknowledge('a', all, moment)?.errorCode ?? 0),
  };
}

describe('acquiring records', () => {
  const cases: [string, StateBatch[], Partial<AcquireRequest>, string, Partial<GroupSettings>?][] = [
    ['stops at maxRecords on a batch boundary', [], { maxRecords: 4 }, '0-3#1'],
    ['finishes a batch that it has started', [], { maxRecords: 5 }, '0-7#1'],
    ['splits a batch under a strict limit', [], { maxRecords: 5, isStrict: true, batchSize: 1 }, '0-4#1'],
    ['returns ranges of the batch size', [], { maxRecords: 8, batchSize: 4 }, '0-3#1 4-7#1'],
    ['rounds the batch size up to whole batches', [], { batchSize: 5 }, '0-7#1 8-11#1'],
    ['stops at the lock limit', [stored(0, 3, 1)], {}, '0-3#2', { sharePartitionMaxRecordLocks: 4 }],
    ['continues after a single redelivered record', [stored(0, 0, 1)], {}, '0-0#2 1-11#1'],
    ['takes a single new record', [stored(0, 10, 1)], {}, '0-10#2 11-11#1'],
    ['skips finished records', [stored(2, 5, 1, 2), stored(8, 8, 1, 4)], {}, '0-1#1 6-7#1 9-11#1'],
    ['limits undelivered records before a finished one', [stored(11, 11, 1, 2)], { maxRecords: 1 }, '0-3#1'],
    ['redelivers a batch whole', [stored(0, 3, 1)], { maxRecords: 2 }, '0-3#2'],
    [
      'redelivers part of a batch under a strict limit',
      [stored(0, 3, 1)],
      { maxRecords: 2, isStrict: true },
      '0-1#2',
    ],
    [
      'redelivers several batches up to maxRecords',
      [stored(0, 3, 1), stored(4, 7, 1), stored(8, 11, 1)],
      { maxRecords: 8 },
      '0-3#2 4-7#2',
    ],
    ['keeps a batch whole below half the delivery limit', [stored(0, 7, 2)], {}, '0-7#3 8-11#1'],
    ['halves a batch at half the delivery limit', [stored(0, 7, 3)], {}, '0-3#4'],
    ['delivers one record at the last attempt', [stored(0, 11, 4)], {}, '0-0#5'],
    ['does not add failing records to others', [stored(0, 0, 1), stored(1, 8, 3)], {}, '0-0#2'],
    [
      'does not single out records with a limit of 2',
      [stored(0, 7, 1)],
      {},
      '0-7#2 8-11#1',
      { shareDeliveryCountLimit: 2 },
    ],
  ];
  for (const [name, batches, request, expected, settings] of cases)
    it(name, () => assert.equal(partition(batches, settings).take(request), expected));

  it('starts a range at a last batch of one record', () => {
    assert.equal(
      partition().take({ batchSize: 12 }, [...LOG, { first: 12, last: 12, isAborted: false }]),
      '0-11#1 12-12#1',
    );
  });

  it('archives aborted batches, but none beyond its limit', () => {
    const log = LOG.map((batch) => ({ ...batch, isAborted: batch.first === 4 }));
    const { take, inFlight } = partition();
    assert.equal(take({ maxRecords: 1, isStrict: true }, log), '0-0#1');
    assert.equal(inFlight.isDurable, true);
    assert.equal(take({}, log), '1-3#1 8-11#1');
    assert.deepEqual(inFlight.unwritten().stateBatches, [stored(4, 7, 0, 4)]);
  });

  it('leaves locked records to their member when compaction removes them', () => {
    const { take, inFlight } = partition();
    take({ maxRecords: 4 });
    assert.equal(take({ memberId: 'b' }, LOG.slice(1)), '4-11#1');
    assert.equal(inFlight.unwritten().startOffset, 0);
  });

  it('joins adjacent released records of a batch if their delivery counts are equal', () => {
    const { take, acknowledge, inFlight } = partition();
    take();
    acknowledge(ack(0, 0, release), ack(1, 1, release), ack(3, 3, release));
    assert.equal(take(), '');
    inFlight.written(inFlight.change);
    assert.equal(take({ maxRecords: 1 }), '0-1#2 3-3#2');
    acknowledge(ack(0, 2, release));
    inFlight.written(inFlight.change);
    assert.equal(take(), '0-1#3 2-2#2');
  });

  it('adds no new records to the rest of a failing batch', () => {
    const { take, inFlight } = partition([stored(0, 7, 3)]);
    inFlight.startAt(7);
    assert.equal(take(), '7-7#4');
  });

  it('has no next offset at the lock limit', () => {
    const { take, acknowledge, inFlight, moment } = partition([], { sharePartitionMaxRecordLocks: 4 });
    take();
    assert.equal(inFlight.nextOffset(moment.settings), undefined);
    acknowledge(ack(0, 0, accept));
    assert.equal(inFlight.nextOffset(moment.settings), 4);
  });

  it('stops at the failing records that it leaves out', () => {
    const { take, acknowledge, inFlight } = partition([stored(0, 7, 1)], { shareDeliveryCountLimit: 3 });
    take({ maxRecords: 8 });
    acknowledge(ack(0, 7, release));
    inFlight.written(inFlight.change);
    assert.equal(
      take(
        {},
        LOG.map((batch) => ({ ...batch, isAborted: batch.first === 8 })),
      ),
      '0-0#3',
    );
    assert.equal(inFlight.isDurable, true);
  });

  it('treats a stored state that is not final as available', () => {
    assert.equal(partition([stored(0, 11, 1, 1)]).take(), '0-11#2');
  });

  it('adds no new records of the same batch once it has maxRecords', () => {
    assert.equal(partition([stored(0, 1, 1)]).take({ maxRecords: 2 }), '0-1#2');
  });

  it('counts redelivered records on both sides of an aborted batch', () => {
    const log = LOG.map((batch) => ({ ...batch, isAborted: batch.first === 4 }));
    const { take } = partition([stored(0, 3, 1), stored(8, 11, 1)]);
    assert.equal(take({ maxRecords: 6, isStrict: true }, log), '0-3#2 8-9#2');
  });
});

describe('an acknowledgement', () => {
  const cases: [string, AcknowledgementBatch[], string][] = [
    ['offsets below the start offset', [ack(0, 0, accept), ack(0, 1, renew)], 'NONE'],
    ['an offset that was not delivered', [ack(2, 2, accept), ack(8, 8, accept)], 'INVALID_REQUEST'],
    ['the same offset twice', [ack(2, 2, accept), ack(2, 3, release)], 'INVALID_RECORD_STATE'],
    ["another member's record", [ack(2, 4, accept)], 'INVALID_RECORD_STATE'],
    ['a renewal where that is disabled', [ack(2, 2, renew)], 'INVALID_RECORD_STATE'],
  ];
  for (const [name, batches, expected] of cases) {
    it(`with ${name} returns ${expected} and changes nothing`, () => {
      const { take, acknowledge, inFlight } = partition([stored(0, 1, 1, 2)], {
        shareRenewAcknowledgeEnable: false,
      });
      for (const memberId of ['a', 'b']) take({ memberId, maxRecords: 1 });
      assert.deepEqual([acknowledge(...batches), inFlight.isDurable], [expected, true]);
      assert.equal(acknowledge(ack(0, 1, accept), ack(1, 3, accept)), 'NONE');
    });
  }

  it('returns INVALID_RECORD_STATE if nothing is in flight', () => {
    assert.equal(partition().acknowledge(ack(0, 0, accept)), 'INVALID_RECORD_STATE');
  });

  it('gives each offset the state of its type, and is written once', () => {
    const { take, acknowledge, inFlight } = partition();
    take();
    acknowledge(ack(0, 6, accept, release, accept, accept, reject, renew, AcknowledgeType.gap));
    const { change, ...state } = inFlight.unwritten();
    assert.deepEqual(state, {
      startOffset: 1,
      deliveryCompleteCount: 4,
      stateBatches: [stored(1, 1, 1), stored(2, 3, 1, 2), stored(4, 4, 1, 4), stored(6, 6, 1, 4)],
    });
    inFlight.written(change);
    inFlight.startAt(1);
    assert.deepEqual([inFlight.unwritten().stateBatches, inFlight.isDurable], [[], true]);
  });

  it('renews only the locks that it names', () => {
    const { take, acknowledge, inFlight, moment } = partition();
    take();
    moment.nowMs = 10;
    acknowledge(ack(0, 3, renew));
    inFlight.expireLocks({ ...moment, nowMs: 30_000 });
    assert.deepEqual(
      [inFlight.unwritten().stateBatches, inFlight.nextDeadlineMs],
      [[stored(4, 11, 1)], 30_010],
    );
  });

  it('is well-formed if its batches ascend and have valid types', () => {
    for (const batches of [[ack(0, 0, 0)], [ack(0, 5, reject), ack(5, 6, accept, release)]])
      assert.ok(areWellFormed(batches, false));
    for (const batches of [
      [ack(1, 0, accept)],
      [ack(0, 5, accept), ack(4, 6, accept)],
      [ack(0, 2, accept, accept)],
      [ack(0, 0, -1)],
      [ack(0, 0, renew)],
    ])
      assert.ok(!areWellFormed(batches, false), JSON.stringify(batches));
    assert.ok(areWellFormed([ack(0, 0, renew)], true));
  });
});

describe('spans', () => {
  it('are not changed by an empty range or an earlier start', () => {
    const spans = new Spans(2);
    spans.extendTo(9);
    spans.startAt(1);
    assert.deepEqual(
      [spans.touching(5, 4), spans.isolate(5, 4), spans.all.length, spans.start],
      [[], [], 1, 2],
    );
  });
});
