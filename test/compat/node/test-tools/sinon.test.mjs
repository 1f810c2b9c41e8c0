import { after, afterEach, before, beforeEach, test } from 'node:test';
import sinon from 'sinon';
import { defineTests } from './runner-cases.cjs';

defineTests({
  test,
  afterEach,
  hooks: { before, beforeEach, after },
  timers: {
    fakeForImport: () => sinon.useFakeTimers(),
    // Node's sockets do not work while Sinon fakes `process.nextTick`.
    fake: () => sinon.useFakeTimers({ now: Date.now(), toNotFake: ['nextTick'] }),
    advance: (ms) => sinon.clock.tick(ms),
    restore: () => sinon.restore(),
  },
});
