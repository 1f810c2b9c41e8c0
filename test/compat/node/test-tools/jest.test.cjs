const { defineTests } = require('./runner-cases.cjs');

defineTests({
  test,
  afterEach,
  hooks: { beforeAll, beforeEach, afterAll },
  timers: { fake: jest.useFakeTimers, advance: jest.advanceTimersByTime, restore: jest.useRealTimers },
});
