import { basename, dirname, join } from 'node:path';
import { errorMessage } from '../../../base/error-message.ts';
import { listAsync, statAsync } from '../../../env/off-thread.ts';
import type { SourceContext } from '../../core/connector.ts';
import { DataError } from '../../core/errors.ts';
import type { SourceRecord } from '../../core/record.ts';
import { FileChangedError, FileReader } from './file-reader.ts';
import type { FileSourceConfig } from './source-keys.ts';

const SCAN_INTERVAL_MS = 1000;
const RETRY_MS = 10_000;
const ROTATION_REMEDY =
  'If it is a rotated log, an import misses the last lines of the old file: name the one file, and set mode=follow.';

export function isPattern(path: string): boolean {
  return /[*?]/.test(basename(path));
}

/** Hidden and temporary files match only a pattern that asks for them. */
function matches(pattern: string, name: string): boolean {
  const temporary = /\.(tmp|part)$/.exec(name)?.[0] ?? '';
  if ((name.startsWith('.') && !pattern.startsWith('.')) || !pattern.endsWith(temporary)) return false;
  // Only the last * is tried again, which bounds the time, unlike a regular expression.
  let star = -1;
  let starAt = 0;
  let index = 0;
  for (let at = 0; at < name.length; ) {
    if (pattern[index] === '*') [star, starAt] = [index++, at];
    else if (pattern[index] === '?' || pattern[index] === name[at]) [index, at] = [index + 1, at + 1];
    else if (star < 0) return false;
    else [index, at] = [star + 1, ++starAt];
  }
  return /^\**$/.test(pattern.slice(index));
}

/** Reads a file, or the files of a directory or pattern, each with its own offset. An error stays with its file. */
export class FileImporter {
  private readonly config: FileSourceConfig;
  private readonly context: SourceContext;
  /** Also those of removed files, because the context has only the offsets from the start of the task. */
  private readonly readers = new Map<string, FileReader>();
  private readonly failures = new Map<string, { readonly message: string; readonly retryAtMs: number }>();
  private found: readonly string[] = [];
  private index = 0;
  private scanAtMs = -Infinity;

  constructor(config: FileSourceConfig, context: SourceContext) {
    this.config = config;
    this.context = context;
  }

  /** Undefined if there is nothing new. */
  async read(): Promise<SourceRecord[] | undefined> {
    if (this.index >= this.found.length) {
      if (this.context.env.clock.monotonicMs() < this.scanAtMs) return undefined;
      await this.scan();
    }
    for (; this.index < this.found.length; this.index++) {
      const records = await this.readFile(this.found[this.index] as string);
      if (records !== undefined) return records;
    }
    this.scanAtMs = this.context.env.clock.monotonicMs() + SCAN_INTERVAL_MS;
    return undefined;
  }

  private async scan(): Promise<void> {
    const { progress } = this.context;
    const { file } = this.config;
    const found = new Set(await this.list());
    for (const filename of this.found) {
      if (found.has(filename)) continue;
      const unread = this.readers.get(filename)?.unreadBytes ?? 0;
      if (unread > 0)
        this.context.log.warn(`${filename} was removed before its last ${unread} bytes were read`);
      this.readers.get(filename)?.setRemoved(true);
      this.failures.delete(filename);
      progress.of(filename).remove();
    }
    if (found.size === 0)
      progress.of(file).failed(new DataError(`No file matches ${file}. The task waits for one.`));
    else if (this.found.length === 0) progress.of(file).remove();
    this.found = [...found];
    this.index = 0;
  }

  private async list(): Promise<string[]> {
    const { env, resolvePath } = this.context;
    const { file } = this.config;
    const stat = await statAsync(env.disk, resolvePath(file));
    if (stat !== undefined && stat.kind !== 'directory') return [file];
    if (stat === undefined && !isPattern(file)) return [];
    const [directory, pattern] = stat === undefined ? [dirname(file), basename(file)] : [file, '*'];
    const path = resolvePath(directory);
    if ((await statAsync(env.disk, path))?.kind !== 'directory') return [];
    const files: string[] = [];
    for (const name of await listAsync(env.disk, path)) {
      if (!matches(pattern, name)) continue;
      // If this fails, so does the read, which reports the error for this file alone.
      const entry = await statAsync(env.disk, join(path, name)).catch(() => undefined);
      if (entry?.kind !== 'directory') files.push(join(directory, name));
    }
    return files;
  }

  private async readFile(filename: string): Promise<SourceRecord[] | undefined> {
    const { config, context } = this;
    const { clock, disk } = context.env;
    const failure = this.failures.get(filename);
    if (failure !== undefined && clock.monotonicMs() < failure.retryAtMs) return undefined;
    try {
      const path = context.resolvePath(filename);
      const stat = await statAsync(disk, path);
      if (stat === undefined) throw new DataError(`${path} does not exist.`);
      const reader = this.readers.get(filename) ?? new FileReader(config, context, filename);
      this.readers.set(filename, reader);
      const records = await reader.read(path, stat).catch(async (error: unknown) => {
        if (!(error instanceof FileChangedError)) throw error;
        if (!(await reader.isNewFile(path)))
          throw new DataError(`${error.message} ${ROTATION_REMEDY}`, { cause: error });
        context.log.warn(
          `${filename} is a new file with the name of an imported one. Reading it from the start. ${ROTATION_REMEDY}`,
        );
        this.readers.set(filename, new FileReader(config, context, filename, { position: 0 }));
        return [];
      });
      if (records === undefined) reader.setRemoved(false);
      if (this.failures.delete(filename)) context.progress.of(filename).succeeded();
      return records;
    } catch (error) {
      const message = errorMessage(error);
      if (message !== failure?.message) context.log.warn(`Cannot import ${filename}. ${message}`);
      this.failures.set(filename, { message, retryAtMs: clock.monotonicMs() + RETRY_MS });
      context.progress.of(filename).failed(error);
      return undefined;
    }
  }
}
