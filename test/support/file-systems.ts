import type { SimHost } from '../../src/env/sim/sim-host.ts';

const FILE_SYSTEMS = ['Linux', 'macOS', 'Windows'] as const;

/** Makes the disk of a host behave like the default file system of a platform. A number selects them in rotation. */
export function withFileSystem(host: SimHost, choice: (typeof FILE_SYSTEMS)[number] | number): SimHost {
  const platform = typeof choice === 'number' ? FILE_SYSTEMS[choice % FILE_SYSTEMS.length] : choice;
  host.disk.isCaseInsensitive = platform !== 'Linux';
  host.disk.protectsOpenFiles = platform === 'Windows';
  return host;
}
