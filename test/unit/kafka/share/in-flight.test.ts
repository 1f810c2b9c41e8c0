import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import {
  combineBatches,
  isDone,
  type StateBatch,
} from '../../../../src/kafka/coordinator/share/state-batches.ts';
import { AcknowledgeType } from '../../../../src/kafka/share/acknowledgements.ts';
import { InFlight } from '../../../../src/kafka/share/in-flight.ts';

const settings = {
  shareRecordLockDurationMs: 100,
  shareDeliveryCountLimit: 4,
  sharePartitionMaxRecordLocks: 20,
  shareRenewAcknowledgeEnable: true,
};
const moment = { nowMs: 0, settings };
const batch = (first: number, last: number, isAborted = false) => ({ first, last, isAborted });
const wish = (memberId: string, maxRecords = 500) => ({
  memberId,
  maxRecords,
  isStrict: false,
  batchSize: 500,
});
const offsets = (first: number, last: number) =>
  Array.from({ length: last - first + 1 }, (_, at) => first + at);

function take(
  inFlight: InFlight,
  log: readonly ReturnType<typeof batch>[],
  asked = wish('ann'),
  at = moment,
) {
  const offset = inFlight.nextOffset(settings) ?? Infinity;
  const read = log.filter(({ last }) => last >= offset);
  return inFlight.acquire(asked, offset, read, at);
}

test('state batches in any order give, for every offset, the state with the most deliveries', () => {
  const { random } = new Simulation({ seed: 1 });
  for (let round = 0; round < 300; round++) {
    const drawn = Array.from({ length: random.below(12) }, () => {
      const firstOffset = random.below(30);
      const [deliveryState, deliveryCount] = [2 * random.below(3), random.below(3)];
      return { firstOffset, lastOffset: firstOffset + random.below(8), deliveryState, deliveryCount };
    });
    const start = random.below(10) - 1;
    const combined = combineBatches(combineBatches([], drawn.slice(0, 4), -1), drawn.slice(4), start);
    const ranks = (batches: readonly StateBatch[], offset: number) =>
      batches
        .filter(({ firstOffset, lastOffset }) => firstOffset <= offset && offset <= lastOffset)
        .map(({ deliveryCount, deliveryState }) => 10 * deliveryCount + deliveryState);
    for (const offset of offsets(0, 40)) {
      const expected = offset < start ? [] : ranks(drawn, offset).sort((one, other) => other - one);
      assert.deepEqual(ranks(combined, offset), expected.slice(0, 1));
    }
    assert.deepEqual(combineBatches(combined, drawn, start), combined);
  }
});

test('what compaction has taken is skipped, also when it was delivered before', () => {
  const inFlight = new InFlight(0, [{ firstOffset: 2, lastOffset: 3, deliveryState: 0, deliveryCount: 1 }]);
  const log = [batch(3, 4), batch(7, 8), batch(5_000_000_000, 5_000_000_001)];
  const ranges = take(inFlight, log, wish('ann', 6));
  assert.deepEqual(ranges.map(Object.values), [
    [3, 3, 2],
    [4, 8, 1],
  ]);
  const accepted = [{ firstOffset: 3, lastOffset: 8, acknowledgeTypes: [1, 1, 0, 0, 1, 1] }];
  assert.equal(inFlight.acknowledge('ann', accepted, moment), undefined);
  assert.deepEqual(take(inFlight, log).map(Object.values), [[5_000_000_000, 5_000_000_001, 1]]);
  assert.equal(inFlight.unwritten().startOffset, 5_000_000_000);
});

test('a batch of very many records is not acquired whole', () => {
  const [range] = take(new InFlight(0, []), [batch(0, 999_999)]);
  assert.ok(range !== undefined && range.lastOffset < 20_000);
});

/**
 * Members fetch and acknowledge at random while locks expire and leaders change. Returns the first violated
 * rule.
 */
function brokenRule(seed: number): string | undefined {
  const { random } = new Simulation({ seed });
  const log = offsets(0, 24).map((at) => batch(4 * at, 4 * at + random.below(4), random.below(6) === 0));
  const aborted = new Set(
    log.filter(({ isAborted }) => isAborted).flatMap(({ first, last }) => offsets(first, last)),
  );
  const stored = { start: 0, batches: [] as StateBatch[] };
  const locks = new Map<number, { memberId: string; untilMs: number; count: number }>();
  /** Accepted, or delivered for the last time; `closed` once that is durable. */
  const [finished, closed] = [new Set<number>(), new Set<number>()];
  let inFlight = new InFlight(0, []);
  for (let nowMs = 0; stored.start <= (log.at(-1)?.last ?? 0); nowMs += 5) {
    if (nowMs > 100_000) return 'it does not end';
    const [now, memberId] = [{ nowMs, settings }, `member ${random.below(3)}`];
    inFlight.expireLocks(now);
    const asked = { ...wish(memberId, 1 + random.below(8)), isStrict: random.below(2) === 0 };
    for (const { firstOffset, lastOffset, deliveryCount: count } of take(inFlight, log, asked, now)) {
      for (const offset of offsets(firstOffset, lastOffset)) {
        if ((locks.get(offset)?.untilMs ?? 0) > nowMs) return 'acquired by two';
        if (closed.has(offset)) return 'delivered after its end';
        if (aborted.has(offset)) return 'delivered although aborted';
        if (count > settings.shareDeliveryCountLimit) return 'delivered too often';
        locks.set(offset, { memberId, untilMs: nowMs + settings.shareRecordLockDurationMs, count });
        if (count === settings.shareDeliveryCountLimit) finished.add(offset);
      }
    }
    for (const [offset, lock] of locks) {
      if (lock.memberId !== memberId || lock.untilMs <= nowMs || random.below(3) === 0) continue;
      const type = random.below(3) === 0 ? AcknowledgeType.release : AcknowledgeType.accept;
      const said = [{ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [type] }];
      if (inFlight.acknowledge(memberId, said, now) !== undefined) return 'a holder is refused';
      if (type === AcknowledgeType.accept) finished.add(offset);
      locks.delete(offset);
    }
    if (random.below(2) === 0) {
      const { change, startOffset, stateBatches } = inFlight.unwritten();
      stored.start = startOffset;
      stored.batches = combineBatches(stored.batches, stateBatches, startOffset);
      inFlight.written(change);
      const done = stored.batches.filter(({ deliveryState }) => isDone(deliveryState));
      for (const offset of offsets(0, startOffset - 1)) closed.add(offset);
      for (const offset of done.flatMap(({ firstOffset, lastOffset }) => offsets(firstOffset, lastOffset)))
        closed.add(offset);
    } else if (random.below(15) === 0) {
      inFlight = new InFlight(stored.start, stored.batches);
      locks.clear();
    }
  }
  const all = log.flatMap(({ first, last }) => offsets(first, last));
  return all.every((offset) => aborted.has(offset) || finished.has(offset)) ? undefined : 'lost';
}

test('no record is acquired by two, delivered after its end or lost, whatever members and leaders do', () => {
  for (let seed = 1; seed <= 40; seed++) {
    const broken = brokenRule(seed);
    assert.equal(broken, undefined, `seed ${seed}: ${broken}`);
  }
});
