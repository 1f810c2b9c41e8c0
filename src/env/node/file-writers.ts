import { constants, lstat, readdir, readlink, realpath } from 'node:fs/promises';
import { getOrPut } from '../../base/collections.ts';

const MAX_AGE_MS = 1000;

/** The links in /proc to each open file. One scan serves all files of a directory import. */
let scan: Promise<Map<string, string[]>> | undefined;

/** Skips the processes of other users, and those that end meanwhile. */
async function linksByFile(): Promise<Map<string, string[]>> {
  const links = new Map<string, string[]>();
  for (const pid of await readdir('/proc').catch(() => [])) {
    if (!/^\d+$/.test(pid)) continue;
    for (const descriptor of await readdir(`/proc/${pid}/fd`).catch(() => [])) {
      const link = `/proc/${pid}/fd/${descriptor}`;
      const file = await readlink(link).catch(() => '');
      if (file.startsWith('/')) getOrPut(links, file, () => []).push(link);
    }
  }
  setTimeout(() => {
    scan = undefined;
  }, MAX_AGE_MS).unref();
  return links;
}

/** See `Disk.hasWriter`. On Linux, the permissions of a descriptor's link show how the file was opened. */
export async function hasWriter(path: string): Promise<boolean> {
  if (process.platform !== 'linux') return false;
  scan ??= linksByFile();
  for (const link of (await scan).get(await realpath(path)) ?? []) {
    const stat = await lstat(link).catch(() => undefined);
    if (stat !== undefined && (stat.mode & constants.S_IWUSR) !== 0) return true;
  }
  return false;
}
