/** A session with fewer partitions reads all of them in every fetch. */
const MIN_PARTITIONS = 4;
/** How often a session reports its idle partitions as fetched, which keeps a follower caught up. */
const CONFIRM_INTERVAL_MS = 250;

/** The watch of an idle partition. */
export interface IdleWatch {
  cancel(): void;
  /** Has the effects of a read that finds nothing. Returns false if the partition must be read instead. */
  confirm(nowMs: number): boolean;
}

/** Calls `onChange` once, when the partition may have something to report. Undefined if it may have already. */
export type WatchPartition = (onChange: () => void) => IdleWatch | undefined;

/** The values outside the partitions on which a read depends. Revisions keep no old metadata or ACLs in memory. */
export interface FetchConditions {
  readonly metadataRevision: number;
  /** Undefined without an authorizer. */
  readonly aclRevision: number | undefined;
  readonly principal: string;
  readonly clientHost: string;
  readonly apiVersion: number;
  readonly replicaId: number;
  readonly replicaEpoch: number;
  readonly rackId: string;
}

/**
 * Divides the partitions of a fetch session into active and idle ones, so that a fetch costs only what its
 * active partitions cost. A partition is idle while its fetcher has all its records. It becomes active:
 *
 * - At once, which also wakes a waiting fetch, when its records, high watermark, log start offset, settings, log
 *   directory, ISR or role change (`idle-watch.ts`).
 * - With a request that names it, has `minBytes` above 1, or closes the session (`fetch-session.ts`).
 * - With the first request after each {@link CONFIRM_INTERVAL_MS}, if:
 *   - one of the {@link FetchConditions} has changed;
 *   - its consumer should now read from another replica;
 *   - the leader has recorded a different fetch of its follower, such as a late one on an old connection;
 *   - or it has been idle the longest.
 */
export class ActivePartitions<T> {
  private readonly all: ReadonlyMap<string, T>;
  /** In read order. */
  private readonly active = new Set<T>();
  private readonly idle = new Map<T, IdleWatch>();
  private confirmedAtMs = Number.NEGATIVE_INFINITY;
  private conditions: FetchConditions | undefined;
  private hasWoken = false;
  private onWake: (() => void) | undefined;

  /** `all` is the session's own map, in read order. */
  constructor(all: ReadonlyMap<string, T>) {
    this.all = all;
    for (const partition of all.values()) this.active.add(partition);
  }

  get hasIdle(): boolean {
    return this.idle.size > 0;
  }

  /** Called for each request. Once in each interval, reports the idle partitions as fetched, or activates them. */
  confirmIdle(nowMs: number, conditions: FetchConditions): void {
    if (nowMs < this.confirmedAtMs + CONFIRM_INTERVAL_MS) return;
    this.confirmedAtMs = nowMs;
    if (haveChanged(conditions, this.conditions)) this.activateAll();
    this.conditions = conditions;
    // A fetch whose active partitions are all unauthorized would not wait.
    const [oldest] = this.idle.keys();
    if (oldest !== undefined) this.activate(oldest);
    this.idle.forEach((watch, partition) => {
      if (!watch.confirm(nowMs)) this.activate(partition);
    });
  }

  /** The partitions to read. */
  select(): T[] {
    this.hasWoken = false;
    this.onWake = undefined;
    if (!this.hasIdle) return [...this.all.values()];
    // A fetch of no partition would not wait.
    const [first] = this.all.values();
    return this.active.size === 0 && first !== undefined ? [first] : [...this.active];
  }

  /** Calls `action` once a partition has become active since the last {@link select}. */
  whenWoken(action: () => void): void {
    if (this.hasWoken) action();
    else this.onWake = action;
  }

  /** Makes a partition idle, unless `watch` finds that it has changed already. */
  suspend(partition: T, watch: WatchPartition): void {
    if (this.all.size < MIN_PARTITIONS || !this.active.has(partition)) return;
    const idleWatch = watch(() => this.wake(partition));
    if (idleWatch === undefined) return;
    this.active.delete(partition);
    this.idle.set(partition, idleWatch);
  }

  activate(partition: T): void {
    this.idle.get(partition)?.cancel();
    this.idle.delete(partition);
    this.active.add(partition);
  }

  /** Moves an active partition to the end of the read order. */
  moveToEnd(partition: T): void {
    if (this.active.delete(partition)) this.active.add(partition);
  }

  remove(partition: T): void {
    this.activate(partition);
    this.active.delete(partition);
  }

  /** Cancels all watches. */
  activateAll(): void {
    for (const partition of [...this.idle.keys()]) this.activate(partition);
  }

  private wake(partition: T): void {
    this.activate(partition);
    this.hasWoken = true;
    const { onWake } = this;
    this.onWake = undefined;
    onWake?.();
  }
}

function haveChanged(conditions: FetchConditions, before: FetchConditions | undefined): boolean {
  let name: keyof FetchConditions;
  for (name in conditions) if (conditions[name] !== before?.[name]) return true;
  return false;
}
