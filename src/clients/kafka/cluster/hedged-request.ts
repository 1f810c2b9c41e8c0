import type { Env } from '../../../env/env.ts';
import type { BrokerPool, OpenConnection } from './broker-pool.ts';
import type { BrokerNode } from './cluster-metadata.ts';

/** Far longer than a healthy broker needs for a lookup, also across regions. */
const HEDGE_AFTER_MS = 500;

interface HedgeOptions<T> {
  readonly env: Env;
  readonly pool: BrokerPool;
  readonly brokers: ReadonlyMap<number, BrokerNode>;
  /** The connection that has the request. */
  readonly open: OpenConnection;
  readonly askAgain: (nodeId: number) => Promise<T>;
}

/**
 * Sends a request to one more broker if its response is late, and returns the first response. Nothing else
 * tells an idle connection to a frozen broker from a healthy one. Only the original request can fail the call.
 */
export function hedged<T>(response: Promise<T>, options: HedgeOptions<T>): Promise<T> {
  const { env, askAgain } = options;
  return new Promise((resolve, reject) => {
    const timer = env.timers.after(HEDGE_AFTER_MS, () => {
      const nodeId = otherBroker(options)?.id;
      if (nodeId === undefined) return;
      askAgain(nodeId).then(resolve, (error: unknown) =>
        env.log.debug('a lookup failed on a second broker', { nodeId, error }),
      );
    });
    const cancel = (): void => timer.cancel();
    response.then(cancel, cancel);
    response.then(resolve, reject);
  });
}

/** Prefers the connected broker with the fewest requests in flight. */
function otherBroker({ env, pool, brokers, open }: HedgeOptions<unknown>): BrokerNode | undefined {
  const others = [...brokers.values()].filter(
    (node) => !pool.isConnectionTo(node, open) && !pool.isBackingOff(node),
  );
  const loads = others.map((node) => pool.loadOf(node) ?? Number.POSITIVE_INFINITY);
  const lowest = Math.min(...loads);
  const best = others.filter((_, index) => loads[index] === lowest);
  return best.length === 0 ? undefined : best[env.random.below(best.length)];
}
