/**
 * The directory in which a user's server processes register, so that the stop commands find them on every
 * platform. Each process has a file there, with its description and the address and token for a stop request.
 */
import fs from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { isCode, isRunning, pidNamespace } from './lock-holder.ts';

export type ServerKind = 'start' | 'kafka' | 'zookeeper' | 'connect' | 'schema-registry' | 'console' | 'lab';

/** The content of a process's file. Other releases read it, so fields may only be added. */
export interface Registration {
  readonly pid: number;
  readonly kind: ServerKind;
  /** The working directory. */
  readonly directory: string;
  readonly startedAtMs: number;
  /** The configured id of a broker that `kafka-server-start.sh` started. */
  readonly nodeId?: string | undefined;
  /** The path of a Unix domain socket, or the name of a Windows pipe. */
  readonly address: string;
  /** Authenticates a request, because all users can see a Windows pipe. */
  readonly token: string;
  /** Requests the ports and data directories instead of a stop. */
  readonly describeToken: string;
}

/** `TMPDIR` is not used, because it often differs between a service and the shell that stops it. */
export function runDirectory(): string {
  const { STREAMKEEPER_RUN_DIR, LOCALAPPDATA } = process.env;
  if (STREAMKEEPER_RUN_DIR) return resolve(STREAMKEEPER_RUN_DIR);
  if (process.platform !== 'win32') return `/tmp/streamkeeper-${process.geteuid?.()}`;
  return join(LOCALAPPDATA || join(homedir(), 'AppData', 'Local'), 'streamkeeper', 'run');
}

/** Windows has neither owners nor modes in `Stats`, and restricts a user's profile through ACLs. */
function isPrivate(stats: fs.Stats): boolean {
  if (process.geteuid === undefined) return true;
  return stats.isDirectory() && stats.uid === process.geteuid() && (stats.mode & 0o077) === 0;
}

/** Throws if the directory cannot be created, or if another user could read or change it. */
export function makeRunDirectory(): void {
  const directory = runDirectory();
  fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
  if (!isPrivate(fs.lstatSync(directory)))
    throw new Error(`${directory} is not a directory of this user with mode 0700`);
}

/** The names include the pid namespace, because containers may share the directory. */
export function pathsOf(pid: number): { readonly file: string; readonly socket: string } {
  const base = join(runDirectory(), `${pid}-${pidNamespace().replace(/\D/g, '')}`);
  return { file: `${base}.json`, socket: `${base}.sock` };
}

/** The registered pids. Removes the files of processes that were killed. */
export async function registeredPids(): Promise<number[]> {
  const directory = runDirectory();
  const stats = await fs.promises.lstat(directory).catch((error: unknown) => {
    if (!isCode(error, 'ENOENT', 'ENOTDIR', 'EACCES')) throw error;
  });
  // No server registers in a directory that is not private.
  if (stats === undefined || !isPrivate(stats)) return [];
  const pids: number[] = [];
  for (const name of await fs.promises.readdir(directory)) {
    const pid = Number.parseInt(name, 10);
    const { file, socket } = pathsOf(pid);
    if (!(pid > 0) || file !== join(directory, name)) continue;
    if (isRunning(pid)) pids.push(pid);
    else for (const path of [socket, file]) await fs.promises.rm(path, { force: true });
  }
  return pids.sort((a, b) => a - b);
}

/** Returns undefined if the process has just removed its file, or has not written it completely. */
export async function readRegistration(pid: number): Promise<Registration | undefined> {
  try {
    return JSON.parse(await fs.promises.readFile(pathsOf(pid).file, 'utf8')) as Registration;
  } catch (error) {
    if (isCode(error, 'ENOENT') || (error as Error).name === 'SyntaxError') return undefined;
    throw error;
  }
}
