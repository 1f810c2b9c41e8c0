import type { Disk } from '../../env/disk.ts';

const fileName = '.zookeeper-session';
const ownerOnly = 0o600;

/** The session details that the broker's next process needs. */
export interface SavedSession {
  id: bigint;
  password: Buffer;
  /** The connect string of the session, which is valid only on that ensemble. */
  connectString: string;
  /**
   * Identity of the owner's log directory lock (`DiskLock.identity`); empty in files from earlier releases.
   */
  lockIdentity: string;
}

/**
 * Saves the broker's ZooKeeper session in its log directory. After a crash, the next process can close it
 * instead of waiting for the old registration to expire. Holding the same lock proves that the owner is gone;
 * in a copy of the directory, the owner may be alive. Apache Kafka has no such file and ignores it.
 */
export class SessionFile {
  readonly #disk: Disk;
  readonly #path: string;
  #written: bigint | undefined;

  constructor(disk: Disk, logDirectory: string) {
    this.#disk = disk;
    this.#path = `${logDirectory}/${fileName}`;
  }

  /** Returns null if the file is missing or invalid; the session must then expire on its own. */
  read(): SavedSession | null {
    if (this.#disk.stat(this.#path)?.kind !== 'file') return null;
    const [id = '', password = '', connectString = '', lockIdentity = ''] = this.#disk
      .readFile(this.#path)
      .toString()
      .split('\n');
    if (!/^-?\d{1,20}$/.test(id) || !/^[0-9a-f]{2,128}$/.test(password)) return null;
    return { id: BigInt(id), password: Buffer.from(password, 'hex'), connectString, lockIdentity };
  }

  write(session: SavedSession): void {
    const { id, password, connectString, lockIdentity } = session;
    const text = `${id}\n${password.toString('hex')}\n${connectString}\n${lockIdentity}\n`;
    this.#written = id;
    this.#disk.remove(this.#path);
    const file = this.#disk.open(this.#path, 'create', ownerOnly);
    try {
      file.write([Buffer.from(text)], 0);
    } finally {
      file.close();
    }
  }

  /** Removes the file after a clean close, unless another process has rewritten it. */
  remove(id = this.#written): void {
    if (id !== undefined && this.read()?.id === id) this.#disk.remove(this.#path);
  }
}
