import type { Timers } from '../../../env/timers.ts';
import { CallStorage } from '../../kafka/common/call-storage.ts';

/**
 * A handler that is still running this long after its code began to wait for a stop is taken to be blocked by
 * that wait. It cannot be known sooner: `stop().then(exit)` in a handler must wait for the complete stop.
 */
const BLOCKED_AFTER_MS = 2000;

/** The latest call of `eachMessage` or `eachBatch` for a batch. */
export interface HandlerCall {
  readonly owner: HandlerCalls;
  state: 'running' | 'blocked' | 'ended';
}

const current = new CallStorage<HandlerCall>();

/** Lets a consumer's handlers await `stop` and `disconnect`, which themselves wait for the handlers. */
export class HandlerCalls {
  private readonly timers: Timers;
  private readonly onBlocked: () => void;
  private readonly calls = new Set<HandlerCall>();

  /** `onBlocked` is called before a wait ends early. */
  constructor(timers: Timers, onBlocked: () => void) {
    this.timers = timers;
    this.onBlocked = onBlocked;
  }

  /** Whether a handler has yet to return. A batch can also be active because it waits for a commit. */
  get isAnyRunning(): boolean {
    return [...this.calls].some(({ state }) => state !== 'ended');
  }

  /**
   * Runs the calls for one batch in one context, which is faster than a context per message. `work` sets the
   * state to `running` before each call, and to `ended` when the call has settled.
   */
  async within(work: (call: HandlerCall) => Promise<void>): Promise<void> {
    const call: HandlerCall = { owner: this, state: 'ended' };
    this.calls.add(call);
    current.hold();
    try {
      await current.run(call, work, call);
    } finally {
      current.release();
      this.calls.delete(call);
    }
  }

  /** Returns a promise that settles with `end`, except for a handler that is blocked by waiting for it. */
  withoutDeadlock(end: Promise<void>): Promise<void> {
    return new PromisePerWaiter(end, () => this.waitFor(end));
  }

  private waitFor(end: Promise<void>): Promise<void> {
    const call = current.getStore();
    if (call?.owner !== this || call.state === 'ended') return end;
    return new Promise((resolve, reject) => {
      let isReleased = false;
      const timer = this.timers.after(call.state === 'blocked' ? 0 : BLOCKED_AFTER_MS, () => {
        if (call.state === 'ended') return;
        call.state = 'blocked';
        isReleased = true;
        this.onBlocked();
        resolve();
      });
      void end
        .then(resolve, (error: unknown) => {
          // Nobody waits any more, so this is an unhandled rejection, as for a stop that is not awaited.
          if (isReleased) throw error;
          reject(error);
        })
        .finally(() => timer.cancel());
    });
  }
}

/**
 * Calls `wait` in the asynchronous context of each waiter. A handler may pass the promise of its `stop` to
 * other code, and the reverse, so the context of the call to `stop` does not tell who waits.
 */
class PromisePerWaiter extends Promise<void> {
  static override readonly [Symbol.species] = Promise;
  readonly #wait: () => Promise<void>;

  constructor(end: Promise<void>, wait: () => Promise<void>) {
    super((resolve) => resolve(end));
    this.#wait = wait;
  }

  // biome-ignore lint/suspicious/noThenProperty: `await` calls this method of a subclass of Promise.
  override then<A = void, B = never>(
    onResolved?: ((value: undefined) => A | PromiseLike<A>) | null,
    onRejected?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    // The returned promise carries the error.
    void super.then(undefined, () => undefined);
    return (this.#wait() as Promise<undefined>).then(onResolved, onRejected);
  }
}
