import { startingAt } from '../../../base/collections.ts';
import type { Random } from '../../../env/random.ts';
import type { BrokerPool } from './broker-pool.ts';
import type { BrokerNode } from './cluster-metadata.ts';
import type { Address } from './cluster-options.ts';
import type { ConnectCandidate } from './first-reachable.ts';

interface CandidateOptions {
  readonly random: Random;
  readonly pool: BrokerPool;
  readonly nodes: readonly BrokerNode[];
  readonly bootstrap: () => readonly Address[];
  readonly isImpatient: boolean;
  readonly isSpread: boolean;
}

/** Yields connected brokers (least loaded first), then other known brokers, then the bootstrap servers. */
export function* connectCandidates(options: CandidateOptions): Generator<ConnectCandidate, void> {
  const { random, pool, nodes, isImpatient, isSpread } = options;
  const way = (isBootstrap: boolean, connect: ConnectCandidate['connect']): ConnectCandidate => ({
    isBootstrap,
    connect: isImpatient ? async () => pool.ensureResponsive(await connect()) : connect,
  });
  const connected = startingAt(nodes, isSpread && nodes.length > 1 ? random.below(nodes.length) : 0)
    .map((node) => ({ node, load: pool.loadOf(node) }))
    .filter((entry): entry is { node: BrokerNode; load: number } => entry.load !== undefined)
    .sort((a, b) => a.load - b.load)
    .map(({ node }) => node);
  for (const node of connected) yield way(false, () => pool.toBroker(node, 'data'));
  const others = nodes.filter((node) => !connected.includes(node) && !pool.isBackingOff(node));
  while (others.length > 0)
    for (const node of others.splice(random.below(others.length), 1))
      yield way(false, () => pool.toBroker(node, 'data'));
  const bootstrap = options.bootstrap();
  if (bootstrap.length === 0) return;
  for (const address of startingAt(bootstrap, random.below(bootstrap.length)))
    yield way(true, () => pool.toBootstrap(address));
}

/** Whether more than one connected broker has the lowest load. */
export function hasEqualCandidates(pool: BrokerPool, nodes: Iterable<BrokerNode>): boolean {
  const [lowest, next] = [...nodes].flatMap((node) => pool.loadOf(node) ?? []).sort((a, b) => a - b);
  return next !== undefined && next === lowest;
}
