/** Events for servers that keep none. Observations are kept with the client, so that all its readers share them. */
import { addressOf } from '../../../base/address.ts';
import { getOrPut } from '../../../base/collections.ts';
import type { Env } from '../../../env/env.ts';
import type { EventHistory } from '../../../events/history.ts';
import type { Cluster } from '../../kafka/cluster/cluster.ts';
import type { ZooKeeperSecurity } from '../../zookeeper/core/security.ts';
import { fourLetterWord } from '../../zookeeper/four-letter-word.ts';
import { ClusterObserver, type ObservedBrokers } from './cluster-observer.ts';
import { EnsembleObserver, type ObservedServer } from './ensemble-observer.ts';
import { ObservedHistory } from './observed-history.ts';

/** How a server responded to the request for its events. */
interface Asked {
  readonly id: number | null;
  readonly status: 'read' | 'unsupported' | 'unreachable' | 'refused';
}

interface Ensemble {
  readonly servers: readonly { readonly host: string; readonly port: number }[];
  readonly security?: ZooKeeperSecurity | undefined;
}

export interface Derived {
  readonly history: EventHistory;
  /** Why the latest observation is incomplete. */
  readonly problem: string | undefined;
}

const CLUSTERS = new WeakMap<Cluster, ObservedHistory<ObservedBrokers>>();
/** By connect string. */
const ENSEMBLES = new WeakMap<Env, Map<string, ObservedHistory<readonly ObservedServer[]>>>();

const keepsNoEvents = ({ status }: Asked): boolean => status === 'unsupported';

/** Observes the brokers that keep no events. Returns undefined if there never was one. */
export async function deriveForBrokers(
  cluster: Cluster,
  asked: readonly Asked[],
  timeoutMs: number,
): Promise<Derived | undefined> {
  if (!CLUSTERS.has(cluster) && !asked.some(keepsNoEvents)) return undefined;
  const create = () => new ObservedHistory('broker', cluster.env.clock, new ClusterObserver());
  const observed = getOrPut(CLUSTERS, cluster, create);
  const idsOf = (wanted: Asked['status']): number[] =>
    asked.flatMap(({ id, status }) => (id !== null && status === wanted ? [id] : []));
  const brokers = { cluster, withoutEvents: idsOf('unsupported'), withEvents: idsOf('read'), timeoutMs };
  const problem = asked.some(keepsNoEvents) ? await observed.update(brokers) : undefined;
  return { history: observed.history, problem };
}

/** Like {@link deriveForBrokers}. `asked` has the order of `servers`. */
export async function deriveForEnsemble(
  env: Env,
  { servers, security }: Ensemble,
  asked: readonly Asked[],
  timeoutMs: number,
): Promise<Derived | undefined> {
  const connectString = servers.map(addressOf).join();
  const ensembles = getOrPut(
    ENSEMBLES,
    env,
    () => new Map<string, ObservedHistory<readonly ObservedServer[]>>(),
  );
  if (!ensembles.has(connectString) && !asked.some(keepsNoEvents)) return undefined;
  const create = () => new ObservedHistory('zookeeper', env.clock, new EnsembleObserver());
  const observed = getOrPut(ensembles, connectString, create);
  const subjects = servers.flatMap(({ host, port }, position): ObservedServer[] => {
    const result = asked[position]?.status;
    if (result !== 'unsupported' && result !== 'unreachable') return [];
    const status = async (): Promise<string | undefined> =>
      result === 'unreachable'
        ? undefined
        : fourLetterWord(env, host, port, 'srvr', security, undefined, timeoutMs);
    return [{ address: addressOf({ host, port }), position, status }];
  });
  return { history: observed.history, problem: await observed.update(subjects) };
}
