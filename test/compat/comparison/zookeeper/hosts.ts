import type { Disk } from '../../../../src/env/disk.ts';
import type { Env } from '../../../../src/env/env.ts';

/** Among the warnings if a server fails while it is being stopped. */
export const FAILED_SHUTDOWN = 'the shutdown has failed';

export const IDS: readonly number[] = [1, 2, 3];

/** Three hosts with one side's server installed. */
export interface Hosts {
  readonly client: Pick<Env, 'net' | 'clock' | 'timers'>;
  /** How long a server may need to notice that its files have changed. */
  readonly noticeMs: number;
  address(id: number): { host: string; port: number };
  files(id: number): { disk: Disk; dataDir: string };
  /** Also resolves if the server refuses to start. */
  start(id: number, isMember: boolean): Promise<void>;
  stop(id: number): Promise<void>;
  isRunning(id: number): boolean;
  /** The warnings and errors that were logged since the last call. */
  takeWarnings(): string[];
}

/** The lines of zoo.cfg that all sides share. `peer` returns the value of a `server.N` line. */
export function settingsOf(isMember: boolean, peer: (id: number) => string): Record<string, string> {
  return {
    tickTime: '2000',
    initLimit: '10',
    syncLimit: '5',
    preAllocSize: '16',
    'admin.enableServer': 'false',
    ...Object.fromEntries(isMember ? IDS.map((id) => [`server.${id}`, peer(id)]) : []),
  };
}
