import type { SimHost } from '../../src/env/sim/sim-host.ts';
import type { SimRandom } from '../../src/env/sim/sim-random.ts';
import type { Simulation } from '../../src/env/sim/simulation.ts';
import type { SupervisedServer } from '../../src/env/sim/supervised-server.ts';

/** A temporary fault. */
export interface Fault {
  readonly name: string;
  /** Injects the fault. Returns the function that ends it, or undefined if it cannot be injected now. */
  strike(random: SimRandom): (() => void) | undefined;
}

type AnyServer = Pick<
  SupervisedServer<unknown>,
  'name' | 'host' | 'kill' | 'losePower' | 'bringUp' | 'isServing'
>;

function pick<T>(random: SimRandom, from: readonly T[]): T | undefined {
  return from.length === 0 ? undefined : from[random.below(from.length)];
}

function runningOf(servers: readonly AnyServer[]): AnyServer[] {
  return servers.filter((server) => server.host.isUp);
}

/** The process is killed; what it wrote stays in the page cache. */
export function processKills(servers: readonly AnyServer[]): Fault {
  return {
    name: 'kill',
    strike(random) {
      const server = pick(random, runningOf(servers));
      server?.kill();
      return server === undefined ? undefined : () => server.bringUp();
    },
  };
}

/**
 * Kills a process inside one of its next disk calls: usually while it serves, otherwise among the many calls
 * of its next startup. `powerLost` is called for power losses; without it only processes crash.
 */
export function endsWithinDiskCalls(
  servers: readonly AnyServer[],
  powerLost?: (server: { readonly name: string }) => void,
): Fault {
  return {
    name: 'end within a disk call',
    strike(random) {
      const server = pick(random, runningOf(servers));
      if (server === undefined) return undefined;
      const calls = random.below(random.chance(0.5) ? 8 : 200);
      const callOff = server.host.disk.crashWithin(calls, () => {
        if (powerLost === undefined || random.chance(0.5)) {
          server.kill();
        } else {
          powerLost(server);
          server.losePower();
        }
      });
      if (random.chance(0.3)) {
        server.kill();
        server.bringUp();
      }
      return () => {
        callOff();
        server.bringUp();
      };
    },
  };
}

/** Pauses a process, as a debugger, a full swap or a migration would. Its operating system keeps running. */
export function processPauses(hosts: readonly SimHost[]): Fault {
  return {
    name: 'standstill',
    strike(random) {
      const host = pick(
        random,
        hosts.filter(({ isUp }) => isUp),
      );
      return host?.suspend();
    },
  };
}

/** The machine loses power: unsynced writes are lost or torn. `at` is called first. */
export function powerLosses(
  servers: readonly AnyServer[],
  at: (server: { readonly name: string }) => void = () => {},
): Fault {
  return {
    name: 'power loss',
    strike(random) {
      const server = pick(random, runningOf(servers));
      if (server === undefined) return undefined;
      at(server);
      server.losePower();
      return () => server.bringUp();
    },
  };
}

/** The current leader crashes, or is isolated from the other servers. */
export function leaderFailures(
  sim: Simulation,
  servers: readonly AnyServer[],
  leads: (server: AnyServer) => boolean,
): Fault {
  return {
    name: 'leader falls',
    strike(random) {
      const leader = servers.find((server) => server.host.isUp && leads(server));
      if (leader === undefined) return undefined;
      const kind = random.below(3);
      if (kind === 2) {
        const others = servers.map(({ name }) => name).filter((name) => name !== leader.name);
        sim.network.partition([leader.name], others);
        return () => sim.network.heal();
      }
      if (kind === 1) leader.losePower();
      else leader.kill();
      return () => leader.bringUp();
    },
  };
}

/**
 * Any set of machines loses power at the same moment: all of them, or a random half. A run uses half of its faults, so there
 * are several copies.
 */
