import { Sequence } from '../base/collections.ts';
import { errorMessage } from '../base/error-message.ts';
import { TimeSlicer } from '../base/time-slicer.ts';
import { completesWithin } from '../base/within.ts';
import type { Disk } from '../env/disk.ts';
import type { Env } from '../env/env.ts';
import { openAsync, removeAsync, renameAsync, statAsync, volumeAsync } from '../env/off-thread.ts';
import type { Timer } from '../env/timers.ts';
import type { EventCursor, EventHistory, StoredEvents } from '../events/history.ts';
import { decodeFile, encodeEvents, encodeHeader } from './event-file-format.ts';

const MIB = 1024 * 1024;
const WRITE_DELAY_MS = 100;
const RETRY_DELAY_MS = 30_000;
const CLOSE_TIMEOUT_MS = 1000;
/** The last free space of a volume is left to the server's data. */
const RESERVED_BYTES = 16 * MIB;
/** A rewrite fills at most this part of the limit, so that the next one is not due at once. */
const REWRITTEN_FRACTION = 0.75;
/** The owner of the file until a ZooKeeper server joins an ensemble and gets an id. */
const STANDALONE_ZOOKEEPER = 'zookeeper 0';

type FileEnv = Pick<Env, 'disk' | 'timers' | 'log'>;
type Append = NonNullable<Disk['appendAsync']>;

interface EventFileOptions {
  readonly history: EventHistory;
  readonly directory: string;
  readonly clusterId?: string;
  /** Throws if the directory must no longer be modified. */
  checkHeld(): void;
}

/**
 * Restores a server's history from a bounded file, and appends its new events, both in the background. A failure
 * is logged and retried, and never reaches the server.
 */
export class EventFile {
  readonly #env: FileEnv;
  readonly #append: Append;
  readonly #options: EventFileOptions;
  readonly #path: string;
  readonly #owner: string;
  readonly #maxBytes: number;
  readonly #slicer: TimeSlicer;
  readonly #updates = new Sequence();
  #state: 'new' | 'running' | 'closing' | 'closed' = 'new';
  /** The last event in the file. Null if the file must be replaced, and undefined until it has been read. */
  #written: EventCursor | null | undefined;
  /** Set from when an update is scheduled until it ends. */
  #timer: Timer | undefined;
  #hasNewEvents = false;
  #isFailing = false;

  /** Undefined on a disk that does not outlive the process. */
  static create(env: FileEnv, options: EventFileOptions): EventFile | undefined {
    const append = env.disk.appendAsync?.bind(env.disk);
    return append === undefined ? undefined : new EventFile(env, append, options);
  }

  private constructor(env: FileEnv, append: Append, options: EventFileOptions) {
    const { history, directory, clusterId } = options;
    const { kind, id } = history.server;
    this.#env = env;
    this.#append = append;
    this.#options = options;
    this.#path = `${directory}/.cluster-events`;
    this.#owner = clusterId === undefined ? `${kind} ${id}` : `${kind} ${id} of ${clusterId}`;
    this.#maxBytes = kind === 'broker' ? 16 * MIB : 2 * MIB;
    this.#slicer = new TimeSlicer(env.timers);
    history.expectStored();
  }

