/** The time of the disk's fsync: measured, and made longer. */
import { closeSync, fdatasyncSync, openSync, rmSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../../../tools/peers/process.ts';
import { newDirectory } from '../brokers.ts';
import { median } from '../table.ts';
import type { Job } from '../turns.ts';

export interface SlowDisk {
  /** Added to each sync. */
  readonly delayMs: number;
  /** Whether it serves one sync at a time. */
  readonly isSerial: boolean;
}

const TIMED_SYNCS = 500;

/** A sentence for a caption, with the median time of an `fdatasync` after an append of 1 KB. */
export function fsyncTime(job: Job): string {
  const file = openSync(join(newDirectory(job), 'appended'), 'a');
  try {
    const times = Array.from({ length: TIMED_SYNCS }, () => {
      writeSync(file, Buffer.alloc(1000, 'x'));
      const fromMs = performance.now();
      fdatasyncSync(file);
      return performance.now() - fromMs;
    });
    return `An fsync takes ${median(times).toPrecision(2)} ms on this disk.`;
  } finally {
    closeSync(file);
  }
}

const switchOf = ({ workspace }: Job): string => join(workspace.path, 'fsync-is-slow');

/** Resolves to the environment for servers that {@link withSlowFsync} acts on. */
export async function slowFsyncEnv(job: Job): Promise<Record<string, string>> {
  const library = join(newDirectory(job), 'slow-fsync.so');
  const source = join(job.toolbox.root, 'bench/macro/durability/slow-fsync.c');
  await run('cc', ['-shared', '-fPIC', '-pthread', '-o', library, source]);
  // Syncs through io_uring would bypass the library.
  return { LD_PRELOAD: library, SLOW_FSYNC_SWITCH: switchOf(job), UV_USE_IO_URING: '0' };
}

export async function withSlowFsync<T>(job: Job, disk: SlowDisk, action: () => Promise<T>): Promise<T> {
  writeFileSync(switchOf(job), `${disk.delayMs * 1000} ${Number(disk.isSerial)}`);
  try {
    return await action();
  } finally {
    rmSync(switchOf(job));
  }
}
