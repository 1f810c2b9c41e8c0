import type { Timer, Timers } from '../../../env/timers.ts';
import { AuthenticationError } from '../network/authentication-error.ts';
import { NetworkError } from '../network/network-error.ts';
import type { OpenConnection } from './broker-pool.ts';

/** One way into a cluster. */
export interface ConnectCandidate {
  /** Only these are named when all fail: they are what the user has given. */
  readonly isBootstrap: boolean;
  connect(): Promise<OpenConnection>;
}

/**
 * Takes the next way when one has failed, and with `headStartMs` also beside one that has not answered for so long, as RFC 8305
 * does with the addresses of a host. Those that lose go on: their connections are the pool's.
 */
export function firstReachable(
  timers: Timers,
  candidates: Iterator<ConnectCandidate, void>,
  headStartMs: number | undefined,
): Promise<OpenConnection> {
  const failures: string[] = [];
  let pending = 0;
  let isDecided = false;
  let headStart: Timer | undefined;
  return new Promise((resolve, reject) => {
    const decide = <T>(settle: (outcome: T) => void, outcome: T): void => {
      isDecided = true;
      headStart?.cancel();
      settle(outcome);
    };
    const failed = (way: ConnectCandidate, error: unknown): void => {
      pending--;
      if (isDecided) return;
      if (isOfOneBroker(error)) {
        if (way.isBootstrap) failures.push(error.message);
        takeNext();
      } else decide(reject, error);
    };
    const takeNext = (): void => {
      headStart?.cancel();
      const { done, value: way } = candidates.next();
      if (done) {
        const text = `no broker of bootstrapServers answers: ${failures.join('; ')}`;
        if (pending === 0) reject(new NetworkError('unreachable', text));
        return;
      }
      pending++;
      if (headStartMs !== undefined) headStart = timers.after(headStartMs, takeNext);
      way.connect().then(
        (open) => decide(resolve, open),
        (error: unknown) => failed(way, error),
      );
    };
    takeNext();
  });
}

/** Whether another broker is worth a try. After a refused login none is, as with Apache's clients. */
function isOfOneBroker(error: unknown): error is NetworkError {
  return error instanceof NetworkError && !(error instanceof AuthenticationError);
}
