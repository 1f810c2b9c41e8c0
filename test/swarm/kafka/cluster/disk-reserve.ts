import type { SimHost } from '../../../../src/env/sim/sim-host.ts';
import type { Simulation } from '../../../../src/env/sim/simulation.ts';
import type { Fault } from '../../faults.ts';

const CAPACITY_BYTES = 2 ** 40;
/** So large that space stays low after the first fault, and the brokers measure it often enough to notice short ones. */
const RESERVE_BYTES = Math.floor(CAPACITY_BYTES * 0.65);
/** Where producers, followers and coordinators are refused. */
const LIMITS_BYTES = [RESERVE_BYTES, RESERVE_BYTES, RESERVE_BYTES / 2, 4 * 2 ** 20];

function hasLargeReserve(sim: Simulation): boolean {
  return sim.random.branch('disk reserve').chance(0.4);
}

export function reserveSettings(sim: Simulation): Record<string, string> {
  return hasLargeReserve(sim) ? { 'streamkeeper.disk.reserve.bytes': String(RESERVE_BYTES) } : {};
}

/** The disks of some or all brokers are about to reach a limit within their reserve. */
export function disksAtReserve(sim: Simulation, hosts: readonly SimHost[]): Fault[] {
  const fault: Fault = {
    name: 'disks at their reserve',
    strike(random) {
      const share = random.chance(0.3) ? 1 : 0.4;
      const disks = hosts.filter(() => random.chance(share)).map(({ disk }) => disk);
      for (const disk of disks) {
        const limitBytes = LIMITS_BYTES[random.below(LIMITS_BYTES.length)] ?? 0;
        disk.faults.capacityBytes = disk.usedBytes() + Math.floor(limitBytes) + random.below(2000);
      }
      return () => {
        for (const { faults } of disks) faults.capacityBytes = CAPACITY_BYTES;
      };
    },
  };
  // Repeated, so that it strikes often among the many other faults.
  return hasLargeReserve(sim) ? Array.from({ length: 8 }, () => fault) : [];
}
