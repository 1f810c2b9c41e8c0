import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { maintenance } from '../kafka/maintenance/maintenance-run.ts';
import { Waits } from '../kafka/maintenance/waits.ts';
import { runSeed } from '../run-seed.ts';

describe('clients during planned operations', () => {
  for (const { seed, call, operation } of [
    { seed: 4, call: 1, operation: 'restart the controller' },
    { seed: 14, call: 2, operation: 'flush every record to slow disks' },
    { seed: 28, call: 3, operation: 'move replicas with a throttle' },
  ]) {
    it(`neither fail nor wait over 2 s: ${operation}`, async () => {
      const { failure, counts, script } = await runSeed(maintenance(), { seed, steps: 1, calls: [call] });

      assert.equal(failure, undefined, failure?.text);
      assert.match(String(script?.notes[0]), new RegExp(operation));
      assert.ok((counts.answers ?? 0) > 20, JSON.stringify(counts));
    });
  }
});

describe('the check of waits', () => {
  for (const hasEnded of [false, true]) {
    it(`rejects a call that ${hasEnded ? 'ends' : 'is pending'} after more than 2 s`, () => {
      const clock = { nowMs: 0 };
      const waits = new Waits(clock);
      waits.begin('a send');
      clock.nowMs = 2000;
      waits.begin('a commit');
      waits.judge();
      clock.nowMs++;
      if (hasEnded) waits.end('a send');

      assert.throws(() => waits.judge(), /bounded waits: a send began at 0 ms/);
    });
  }

  it('rejects a failed call', () => {
    const waits = new Waits({ nowMs: 0 });
    waits.fail('a send', new Error('refused'));

    assert.throws(() => waits.judge(), /no failed calls: a send failed with Error: refused/);
  });
});