export function jointPowerLosses(sim: Simulation, servers: readonly AnyServer[]): Fault[] {
  let nextMs = 0;
  const fault: Fault = {
    name: 'power loss of several',
    strike(random) {
      if (sim.nowMs < nextMs) return undefined;
      // The servers need time to return and acknowledge writes, or there would be nothing to lose.
      nextMs = sim.nowMs + random.between(0, 20_000);
      const share = random.chance(0.5) ? 1 : 0.5;
      return rackPowerLosses(servers.filter(() => random.chance(share))).strike(random);
    },
  };
  return Array.from({ length: 8 }, () => fault);
}

/** All machines lose power together. */
export function rackPowerLosses(servers: readonly AnyServer[]): Fault {
  return {
    name: 'power loss of all',
    strike() {
      const running = runningOf(servers);
      for (const server of running) server.losePower();
      if (running.length === 0) return undefined;
      return () => {
        for (const server of running) server.bringUp();
      };
    },
  };
}

/** Splits the network in two; with `oneWay`, packets still pass in one direction. */
export function partitions(sim: Simulation, names: readonly string[], oneWay: boolean): Fault {
  return {
    name: oneWay ? 'one-way partition' : 'partition',
    strike(random) {
      const left = names.filter(() => random.chance(0.5));
      const right = names.filter((name) => !left.includes(name));
      if (left.length === 0 || right.length === 0) return undefined;
      if (oneWay) sim.network.blockOneWay(left, right);
      else sim.network.partition(left, right);
      return () => sim.network.heal();
    },
  };
}

/** One machine is cut off from all others. */
export function isolations(sim: Simulation, names: readonly string[]): Fault {
  return {
    name: 'isolation',
    strike(random) {
      const name = pick(random, names);
      if (name === undefined) return undefined;
      sim.network.isolate(name);
      return () => sim.network.heal();
    },
  };
}

/** Some paths between machines become slow, so that connections overtake each other. */
export function slowLinks(sim: Simulation, names: readonly string[]): Fault {
  return {
    name: 'slow links',
    strike(random) {
      const maxDelayMs = 5 + random.below(random.chance(0.2) ? 2000 : 200);
      const slowed: [string, string][] = [];
      for (const from of names) {
        for (const to of names) if (from !== to && random.chance(0.3)) slowed.push([from, to]);
      }
      for (const [from, to] of slowed) sim.network.setLink(from, to, { maxDelayMs });
      return () => {
        for (const [from, to] of slowed) sim.network.setLink(from, to, { maxDelayMs: 1 });
      };
    },
  };
}

/** Unrecoverable packet loss: connections occasionally break in the middle of a transfer. */
export function brokenConnections(sim: Simulation, names: readonly string[]): Fault {
  return {
    name: 'broken connections',
    strike(random) {
      const resetProbability = random.between(0.002, 0.05);
      const setAll = (probability: number): void => {
        sim.network.conditions.resetProbability = probability;
        for (const from of names) {
          for (const to of names) {
            if (from !== to) sim.network.setLink(from, to, { resetProbability: probability });
          }
        }
      };
      setAll(resetProbability);
      return () => setAll(0);
    },
  };
}

/** Connections break after a request is executed and before its response arrives. */
export function lostResponses(
  sim: Simulation,
  servers: readonly string[],
  clients: readonly string[],
): Fault {
  return {
    name: 'lost answers',
    strike(random) {
      const server = pick(random, servers);
      const client = pick(random, clients);
      if (server === undefined || client === undefined || server === client) return undefined;
      sim.network.blockOneWay([server], [client]);
      return () => {
        sim.network.breakConnections([server], [client]);
        sim.network.setLink(server, client, { blocked: false });
      };
    },
  };
}

