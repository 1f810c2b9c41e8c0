import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Run } from '../../../src/lab/simulated/run.ts';
import { Runs } from '../../../src/lab/simulated/runs.ts';

test('a paused lab stays paused after a reset, and resumes for a lesson', async (t) => {
  t.mock.method(Run, 'open', async () => {
    const settings = { isPaused: false };
    const playback = { settings, set: (changes: object) => Object.assign(settings, changes) };
    return { playback, start() {}, close() {} };
  });
  const runs = new Runs({ nowMs: () => 0 } as never);
  await runs.restart(null);
  runs.current.playback.set({ isPaused: true });
  await runs.restart(null);
  assert.equal(runs.current.playback.settings.isPaused, true);
  await runs.restart('any lesson' as never);
  assert.equal(runs.current.playback.settings.isPaused, false);
});
