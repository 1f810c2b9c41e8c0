import { after, afterEach, before, beforeEach, mock, test } from 'node:test';
import { defineTests } from './runner-cases.cjs';

defineTests({
  test,
  afterEach,
  hooks: { before, beforeEach, after },
  timers: {
    fake: () => mock.timers.enable({ now: Date.now() }),
    advance: (ms) => mock.timers.tick(ms),
    restore: () => mock.timers.reset(),
  },
});
