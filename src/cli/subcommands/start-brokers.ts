/** Remembers the number of brokers of `start` in its data directory. */
import { resolve } from 'node:path';
import { errorCodeText } from '../../base/error-message.ts';
import { additionalLogDirs } from '../../embedded/log-directories.ts';
import type { Disk } from '../../env/disk.ts';
import { openAsync, removeAsync, writeAsync } from '../../env/off-thread.ts';
import type { Output } from './output.ts';
import { UsageError } from './subcommand.ts';

export interface BrokersFlags {
  readonly brokers: number;
  /** False if `brokers` has its default value. */
  readonly isBrokersGiven?: boolean;
  readonly data: string;
  readonly memory?: boolean;
  readonly zookeeperConnect?: string;
  readonly override?: Record<string, string>;
}

/** Undefined without a data directory, and for an additional broker, which shares that of the first. */
function recordPath({ data, memory, zookeeperConnect, override }: BrokersFlags): string | undefined {
  const isAdditional = zookeeperConnect !== undefined && override?.['log.dirs'] !== undefined;
  return memory === true || isAdditional ? undefined : resolve(data, 'broker-count');
}

/** Undefined if the file is missing, or if a power failure has lost its content. */
function readRecord(disk: Disk, path: string): string | undefined {
  return disk.stat(path) === undefined
    ? undefined
    : disk.readFile(path).toString().replaceAll('\0', '').trim() || undefined;
}

/** `--brokers`, or else the number of the last start. Older data directories have only their log directories. */
export function brokerCount(disk: Disk, flags: BrokersFlags): number {
  const path = recordPath(flags);
  if (path === undefined || flags.isBrokersGiven === true || disk.stat(flags.data)?.kind !== 'directory')
    return flags.brokers;
  const recorded = readRecord(disk, path);
  if (recorded === undefined)
    return 1 + additionalLogDirs(disk, flags.override?.['log.dirs'] ?? resolve(flags.data, 'kafka')).length;
  if (/^[1-9]\d{0,3}$/.test(recorded)) return Number(recorded);
  throw new UsageError(`${path} does not contain a number of brokers: specify --brokers`);
}

/**
 * Does not sync the file, because the log directories can be counted instead. Only warns of a failure, because
 * a full disk must not prevent the start.
 */
export async function recordBrokerCount(disk: Disk, output: Output, flags: BrokersFlags): Promise<void> {
  const path = recordPath(flags);
  if (path === undefined) return;
  try {
    if (readRecord(disk, path) === String(flags.brokers)) return;
    if (disk.stat(path) !== undefined) await removeAsync(disk, path);
    const file = await openAsync(disk, path, 'create');
    try {
      await writeAsync(file, [Buffer.from(`${flags.brokers}\n`)], 0);
    } finally {
      file.close();
    }
  } catch (error) {
    output.warn(`${path} cannot be written (${errorCodeText(error)}): specify --brokers at the next start`);
  }
}
