import type { Disk } from '../../env/disk.ts';
import { replaceFileAside } from '../../storage/replace-file.ts';

/** Describes the broker's last start with this log directory. Apache's broker ignores the file. */
export const BROKER_EPOCH_FILE = '.broker-epoch';

export interface LastStart {
  /** -1 if unknown, so that the directory counts as older than any start. */
  readonly brokerEpoch: number;
  /** The identity of the directory's lock, which differs after a reboot and in a copy. */
  readonly lockIdentity: string | undefined;
}

/** Release 13 ignores the journal. The empty line hides the identity from it, so that it takes a kill for a power failure. */
export function writeLastStart(disk: Disk, logDir: string, start: LastStart): Promise<void> {
  const content = Buffer.from(`${start.brokerEpoch}\n\n${start.lockIdentity ?? ''}\n`);
  return replaceFileAside(disk, `${logDir}/${BROKER_EPOCH_FILE}`, content, () => true);
}

export function readLastStart(disk: Disk, logDir: string): LastStart {
  const path = `${logDir}/${BROKER_EPOCH_FILE}`;
  const text = disk.stat(path) === undefined ? '' : disk.readFile(path).toString();
  const [, epoch = -1, lockIdentity] = /^(\d{1,16})\n+(.+)?/.exec(text) ?? [];
  return { brokerEpoch: Number(epoch), lockIdentity };
}
