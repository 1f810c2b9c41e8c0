/** Kafka 4's features (KIP-1022). Here their levels follow from the broker's settings. */

import type { BrokerConfig } from './broker-config.ts';
import { servesShareGroups } from './share-state-topic.ts';

export interface FeatureLevel {
  /** 0 if the feature is off. */
  readonly level: number;
  /** Why UpdateFeatures cannot set another level. */
  readonly reason: string;
}

const PROTOCOLS = 'group.coordinator.rebalance.protocols';

function bySetting(level: number, remedy: string): FeatureLevel {
  return { level, reason: `The level follows from the brokers' settings: ${remedy}, and restart them.` };
}

function unsupported(reason: string): FeatureLevel {
  return { level: 0, reason };
}

/**
 * Returns the features by name, or undefined unless `streamkeeper.api.versions` is 4.3. They are never written
 * to ZooKeeper, because an Apache 3.9 broker exits on an unknown feature. `metadata.version` must stay off:
 * `streamkeeper doctor` and other tools recognize a KRaft cluster by it.
 */
export function featureLevels(config: BrokerConfig): ReadonlyMap<string, FeatureLevel> | undefined {
  if (config.streamkeeperApiVersions !== '4.3') return undefined;
  const protocol = (name: string, isOn: boolean) =>
    isOn ? bySetting(1, `remove ${name} from ${PROTOCOLS}`) : bySetting(0, `add ${name} to ${PROTOCOLS}`);
  const noKraft = unsupported(
    'This cluster has no KRaft quorum or metadata log: Streamkeeper keeps its metadata in ZooKeeper.',
  );
  return new Map([
    ['group.version', protocol('consumer', config.groupCoordinatorRebalanceProtocols.includes('consumer'))],
    ['share.version', protocol('share', servesShareGroups(config))],
    [
      'transaction.version',
      config.streamkeeperTransactionsV2 === 'on'
        ? bySetting(2, 'set streamkeeper.transactions.v2=served for level 0')
        : bySetting(0, 'set streamkeeper.transactions.v2=on for level 2'),
    ],
    ['metadata.version', noKraft],
    ['kraft.version', noKraft],
    [
      'streams.version',
      unsupported(
        'The streams group protocol is not supported: run Kafka Streams with group.protocol=classic.',
      ),
    ],
    ['eligible.leader.replicas.version', unsupported('Eligible leader replicas are not supported.')],
  ]);
}
