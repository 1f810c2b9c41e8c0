import type { SimHost } from '../../src/env/sim/sim-host.ts';
import type { Simulation } from '../../src/env/sim/simulation.ts';

const FILE_SYSTEMS = ['Linux', 'macOS', 'Windows'] as const;
type FileSystem = (typeof FILE_SYSTEMS)[number];

/** Makes the disk of a host behave like the default file system of a platform. A number selects them in rotation. */
export function withFileSystem(host: SimHost, choice: FileSystem | number): SimHost {
  const platform = typeof choice === 'number' ? FILE_SYSTEMS[choice % FILE_SYSTEMS.length] : choice;
  host.disk.isCaseInsensitive = platform !== 'Linux';
  host.disk.protectsOpenFiles = platform === 'Windows';
  return host;
}

/** Draws one file system for all hosts of a run, before they open files. */
export function drawFileSystem(sim: Simulation): FileSystem {
  const random = sim.random.branch('file system');
  const other = random.chance(0.3) ? 'macOS' : 'Windows';
  const platform = random.chance(0.7) ? 'Linux' : other;
  for (const name of sim.network.hosts.keys()) withFileSystem(sim.host(name), platform);
  return platform;
}
