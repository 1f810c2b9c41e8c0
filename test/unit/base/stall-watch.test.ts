import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type Pending,
  reportingStall,
  STALL_WARNING_MS,
  watchForStalls,
} from '../../../src/base/stall-watch.ts';
import type { Env } from '../../../src/env/env.ts';
import { VirtualTime } from '../../support/virtual-time.ts';

function setUp({ isCommand = true } = {}) {
  const time = new VirtualTime();
  const lines: string[] = [];
  const log = { warn: (text: string) => lines.push(text) };
  const env = { clock: time, timers: time, log, waitLog: isCommand ? log : undefined } as unknown as Env;
  const pending: Pending[] = [
    { id: {}, stalled: () => lines.push('stalled'), ended: () => lines.push('ended') },
  ];
  return { time, lines, env, pending };
}

describe('watchForStalls', () => {
  for (const [pendingMs, before, after] of [
    [2999, [], []],
    [3000, ['stalled'], ['ended']],
    [9000, ['stalled'], ['ended']],
  ] as const) {
    it(`reports a stall and its end once, from the limit on: pending for ${pendingMs} of 3000 ms`, () => {
      const { time, lines, env, pending } = setUp();
      watchForStalls(env, 3000, () => pending);
      time.advance(pendingMs);
      assert.deepEqual(lines.splice(0), before);
      pending.pop();
      time.advance(5000);
      assert.deepEqual(lines, after);
    });
  }

  it('reports an end since the last check when it is canceled, and leaves no timer', () => {
    const { time, lines, env, pending } = setUp();
    const watch = watchForStalls(env, 3000, () => pending);
    time.advance(3000);
    pending.pop();
    watch?.cancel();
    assert.deepEqual(lines, ['stalled', 'ended']);
    assert.equal(time.timersSet, 0);
  });

  it('sets no timer outside a command', () => {
    const { time, env, pending } = setUp({ isCommand: false });
    watchForStalls(env, 3000, () => pending);
    assert.equal(time.timersSet, 0);
  });
});

describe('reportingStall', () => {
  it('reports a late response and its arrival', async () => {
    const { time, lines, env } = setUp();
    const response = reportingStall(env, 'registry', Promise.resolve('schema'));
    time.advance(STALL_WARNING_MS);
    assert.equal(await response, 'schema');
    assert.match(
      lines.join('\n'),
      /^registry is unavailable \(waited 12 s\): no response.*\nregistry is available again$/,
    );
    assert.equal(time.timersSet, 0);
  });

  it('returns the same promise outside a command', () => {
    const response = Promise.resolve();
    assert.equal(reportingStall(setUp({ isCommand: false }).env, 'registry', response), response);
  });
});
