import { afterAll, afterEach, beforeAll, beforeEach, test, vi } from 'vitest';
import { defineTests } from './runner-cases.cjs';

defineTests({
  test,
  afterEach,
  hooks: { beforeAll, beforeEach, afterAll },
  timers: { fake: vi.useFakeTimers, advance: vi.advanceTimersByTime, restore: vi.useRealTimers },
});
