import assert from 'node:assert/strict';
import { it } from 'node:test';
import { levelOff, longestPause, type Point } from '../../compat/endurance/trends.ts';

const series = (valueAt: (minute: number) => number, minutes = 40): Point[] =>
  Array.from({ length: minutes * 4 + 1 }, (_, index) => [index / 4, valueAt(index / 4)]);

const isLevel = (valueAt: (minute: number) => number, minutes?: number): boolean | undefined =>
  levelOff(series(valueAt, minutes), { fraction: 0.1, amount: 2 })?.isLevel;

const sawtooth = (minute: number): number => 100 + 20 * (minute % 3);

it('the level-off rule fails a leak, also one that starts late or lies below a sawtooth', () => {
  assert.equal(
    isLevel((minute) => 100 + minute),
    false,
  );
  assert.equal(
    isLevel((minute) => 100 + 5 * Math.max(0, minute - 30)),
    false,
  );
  assert.equal(
    isLevel((minute) => sawtooth(minute) + 1.5 * minute),
    false,
  );
});

it('the level-off rule passes a sawtooth, growth in the warm-up, a short peak and a small amount', () => {
  assert.equal(isLevel(sawtooth), true);
  assert.equal(
    isLevel((minute) => Math.min(minute, 16)),
    true,
  );
  assert.equal(
    isLevel((minute) => (minute > 38 ? 500 : 100)),
    true,
  );
  assert.equal(
    isLevel((minute) => (minute > 30 ? 5 : 3)),
    true,
  );
});

it('the level-off rule reports the slope of a series that passes', () => {
  const trend = levelOff(
    series((minute) => 100 + minute / 4),
    { fraction: 0.1, amount: 0 },
  );
  assert.deepEqual([trend?.isLevel, trend?.perHour], [true, 15]);
});

it('the level-off rule does not judge a short series', () => {
  assert.equal(
    isLevel((minute) => minute, 27),
    undefined,
  );
  assert.equal(
    isLevel((minute) => minute, 28),
    false,
  );
  assert.equal(levelOff([], { fraction: 0.1, amount: 0 }), undefined);
});

it('the longest pause of a counter includes one at the start or the end', () => {
  assert.equal(longestPause(series((minute) => minute)), 0);
  assert.equal(longestPause(series((minute) => Math.max(minute, 5))), 5);
  assert.equal(longestPause(series((minute) => Math.min(minute, 37))), 3);
});
