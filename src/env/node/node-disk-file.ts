import * as fs from 'node:fs';
import { assert } from '../../base/assert.ts';
import type { Lanes } from '../../base/lanes.ts';
import type { DiskFile } from '../disk.ts';
import { readCached } from './cached-read.ts';
import type { DiskPace } from './disk-pace.ts';

/** A file descriptor; closing waits for the asynchronous calls under way, so that none meets a reused number. */
export class NodeDiskFile implements DiskFile {
  readonly path: string;
  private readonly descriptor: number;
  private length: number;
  private underWay = 0;
  private closed = false;

  private readonly pace: DiskPace;
  private readonly threads: Lanes;

  constructor(path: string, descriptor: number, paceOf: (device: number) => DiskPace, threads: Lanes) {
    this.threads = threads;
    this.path = path;
    this.descriptor = descriptor;
    const { size, dev } = fs.fstatSync(descriptor);
    this.length = size;
    this.pace = paceOf(dev);
  }

  size(): number {
    return this.length;
  }

  write(chunks: readonly Uint8Array[], position: number): void {
    this.checkOpen();
    let rest: readonly Uint8Array[] = chunks.filter((chunk) => chunk.length > 0);
    let at = position;
    while (rest.length > 0) {
      const written = this.named(() => fs.writevSync(this.descriptor, rest, at));
      at += written;
      this.length = Math.max(this.length, at);
      rest = skipBytes(rest, written);
    }
  }

  writeAsync(chunks: readonly Uint8Array[], position: number): Promise<void> | undefined {
    const bytes = chunks.reduce((sum, { length }) => sum + length, 0);
    if (!this.pace.isQuick(bytes)) return this.writeAside(chunks, position);
    this.pace.write(() => this.write(chunks, position));
    return undefined;
  }

  private async writeAside(chunks: readonly Uint8Array[], position: number): Promise<void> {
    let rest: readonly Uint8Array[] = chunks.filter((chunk) => chunk.length > 0);
    let at = position;
    while (rest.length > 0) {
      const [bytes, from] = [rest, at];
      const written = await this.call<number>((settle) => fs.writev(this.descriptor, bytes, from, settle));
      at += written;
      this.length = Math.max(this.length, at);
      rest = skipBytes(rest, written);
    }
  }

  read(target: Uint8Array, position: number): number {
    this.checkOpen();
    let done = 0;
    while (done < target.length) {
      const from = done;
      const count = this.named(() =>
        fs.readSync(this.descriptor, target, from, target.length - from, position + from),
      );
      if (count === 0) break;
      done += count;
    }
    return done;
  }

  async readAsync(target: Uint8Array, position: number): Promise<number> {
    let done = 0;
    while (done < target.length) {
      const from = done;
      const count = await this.call<number>((settle) =>
        fs.read(this.descriptor, target, from, target.length - from, position + from, settle),
      );
      if (count === 0) break;
      done += count;
    }
    return done;
  }

  readCached(target: Uint8Array, position: number): boolean {
    this.checkOpen();
    return readCached(this.descriptor, target, position);
  }

  truncate(length: number): void {
    this.checkOpen();
    this.named(() => fs.ftruncateSync(this.descriptor, length));
    this.length = length;
  }

  async truncateAsync(length: number): Promise<void> {
    await this.call<void>((settle) =>
      fs.ftruncate(this.descriptor, length, (error) => settle(error, undefined)),
    );
    this.length = length;
  }

  async sync(): Promise<void> {
    await this.call<void>((settle) => fs.fdatasync(this.descriptor, (error) => settle(error, undefined)));
  }

  syncNow(): void {
    this.checkOpen();
    this.named(() => fs.fdatasyncSync(this.descriptor));
  }

  close(): void {
    if (this.closed) return;
    this.closed = true;
    if (this.underWay === 0) fs.closeSync(this.descriptor);
  }

  private checkOpen(): void {
    assert(!this.closed, `${this.path} is closed`);
  }

  private named<T>(call: () => T): T {
    try {
      return call();
    } catch (error) {
      throw nameFile(error, this.path);
    }
  }

  private call<T>(start: (settle: (error: Error | null, value: T) => void) => void): Promise<T> {
    this.checkOpen();
    this.underWay += 1;
    const end = this.pace.begin();
    return this.threads.run(
      () =>
        new Promise((resolve, reject) => {
          start((error, value) => {
            end();
            this.underWay -= 1;
            if (this.closed && this.underWay === 0) fs.closeSync(this.descriptor);
            if (error === null) resolve(value);
            else reject(nameFile(error, this.path));
          });
        }),
    );
  }
}

/** Says which file an error is about, as Node does for calls that take a path and not for those that take a descriptor. */
function nameFile<E>(error: E, path: string): E {
  if (error instanceof Error && 'code' in error && !('path' in error)) {
    error.message += ` '${path}'`;
    Object.assign(error, { path });
  }
  return error;
}

/** What is left of `chunks` after a write that took `count` bytes of them. */
function skipBytes(chunks: readonly Uint8Array[], count: number): readonly Uint8Array[] {
  let skip = count;
  let index = 0;
  for (const chunk of chunks) {
    if (skip < chunk.length) break;
    skip -= chunk.length;
    index += 1;
  }
  const rest = chunks.slice(index);
  const first = rest[0];
  if (first !== undefined && skip > 0) rest[0] = first.subarray(skip);
  return rest;
}
