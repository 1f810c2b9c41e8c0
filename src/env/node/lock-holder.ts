import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { hostname } from 'node:os';
import { isError } from '../../base/realm.ts';

/** The lock holder recorded in a lock file. */
export interface Holder {
  pid: number;
  /** The process start time in the OS's format, needed because pids are reused. Empty if unavailable. */
  start: string;
  /** The boot and pid namespace in which the pid is unique. Empty in files from earlier releases. */
  scope: string;
  /** Whether the holder also has a kernel lock. */
  isKept: boolean;
}

export function isCode(error: unknown, ...codes: string[]): boolean {
  return isError(error) && 'code' in error && codes.includes(String(error.code));
}

/** Returns undefined if the file is missing or not readable by this user. */
export function readText(path: string): string | undefined {
  try {
    return readFileSync(path, 'latin1');
  } catch (error) {
    if (isCode(error, 'ENOENT', 'ESRCH', 'EACCES')) return undefined;
    throw error;
  }
}

/** The fields of /proc/PID/stat, starting at the state. Empty on systems other than Linux. */
function factsOf(pid: number): string[] {
  const stat = readText(`/proc/${pid}/stat`);
  // The second field is the program name in parentheses and may contain spaces, so split after it.
  return stat?.slice(stat.lastIndexOf(')') + 2).split(' ') ?? [];
}

/**
 * Identifies the running kernel: the boot id on Linux, which differs between machines and kernels, and the
 * host name elsewhere.
 */
export function systemRun(): string {
  return readText('/proc/sys/kernel/random/boot_id')?.trim() ?? hostname();
}

/** Boot and start time of a process on Linux; empty elsewhere. */
function startOf(pid: number): string {
  const ticks = factsOf(pid)[19];
  return ticks === undefined ? '' : `${systemRun()}/${ticks}`;
}

/** Empty on systems other than Linux. */
export function pidNamespace(): string {
  try {
    return readlinkSync('/proc/self/ns/pid');
  } catch {
    return '';
  }
}

export function thisProcess(isKept: boolean): Holder {
  return {
    pid: process.pid,
    start: startOf(process.pid),
    scope: `${systemRun()} ${pidNamespace()}`.trim(),
    isKept,
  };
}

/**
 * Whether a process is a zombie with no thread left that could still write. It stays a zombie forever if its
 * parent never reaps it, like PID 1 in many containers.
 */
function hasEnded(pid: number): boolean {
  if (factsOf(pid)[0] !== 'Z') return false;
  try {
    return readdirSync(`/proc/${pid}/task`).length <= 1;
  } catch (error) {
    // It was reaped meanwhile.
    if (isCode(error, 'ENOENT', 'ESRCH')) return true;
    throw error;
  }
}

/** Whether a process with this pid exists, and is not a zombie. */
export function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    // EPERM means that the process exists but belongs to another user.
    if (!isCode(error, 'EPERM')) return false;
  }
  return !hasEnded(pid);
}

/** Whether the holder is among the live processes visible to this one. */
export function isAlive(holder: Pick<Holder, 'pid' | 'start'>): boolean {
  if (!isRunning(holder.pid)) return false;
  const start = startOf(holder.pid);
  return holder.start === '' || start === '' || holder.start === start;
}

const KEPT = 'kernel';

/** Formats a holder for the lock file. Earlier releases read the first two lines. */
export function formatHolder({ pid, start, scope, isKept }: Holder): string {
  return `${pid}\n${start}\n${scope}\n${isKept ? KEPT : ''}\n`;
}

/** Returns undefined if the file names no holder: it was released, or written by Apache's servers. */
export function parseHolder(text: string): Holder | undefined {
  const [pid = '', start = '', scope = '', kept = ''] = text.split('\n');
  return /^[1-9]\d{0,9}$/.test(pid) ? { pid: Number(pid), start, scope, isKept: kept === KEPT } : undefined;
}