/** Syncs take long. */
export function slowDisks(hosts: readonly SimHost[]): Fault {
  return {
    name: 'slow fsync',
    strike(random) {
      const host = pick(random, hosts);
      if (host === undefined) return undefined;
      const { faults } = host.disk;
      faults.minSyncMs = random.below(50);
      faults.maxSyncMs = faults.minSyncMs + 1 + random.below(random.chance(0.2) ? 3000 : 300);
      return () => {
        faults.minSyncMs = 0.05;
        faults.maxSyncMs = 2;
      };
    },
  };
}

/** Syncs block for a while, then complete. */
export function stalledDisks(hosts: readonly SimHost[]): Fault {
  return { name: 'stalled disk', strike: (random) => pick(random, hosts)?.disk.stall() };
}

/**
 * Like `stalledDisks`, but starts when a process creates a file, so that both its name and its content wait.
 */
export function stallsAtNewFiles(hosts: readonly SimHost[]): Fault {
  return {
    name: 'stalled disk at a new file',
    strike: (random) => pick(random, hosts)?.disk.stallAtNextFile(),
  };
}

/** A process has no descriptor left for another file or socket. */
export function descriptorExhaustion(hosts: readonly SimHost[]): Fault {
  return {
    name: 'no descriptors',
    strike(random) {
      const faults = pick(random, hosts)?.disk.faults;
      if (faults === undefined) return undefined;
      faults.outOfDescriptors = true;
      return () => {
        faults.outOfDescriptors = false;
      };
    },
  };
}

/** A directory becomes read-only. */
export function unwritableDirectories(hosts: readonly SimHost[], directories: readonly string[]): Fault {
  return {
    name: 'unwritable directory',
    strike(random) {
      const unwritable = pick(random, hosts)?.disk.faults.unwritable;
      const directory = pick(random, directories);
      if (unwritable === undefined || directory === undefined) return undefined;
      unwritable.set(directory, random.chance(0.5) ? 'EACCES' : 'EROFS');
      return () => void unwritable.delete(directory);
    },
  };
}

/** A disk has little or no free space. */
export function fullDisks(hosts: readonly SimHost[]): Fault {
  return {
    name: 'full disk',
    strike(random) {
      const host = pick(random, hosts);
      if (host === undefined) return undefined;
      host.disk.faults.capacityBytes = host.disk.usedBytes() + random.below(20_000);
      return () => {
        host.disk.faults.capacityBytes = 2 ** 40;
      };
    },
  };
}

/** Every write and sync fails. */
export function brokenDisks(hosts: readonly SimHost[]): Fault {
  return {
    name: 'broken disk',
    strike(random) {
      const host = pick(random, hosts);
      if (host === undefined) return undefined;
      host.disk.faults.broken = true;
      return () => {
        host.disk.faults.broken = false;
      };
    },
  };
}

/**
 * One sync of a segment or a journal fails. Its bytes stay readable until a power loss, but no later sync writes them. A
 * restart brings the log directory back.
 */
export function failedSyncs(servers: readonly AnyServer[]): Fault {
  return {
    name: 'failed fsync',
    strike(random) {
      const server = pick(random, runningOf(servers));
      if (server === undefined) return undefined;
      const { faults } = server.host.disk;
      const suffix = random.chance(0.5) ? '.log' : '.journal';
      let hasFailed = false;
      faults.failsSync = (path) => {
        if (hasFailed || !path.endsWith(suffix)) return false;
        hasFailed = true;
        return true;
      };
      return () => {
        faults.failsSync = undefined;
        if (!hasFailed) return;
        server.kill();
        server.bringUp();
      };
    },
  };
}

/** The wall clock of a machine jumps and stays off. */
export function clockJumps(hosts: readonly SimHost[]): Fault {
  return {
    name: 'clock jump',
    strike(random) {
      const host = pick(random, hosts);
      if (host === undefined) return undefined;
      const wide = random.chance(0.2) ? 3_600_000 : 5000;
      host.clockSkewMs = random.below(2 * wide) - wide;
      return () => {};
    },
  };
}
