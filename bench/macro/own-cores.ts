import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

function confine(pid: number, cores: string): void {
  execFileSync('taskset', ['--pid', '--cpu-list', cores, String(pid)]);
}

/**
 * Runs `measure` with this process' event loop on one core and those of `servers` on another. Left to the scheduler, the two
 * share a core at times, which moves a rate by more than the per cent that is looked for. Needs Linux' `taskset`.
 */
export async function onOwnCores<T>(servers: readonly number[], measure: () => Promise<T>): Promise<T> {
  const allowed = /^Cpus_allowed_list:\s*(\S+)/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1] ?? '0';
  const ends = allowed.split(/[,-]/);
  for (const pid of servers) confine(pid, ends.at(-1) ?? allowed);
  confine(process.pid, ends[0] ?? allowed);
  try {
    return await measure();
  } finally {
    // Processes that are started later would inherit it.
    confine(process.pid, allowed);
  }
}
