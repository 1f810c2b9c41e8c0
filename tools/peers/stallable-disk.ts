import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Workspace } from '../workspace.ts';
import { beforeEachSync } from './sync-hook.ts';

/** Preloaded into our server: delays each sync by the time currently stored in a file. */
const PRELOADED = beforeEachSync("() => Number(fs.readFileSync(process.env.SYNC_DELAY_FILE, 'utf8'))");

/** Slows down the syncs of one of our servers while it runs. */
export class StallableDisk {
  /** For the environment of the server's process. */
  readonly env: Readonly<Record<string, string>>;
  private readonly file: string;

  constructor(workspace: Workspace, name: string) {
    this.file = join(workspace.path, `sync-delay-${name}`);
    this.delaySyncs(0);
    const preloaded = workspace.file('stallable-disk.cjs', PRELOADED);
    this.env = { NODE_OPTIONS: `--require ${preloaded}`, SYNC_DELAY_FILE: this.file };
  }

  delaySyncs(ms: number): void {
    writeFileSync(this.file, `${ms}`);
  }
}