  /** Call when the server is ready, so that reading the file does not compete with its startup. */
  start(): void {
    this.#state = 'running';
    this.#options.history.subscribe(() => {
      this.#hasNewEvents = true;
      this.#schedule(WRITE_DELAY_MS);
    });
    this.#schedule(WRITE_DELAY_MS);
  }

  /** Writes the remaining events, unless that takes too long. Call before the directory is unlocked. */
  async close(): Promise<void> {
    if (this.#state !== 'running') return;
    const { timers, log } = this.#env;
    this.#state = 'closing';
    this.#timer?.cancel();
    const isWritten = await completesWithin(timers, CLOSE_TIMEOUT_MS, this.#update());
    this.#state = 'closed';
    if (!isWritten) log.warn('the last cluster events were not stored in time', { path: this.#path });
  }

  #schedule(delayMs: number): void {
    if (this.#state !== 'running' || this.#timer !== undefined) return;
    const run = async (): Promise<void> => {
      this.#hasNewEvents = false;
      await this.#update();
      this.#timer = undefined;
      if (this.#isFailing) this.#schedule(RETRY_DELAY_MS);
      else if (this.#hasNewEvents) this.#schedule(WRITE_DELAY_MS);
    };
    this.#timer = this.#env.timers.after(delayMs, () => void run(), { inBackground: true });
  }

  /** Never rejects. */
  #update(): Promise<void> {
    const { log } = this.#env;
    const path = this.#path;
    return this.#updates.run(async () => {
      try {
        this.#checkHeld();
        if (this.#written === undefined) await this.#restore();
        if (!(await this.#appendNewEvents())) await this.#rewrite();
        if (this.#isFailing) log.info('cluster events are stored again', { path });
        this.#isFailing = false;
      } catch (error) {
        if (this.#isFailing || this.#state === 'closed') return;
        this.#isFailing = true;
        log.warn(
          'cannot use the event file: new cluster events are kept only in memory until a retry succeeds',
          {
            path,
            error: errorMessage(error),
          },
        );
      }
    });
  }

  async #restore(): Promise<void> {
    const { history } = this.#options;
    const stored = await this.#read();
    await this.#slicer.run(history.restore(stored ?? { events: [], droppedUntilMs: null }), () => true);
    this.#written = stored === null ? null : { startId: history.startId, sequence: 0 };
  }

  async #read(): Promise<StoredEvents | null> {
    const { disk, log } = this.#env;
    const path = this.#path;
    const stat = await statAsync(disk, path);
    if (stat === undefined) return null;
    if (stat.kind !== 'file') throw new Error('it is not a regular file: remove it');
    const bytes = Buffer.alloc(Math.min(stat.size, this.#maxBytes));
    const file = await openAsync(disk, path, 'read');
    const length = await file.readAsync(bytes, 0).finally(() => file.close());
    const decode = (owner: string) => this.#inSlices(decodeFile(bytes.subarray(0, length), owner));
    const stored = await decode(this.#owner);
    if (stored !== null) return stored;
    if ((await decode(STANDALONE_ZOOKEEPER)) !== null)
      log.info('starting a new event history, because this server is no longer standalone', { path });
    else
      log.warn('replacing an event file that is damaged, or of another server, cluster or format', { path });
    return null;
  }

  /** Returns false if the file is full, missing or not this server's. */
  async #appendNewEvents(): Promise<boolean> {
    if (this.#written === null) return false;
    const stat = await statAsync(this.#env.disk, this.#path);
    if (stat === undefined || stat.size === 0) return false;
    const { events, cursor } = this.#options.history.read(this.#written);
    const { bytes, omitted } = await this.#inSlices(encodeEvents(events, this.#maxBytes - stat.size));
    if (omitted !== undefined) return false;
    if (bytes.length > 0) await this.#write(this.#path, bytes);
    this.#written = cursor;
    return true;
  }

  /** Replaces the file with the events in memory, so that each kind of event keeps its own limit. */
  async #rewrite(): Promise<void> {
    const { disk } = this.#env;
    const { events, cursor, gaps } = this.#options.history.read();
    const { bytes, omitted } = await this.#inSlices(
      encodeEvents(events, this.#maxBytes * REWRITTEN_FRACTION),
    );
    const droppedMs = gaps.find(({ cause }) => cause === 'dropped')?.toMs ?? null;
    const droppedUntilMs = omitted === undefined ? droppedMs : Math.max(omitted.timeMs, droppedMs ?? 0);
    const temporary = `${this.#path}.tmp`;
    const removeTemporary = (): Promise<void> => {
      this.#checkHeld();
      return removeAsync(disk, temporary);
    };
    await removeTemporary();
    try {
      await this.#write(temporary, Buffer.concat([encodeHeader(this.#owner, droppedUntilMs), bytes]));
      // Without a sync, a power failure could also lose the events that the old file had.
      if (this.#written !== null) {
        const file = await openAsync(disk, temporary, 'update');
        await file.sync().finally(() => file.close());
      }
      this.#checkHeld();
      await renameAsync(disk, temporary, this.#path);
    } catch (error) {
      await removeTemporary();
      throw error;
    }
    this.#written = cursor;
  }

  async #write(path: string, bytes: Buffer): Promise<void> {
    const { totalBytes, usableBytes } = await volumeAsync(this.#env.disk, this.#options.directory);
    // Some network file systems report no size.
    if (totalBytes > 0 && usableBytes - bytes.length < RESERVED_BYTES)
      throw new Error('the volume is almost full: free some space');
    this.#checkHeld();
    await this.#append(path, bytes);
  }

  async #inSlices<T>(steps: Iterator<number, T>): Promise<T> {
    const result = await this.#slicer.run(steps, () => this.#state !== 'closed');
    if (result === undefined) throw new Error('the server has stopped');
    return result;
  }

  #checkHeld(): void {
    if (this.#state === 'closed') throw new Error('the server has stopped');
    this.#options.checkHeld();
  }
}
