import { isProtocolAtLeast } from '../config/broker-defs/protocol-version.ts';

/** The inter-broker request versions for an `inter.broker.protocol.version`, as in Apache 3.9. */
export interface InterBrokerVersions {
  readonly leaderAndIsr: number;
  readonly stopReplica: number;
  readonly updateMetadata: number;
  readonly controlledShutdown: number;
  readonly alterPartition: number;
  readonly writeTxnMarkers: number;
  /** Whether topics have ids (KIP-516). */
  readonly topicIds: boolean;
  /** Whether an uncleanly elected leader is marked as recovering (KIP-704). */
  readonly leaderRecovery: boolean;
  /** Whether leaders change their ISRs through the controller (KIP-497), or else in ZooKeeper. */
  readonly isAlterPartitionSupported: boolean;
  /** Whether the cluster has finalized features (KIP-584). */
  readonly isFeatureVersioningSupported: boolean;
  /** Format version of the `/feature` znode. */
  readonly featureFormat: 1 | 2;
}

/** The protocol that introduced each request version, newest first. */
type Steps = readonly (readonly [protocol: string, version: number])[];

const leaderAndIsr: Steps = [
  ['3.4-IV0', 7],
  ['3.2-IV0', 6],
  ['2.8-IV1', 5],
  ['2.4-IV1', 4],
  ['2.4-IV0', 3],
  ['2.2-IV0', 2],
  ['1.0-IV0', 1],
];
const stopReplica: Steps = [
  ['3.4-IV0', 4],
  ['2.6-IV0', 3],
  ['2.4-IV1', 2],
  ['2.2-IV0', 1],
];
const updateMetadata: Steps = [
  ['3.4-IV0', 8],
  ['2.8-IV1', 7],
  ['2.4-IV1', 6],
  ['2.2-IV0', 5],
  ['1.0-IV0', 4],
  ['0.10.2-IV0', 3],
  ['0.10.0-IV1', 2],
  ['0.9.0', 1],
];
const controlledShutdown: Steps = [
  ['2.4-IV1', 3],
  ['2.2-IV0', 2],
  ['0.9.0', 1],
];
/**
 * Apache's broker negotiates this version with the controller. These are the releases that introduced each
 * one.
 */
const alterPartition: Steps = [
  ['3.5-IV1', 3],
  ['3.3-IV0', 2],
  ['3.2-IV0', 1],
];

export function interBrokerVersions(protocol: string): InterBrokerVersions {
  const choose = (steps: Steps): number =>
    steps.find(([from]) => isProtocolAtLeast(protocol, from))?.[1] ?? 0;
  return {
    leaderAndIsr: choose(leaderAndIsr),
    stopReplica: choose(stopReplica),
    updateMetadata: choose(updateMetadata),
    controlledShutdown: choose(controlledShutdown),
    alterPartition: choose(alterPartition),
    writeTxnMarkers: isProtocolAtLeast(protocol, '2.8-IV0') ? 1 : 0,
    topicIds: isProtocolAtLeast(protocol, '2.8-IV0'),
    leaderRecovery: isProtocolAtLeast(protocol, '3.2-IV0'),
    isAlterPartitionSupported: isProtocolAtLeast(protocol, '2.7-IV2'),
    isFeatureVersioningSupported: isProtocolAtLeast(protocol, '2.7-IV0'),
    featureFormat: isProtocolAtLeast(protocol, '3.3-IV0') ? 2 : 1,
  };
}
