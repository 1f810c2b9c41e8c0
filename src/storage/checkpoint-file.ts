import type { Disk } from '../env/disk.ts';
import { type replaceFileAside, replaceFileAsync } from './replace-file.ts';

/** A malformed checkpoint file. The message names the file, the line and the expected content. */
export class CheckpointError extends Error {
  override name = 'CheckpointError';
}

/** Converts between entries and lines, one entry per line. */
export interface CheckpointFormat<T> {
  /** Version on the first line. */
  version: number;
  /** Returns the line without a line terminator. */
  format(entry: T): string;
  /** Returns undefined if the line is invalid. */
  parse(line: string): T | undefined;
}

/** Parses a non-negative decimal number in a checkpoint line. */
export function parseCount(text: string | undefined): number | undefined {
  if (text === undefined || !/^\d{1,16}$/.test(text)) return undefined;
  const value = Number(text);
  return Number.isSafeInteger(value) ? value : undefined;
}

function parseLines<T>(path: string, format: CheckpointFormat<T>, text: string): T[] {
  const lines = text.split(/\r?\n/);
  const fail = (line: number, wanted: string): CheckpointError =>
    new CheckpointError(`${path}, line ${line}: ${wanted} expected, found '${lines[line - 1] ?? ''}'`);
  if (parseCount(lines[0]?.trim()) !== format.version) throw fail(1, `version ${format.version}`);
  const count = parseCount(lines[1]?.trim());
  if (count === undefined) throw fail(2, 'number of entries');
  const entries: T[] = [];
  for (const [index, line] of lines.slice(2).entries()) {
    if (line === '' && index === lines.length - 3) break;
    const entry = format.parse(line);
    if (entry === undefined) throw fail(index + 3, 'an entry');
    entries.push(entry);
  }
  if (entries.length !== count) throw fail(2, `number of entries ${entries.length}`);
  return entries;
}

function formatLines<T>(format: CheckpointFormat<T>, entries: readonly T[]): Buffer {
  const lines = [
    String(format.version),
    String(entries.length),
    ...entries.map((entry) => format.format(entry)),
  ];
  return Buffer.from(`${lines.join('\n')}\n`);
}

/**
 * A small text file that is replaced atomically. It has a version line, an entry count line and one line per
 * entry (org.apache.kafka.server.common.CheckpointFile).
 */
export class CheckpointFile<T> {
  readonly path: string;
  private readonly disk: Disk;
  private readonly format: CheckpointFormat<T>;
  private readonly replace: typeof replaceFileAside;
  /** Sequence number of the latest write, so that a slow write never replaces a later one. */
  private latest = 0;
  private newest: Promise<void> = Promise.resolve();
  /**
   * Resolves when the last write has finished, even if it failed, so that the next write is still attempted.
   */
  private lastTurn: Promise<unknown> = Promise.resolve();

  constructor(
    disk: Disk,
    path: string,
    format: CheckpointFormat<T>,
    replace: typeof replaceFileAside = replaceFileAsync,
  ) {
    this.replace = replace;
    this.disk = disk;
    this.path = path;
    this.format = format;
  }

  /**
   * Returns the entries, or undefined if the file does not exist. An empty file, which Apache's
   * CheckpointFile leaves before its first write, has no entries. Throws {@link CheckpointError} if the file
   * is malformed.
   */
  read(): T[] | undefined {
    const stat = this.disk.stat(this.path);
    if (stat === undefined) return undefined;
    if (stat.size === 0) return [];
    return parseLines(this.path, this.format, this.disk.readFile(this.path).toString('utf8'));
  }

  /** Resolves when these entries, or those of a later write, are durable. */
  write(entries: readonly T[]): Promise<void> {
    this.latest += 1;
    const number = this.latest;
    const content = formatLines(this.format, entries);
    let takesPlace = false;
    const isLatest = (): boolean => {
      takesPlace = number === this.latest;
      return takesPlace;
    };
    const turn = this.lastTurn.then(async () => {
      if (number === this.latest) await this.replace(this.disk, this.path, content, isLatest);
    });
    this.lastTurn = turn.catch(() => undefined);
    this.newest = turn.then(() => (takesPlace ? undefined : this.newest));
    return this.newest;
  }

  /**
   * Cancels in-progress writes after the directory was renamed, because another directory may now have the
   * old name.
   */
  abandon(): void {
    this.latest += 1;
    this.newest = Promise.resolve();
  }
}
