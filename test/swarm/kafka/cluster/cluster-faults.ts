import type { Simulation } from '../../../../src/env/sim/simulation.ts';
import {
  brokenConnections,
  clockJumps,
  descriptorExhaustion,
  endsWithinDiskCalls,
  type Fault,
  failedSyncs,
  fullDisks,
  isolations,
  jointPowerLosses,
  lostResponses,
  partitions,
  powerLosses,
  processKills,
  processPauses,
  slowDisks,
  slowLinks,
  stalledDisks,
  unwritableDirectories,
} from '../../faults.ts';
import { disksAtReserve } from './disk-reserve.ts';
import { chosenBrokerFailures, depositions, logDirFailures, restarts, sessionCuts } from './faults.ts';
import { type Brokers, ZK_DATA_DIR, type ZooKeeperServers } from './servers.ts';
import type { Durability } from './shape.ts';
import type { ZooKeeperTap } from './zookeeper-tap.ts';

/** All faults of a cluster. */
export function clusterFaults(parts: {
  sim: Simulation;
  durability: Durability;
  hasJointPowerLosses?: boolean | undefined;
  tap: ZooKeeperTap;
  brokers: Brokers;
  zooKeepers: ZooKeeperServers;
  /** Called when a machine loses power with unflushed records. */
  powerLost: (broker: number) => void;
}): Fault[] {
  const { sim, tap, durability } = parts;
  const brokers = parts.brokers.servers;
  const zooKeepers = parts.zooKeepers.servers;
  const names = [...sim.network.hosts.keys()];
  const zooKeeperNames = zooKeepers.map(({ name }) => name);
  const brokerNames = brokers.map(({ name }) => name);
  const hosts = [...brokers, ...zooKeepers].map(({ host }) => host);
  const random = sim.random.fork();
  const anyBroker = () => brokers[random.below(brokers.length)];
  const controller = () => (tap.controller === undefined ? undefined : brokers[tap.controller]);
  const leader = () => {
    const led = [...tap.states.values()].filter((state) => state.leader >= 0);
    return brokers[led[random.below(Math.max(1, led.length))]?.leader ?? -1];
  };
  const losesPower = (server: { name: string }): void => {
    if (durability === 'power losses, nothing flushed') parts.powerLost(brokerNames.indexOf(server.name));
  };
  const mayLosePower = durability !== 'process crashes';
  const falls = { brokers, mayLosePower, losesPower };
  const machines = mayLosePower ? [powerLosses(brokers, losesPower)] : [];
  return [
    processKills(brokers),
    ...machines,
    ...(parts.hasJointPowerLosses ? jointPowerLosses(sim, [...brokers, ...zooKeepers]) : []),
    restarts(sim, brokers),
    logDirFailures(brokers, parts.brokers.logDirs),
    chosenBrokerFailures(sim, { name: 'controller falls', choose: controller }, falls),
    chosenBrokerFailures(sim, { name: 'leader falls', choose: leader }, falls),
    sessionCuts(sim, { name: 'zombie controller', choose: controller }, zooKeeperNames),
    sessionCuts(sim, { name: 'session cut', choose: anyBroker }, zooKeeperNames),
    depositions(sim, zooKeeperNames),
    processKills(zooKeepers),
    powerLosses(zooKeepers),
    partitions(sim, brokerNames, false),
    partitions(sim, brokerNames, true),
    partitions(sim, names, false),
    partitions(sim, names, true),
    isolations(sim, names),
    slowLinks(sim, names),
    slowLinks(sim, brokerNames),
    brokenConnections(sim, names),
    slowDisks(hosts),
    fullDisks(hosts),
    ...disksAtReserve(
      sim,
      brokers.map(({ host }) => host),
    ),
    clockJumps(hosts),
    endsWithinDiskCalls(brokers, mayLosePower ? losesPower : undefined),
    endsWithinDiskCalls(zooKeepers, () => {}),
    processPauses(brokers.map(({ host }) => host)),
    processPauses(hosts),
    lostResponses(sim, zooKeeperNames, brokerNames),
    lostResponses(sim, brokerNames, names),
    stalledDisks(hosts),
    descriptorExhaustion(hosts),
    ...(durability === 'power losses, each record flushed' ? [failedSyncs(brokers)] : []),
    unwritableDirectories(
      zooKeepers.map(({ host }) => host),
      [ZK_DATA_DIR, `${ZK_DATA_DIR}/version-2`],
    ),
  ];
}
