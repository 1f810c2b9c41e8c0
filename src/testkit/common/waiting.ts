import { AssertionError } from 'node:assert';
import { unlessAborted } from '../../base/abort.ts';
import { type Duration, millisecondsOf } from '../../base/duration.ts';
import { isRetriable, KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { Env } from '../../env/env.ts';
import { JAVASCRIPT, type Notation } from './notation.ts';

export interface WaitOptions {
  /** Timeout, in real time. Default: the cluster's `assertionTimeout` option, 4 s. */
  readonly within?: Duration;
}

/** Returns undefined if the condition holds, or else a description of the actual state. */
type Check = (signal: AbortSignal) => Promise<string | undefined> | string | undefined;

/** Number of initial checks without a delay. Most conditions hold within a few turns of the event loop. */
const QUICK_CHECKS = 3;
const MAX_PAUSE_MS = 25;
const POLL_MS = 10;
/** Minimum time allowed for the first check, however short the timeout. */
const MIN_CHECK_MS = 1000;

/** With any other operator, Jest prints a comparison of `undefined` with `undefined` around the message. */
export function assertionFailure(failure: string, recentEvents: readonly string[] = []): Error {
  const message = [failure, ...recentEvents].join('\n');
  return new AssertionError({ message, operator: 'fail', stackStartFn: assertionFailure });
}

/** Polls conditions until they hold. */
export class Waiting {
  readonly notation: Notation;
  private readonly env: Pick<Env, 'clock' | 'timers'>;
  private readonly timeoutMs: number;
  private readonly recentEvents: (() => readonly string[]) | undefined;

  /** `recentEvents` returns the lines that a failure's message ends with. */
  constructor(
    env: Pick<Env, 'clock' | 'timers'>,
    timeoutMs: number,
    recentEvents?: () => readonly string[],
    notation: Notation = JAVASCRIPT,
  ) {
    this.notation = notation;
    this.recentEvents = recentEvents;
    this.env = env;
    this.timeoutMs = timeoutMs;
  }

  /** On timeout, rejects with an AssertionError that includes `expected` and the last observed state. */
  async until(expected: string, check: Check, { within }: WaitOptions = {}): Promise<void> {
    const { clock, timers } = this.env;
    const withinMs = within === undefined ? this.timeoutMs : millisecondsOf(within, 'within');
    const endMs = clock.monotonicMs() + withinMs;
    const late = new AbortController();
    const timer = timers.after(Math.max(withinMs, MIN_CHECK_MS), () => late.abort());
    let seen: string | undefined = 'the cluster has not responded';
    try {
      for (let checks = 1; ; checks++) {
        seen = await unlessAborted(Promise.resolve(check(late.signal)), late.signal).catch(passing);
        if (seen === undefined) return;
        if (clock.monotonicMs() >= endMs) break;
        await this.pause(checks < QUICK_CHECKS ? 0 : Math.min(checks / QUICK_CHECKS, MAX_PAUSE_MS));
      }
    } catch (error) {
      if (!late.signal.aborted) throw error;
    } finally {
      timer.cancel();
    }
    throw assertionFailure(
      `${expected}${expected.includes('\n') ? '\n' : ', '}but after ${withinMs} ms ${seen}`,
      this.recentEvents?.(),
    );
  }

  /** Like `until`, for a condition that need not come true. Resolves to whether it did. */
  async atMost(timeoutMs: number, isDone: () => Promise<boolean> | boolean): Promise<boolean> {
    const { clock } = this.env;
    const endMs = clock.monotonicMs() + timeoutMs;
    while (!(await isDone())) {
      if (clock.monotonicMs() >= endMs) return false;
      await this.pause(POLL_MS);
    }
    return true;
  }

  pause(delayMs: number): Promise<void> {
    const { timers } = this.env;
    return new Promise((resolve) =>
      delayMs === 0 ? timers.soon(resolve) : void timers.after(delayMs, resolve),
    );
  }
}

/** Treats retriable errors, such as a temporarily missing leader, as a reason to keep waiting. */
function passing(error: unknown): string {
  if (error instanceof KafkaError && isRetriable(error)) return `the cluster reports: ${error.message}`;
  throw error;
}
