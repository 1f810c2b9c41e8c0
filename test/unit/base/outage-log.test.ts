import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { OutageLog } from '../../../src/base/outage-log.ts';
import type { Log } from '../../../src/env/log.ts';
import { VirtualTime } from '../../support/virtual-time.ts';

const INTERVAL_MS = 300_000;
const DAY_MS = 86_400_000;

function setUp({ isCommand = false } = {}) {
  const clock = new VirtualTime();
  const lines: string[] = [];
  const log = { warn: (text: string) => void lines.push(text) } as Log;
  const env = isCommand ? { clock, log: {} as Log, waitLog: log } : { clock, log };
  return { clock, lines, outages: new OutageLog(env), otherClient: new OutageLog(env) };
}

describe('OutageLog', () => {
  it('warns when a server has failed for 10 s', () => {
    const { clock, lines, outages } = setUp();
    for (const ms of [0, 9999, 1]) {
      clock.advance(ms);
      outages.failed('broker', 'refused');
    }
    assert.deepEqual(lines, ['broker is unavailable (3 failures in 10 s): refused']);
  });

  it('repeats a warning after five minutes', () => {
    const { clock, lines, outages } = setUp();
    const counts = [0, INTERVAL_MS - 1, 1].map((ms) => {
      clock.advance(ms);
      outages.waiting('topic', 'no leader', 12_000);
      return lines.length;
    });
    assert.deepEqual(counts, [1, 1, 2]);
  });

  it('repeats a warning in a command only if the cause has changed', () => {
    const { clock, lines, outages } = setUp({ isCommand: true });
    for (const cause of ['missing', 'missing', 'no leader']) {
      outages.waiting('topic', cause, 12_000);
      clock.advance(INTERVAL_MS);
    }
    assert.deepEqual(lines, [
      'topic is unavailable (waited 12 s): missing',
      'topic is unavailable (waited 12 s): no leader',
    ]);
  });

  it('logs a wait and its end once for all clients of a log', () => {
    const { lines, outages, otherClient } = setUp();
    for (const client of [outages, otherClient]) client.waiting('topic', 'missing', 12_000);
    for (const client of [outages, otherClient]) client.waitEnded('topic');
    assert.deepEqual(lines, ['topic is unavailable (waited 12 s): missing', 'topic is available now']);
  });

  it('forgets a warning that is more than a day old', () => {
    for (const [ageMs, isKept] of [
      [DAY_MS, true],
      [DAY_MS + 1, false],
    ] as const) {
      const { clock, lines, outages } = setUp();
      outages.failed('old', 'timeout', 10_000);
      clock.advance(ageMs);
      outages.failed('new', 'timeout', 10_000);
      outages.connected('old');
      assert.equal(lines.includes('old is available again'), isKept);
    }
  });
});
