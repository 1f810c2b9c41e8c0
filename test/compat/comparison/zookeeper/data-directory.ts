import type { Disk } from '../../../../src/env/disk.ts';
import type { Hosts } from './hosts.ts';

const DATA_FILE = /^(?:log|snapshot)\.[0-9a-f]+$/;

/** The contents of files by name. */
export type Backup = ReadonlyMap<string, Buffer>;

/** A server's files, as an operator's scripts handle them. */
export class DataDirectory {
  private readonly hosts: Hosts;
  private readonly id: number;
  private readonly root: string;
  private readonly path: string;

  constructor(hosts: Hosts, id: number) {
    this.hosts = hosts;
    this.id = id;
    this.root = hosts.files(id).dataDir;
    this.path = `${this.root}/version-2`;
  }

  private get disk(): Disk {
    return this.hosts.files(this.id).disk;
  }

  create(): void {
    this.disk.makeDirectory(this.root);
    this.write(`${this.root}/myid`, Buffer.from(`${this.id}\n`));
  }

  /** Keeps `myid`. */
  empty(): void {
    this.disk.removeDirectory(this.path);
  }

  backUp(): Backup {
    const names = this.names().filter((name) => DATA_FILE.test(name) || name.endsWith('Epoch'));
    return new Map(names.map((name) => [name, this.disk.readFile(`${this.path}/${name}`)]));
  }

  restore(backup: Backup): void {
    this.empty();
    this.disk.makeDirectory(this.path);
    for (const [name, bytes] of backup) this.write(`${this.path}/${name}`, bytes);
  }

  /** Keeps `count` logs and `count` snapshots. */
  keepNewest(count: number): void {
    for (const prefix of ['log.', 'snapshot.']) {
      const zxidOf = (name: string): number => Number.parseInt(name.slice(prefix.length), 16);
      const names = this.names().filter((name) => name.startsWith(prefix));
      for (const name of names.sort((a, b) => zxidOf(b) - zxidOf(a)).slice(count))
        this.disk.remove(`${this.path}/${name}`);
    }
  }

  removeOlderThan(timeMs: number): void {
    for (const name of this.names().filter((each) => DATA_FILE.test(each))) {
      const path = `${this.path}/${name}`;
      if (Number(this.disk.stat(path)?.modifiedMs) < timeMs) this.disk.remove(path);
    }
  }

  /**
   * Whether a log or snapshot contains the znode, also in a subdirectory. Both formats store whole paths, and the table
   * deletes no znodes, so a search of the bytes is enough and depends on no side's reader.
   */
  contains(znode: string, directory = this.root): boolean {
    return this.disk.list(directory).some((name) => {
      const path = `${directory}/${name}`;
      if (this.disk.stat(path)?.kind === 'directory') return this.contains(znode, path);
      return DATA_FILE.test(name) && this.disk.readFile(path).includes(znode);
    });
  }

  /** The number of logs and snapshots, also in subdirectories. Logs are preallocated, so their number decides the space. */
  countDataFiles(directory = this.root): number {
    return this.disk.list(directory).reduce((count, name) => {
      const path = `${directory}/${name}`;
      const isDirectory = this.disk.stat(path)?.kind === 'directory';
      return count + (isDirectory ? this.countDataFiles(path) : Number(DATA_FILE.test(name)));
    }, 0);
  }

  private names(): string[] {
    return this.disk.stat(this.path) === undefined ? [] : this.disk.list(this.path);
  }

  private write(path: string, bytes: Buffer): void {
    const file = this.disk.open(path, 'create');
    file.write([bytes], 0);
    file.close();
  }
}
