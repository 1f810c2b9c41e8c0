import { CoalescedTask } from '../../base/coalesced-task.ts';
import { getOrPut } from '../../base/collections.ts';
import { errorMessage } from '../../base/error-message.ts';
import { isObject, type JsonObject } from '../../base/json.ts';
import { Producer } from '../../clients/kafka/producer/producer.ts';
import type { ProgressReport } from '../core/progress.ts';
import type { Owner } from './assignment.ts';
import { TopicReader, type WorkerClients } from './topic-reader.ts';
import { parseUnitKey } from './units.ts';
import type { ReportedProgress, RunState, TaskStatus } from './worker-api.ts';

const READ_TIMEOUT_MS = 10_000;
const RETRY_MS = 1000;
const MAX_TRACE_LENGTH = 16_384;
/** How many owners' statuses are kept for a unit. The config topic decides which one counts. */
const KEPT_STATUSES = 4;
/** How soon a task's progress is written after an error has appeared or disappeared. */
const PROGRESS_CHECK_MS = 5000;
/** How often it is written when only times and counts change. */
const PROGRESS_REFRESH_MS = 60_000;
const STORED_RESOURCES = 20;
const SERVED_RESOURCES = 1000;

/** A unit of this worker, with current values. */
export interface OwnStatus {
  readonly key: string;
  readonly state: RunState;
  readonly progress: ProgressReport | undefined;
}

/** The value of Apache's `KafkaStatusBackingStore`, which ignores the added field `progress`. */
interface StoredStatus {
  readonly state: RunState;
  readonly trace: string | null;
  readonly worker_id: string;
  readonly generation: number;
  readonly progress?: ReportedProgress | undefined;
}

/**
 * The status topic. A status counts only if it has the generation of the unit's assignment. An owner that sees
 * another worker's record after its own writes again, because compaction keeps only the last one.
 */
export class StatusLog {
  readonly reader: TopicReader;
  private readonly clients: WorkerClients;
  private readonly topic: string;
  private readonly producer: Producer;
  /** By unit key, the latest last. */
  private readonly statuses = new Map<string, StoredStatus[]>();
  private readonly activeTopics = new Map<string, Set<string>>();
  private readonly owned = new Map<string, StoredStatus>();
  private readonly trackers = new Map<string, () => ProgressReport>();
  /** By record key. */
  private readonly unsent = new Map<string, object | null>();
  private readonly sends = new CoalescedTask(() => this.sendUnsent());

  constructor(clients: WorkerClients, topic: string, changed: () => void) {
    this.clients = clients;
    this.topic = topic;
    this.reader = new TopicReader(clients, topic, { changed, apply: (key, value) => this.apply(key, value) });
    this.producer = new Producer(clients.env, {
      ...clients.kafka,
      idempotence: false,
      maxInFlightRequests: 1,
      allowAutoTopicCreation: false,
    });
  }

  read(): Promise<void> {
    return this.reader.readToEnd(READ_TIMEOUT_MS);
  }

  status(key: string, owner: Owner | undefined): Omit<TaskStatus, 'id'> {
    const stored = this.statuses
      .get(key)
      ?.find((one) => one.generation === owner?.generation && one.worker_id === owner.workerId);
    if (stored === undefined) return { state: 'UNASSIGNED', worker_id: owner?.workerId ?? '' };
    const { state, worker_id, trace } = stored;
    const isOwn = this.owned.get(key)?.generation === stored.generation;
    const progress = (isOwn ? this.progressOf(key, SERVED_RESOURCES) : undefined) ?? stored.progress;
    return { state, worker_id, ...(trace === null ? {} : { trace }), ...(progress && { progress }) };
  }

  ownStatuses(): OwnStatus[] {
    return [...this.owned].map(([key, { state }]) => ({ key, state, progress: this.trackers.get(key)?.() }));
  }

  /** Adds a task's progress to its status until `signal` is aborted. */
  track(key: string, report: () => ProgressReport, signal: AbortSignal): void {
    const { timers } = this.clients.env;
    const check = (): void => {
      timer = timers.after(PROGRESS_CHECK_MS, check, { inBackground: true });
      const status = this.owned.get(key);
      const progress = this.progressOf(key, STORED_RESOURCES);
      if (status && progress && isOutdated(status.progress, progress)) this.own(key, { ...status, progress });
    };
    let timer = timers.after(PROGRESS_CHECK_MS, check, { inBackground: true });
    this.trackers.set(key, report);
    signal.addEventListener('abort', () => {
      timer.cancel();
      this.trackers.delete(key);
    });
  }

  /** The worker that last reported the unit as running, if that was before this generation. */
  previousRunner(key: string, generation: number): string | undefined {
    const last = this.statuses.get(key)?.at(-1);
    return last?.state === 'RUNNING' && last.generation < generation ? last.worker_id : undefined;
  }

  hasRunningTasks(connector: string): boolean {
    return [...this.statuses].some(([key, statuses]) => {
      const unit = parseUnitKey(key);
      return unit?.connector === connector && unit.task !== undefined && statuses.at(-1)?.state === 'RUNNING';
    });
  }

  topicsOf(connector: string): string[] {
    return [...(this.activeTopics.get(connector) ?? [])];
  }

  publish(key: string, { workerId, generation }: Owner, state: RunState, trace?: string): void {
    const status = {
      state,
      trace: trace?.slice(0, MAX_TRACE_LENGTH) ?? null,
      worker_id: workerId,
      generation,
      progress: this.progressOf(key, STORED_RESOURCES),
    };
    if (JSON.stringify(this.owned.get(key)) !== JSON.stringify(status)) this.own(key, status);
  }

  /** Stops maintaining the status of a unit that has left this worker. */
  release(key: string, isDeleted: boolean): void {
    this.owned.delete(key);
    if (isDeleted) this.send(`status-${key}`, null);
  }

  recordTopic(connector: string, task: number, name: string): void {
    const topics = getOrPut(this.activeTopics, connector, () => new Set<string>());
    if (topics.has(name)) return;
    topics.add(name);
    const discoverTimestamp = this.clients.env.clock.nowMs();
    this.send(topicKey(name, connector), { topic: { name, connector, task, discoverTimestamp } });
  }

  async resetTopics(connector: string): Promise<void> {
    const { topic } = this;
    await this.read();
    await this.producer.sendMany(
      this.topicsOf(connector).map((name) => ({ topic, key: topicKey(name, connector), value: null })),
    );
  }

  /** Resolves when the statuses so far have been sent or have failed once, or after the timeout. */
  flushWithin(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.clients.env.timers.after(timeoutMs, resolve);
      void this.sends.run().then(() => resolve(timer.cancel()));
    });
  }

  async close(): Promise<void> {
    await Promise.all([this.reader.close(), this.producer.close({ timeoutMs: 0 })]);
  }

  private progressOf(key: string, maxResources: number): ReportedProgress | undefined {
    const report = this.trackers.get(key)?.();
    const nowMs = this.clients.env.clock.nowMs();
    return report && { ...report, resources: report.resources.slice(0, maxResources), reported_at: nowMs };
  }

  private own(key: string, status: StoredStatus): void {
    this.owned.set(key, status);
    this.send(`status-${key}`, status);
  }

  private send(key: string, value: object | null): void {
    this.unsent.set(key, value);
    void this.sends.run();
  }

  private async sendUnsent(): Promise<void> {
    const { topic, clients } = this;
    const batch = [...this.unsent];
    if (batch.length === 0 || clients.closed.aborted) return;
    try {
      await this.producer.sendMany(
        batch.map(([key, value]) => ({ topic, key, value: value && JSON.stringify(value) })),
      );
      for (const [key, value] of batch) if (this.unsent.get(key) === value) this.unsent.delete(key);
    } catch (error) {
      if (clients.closed.aborted) return;
      clients.env.log.warn('Cannot write to the status topic. Retrying', {
        topic,
        reason: errorMessage(error),
      });
      clients.env.timers.after(RETRY_MS, () => void this.sends.run(), { inBackground: true });
    }
  }

  private apply(recordKey: string, value: JsonObject | null): void {
    const [, topic, connector] = /^status-topic-([^:]*):connector-(.*)$/s.exec(recordKey) ?? [];
    if (topic !== undefined && connector !== undefined) {
      if (value === null) this.activeTopics.get(connector)?.delete(topic);
      else getOrPut(this.activeTopics, connector, () => new Set<string>()).add(topic);
      return;
    }
    const key = recordKey.slice('status-'.length);
    const status = value && statusOf(value);
    if (status === null) this.statuses.delete(key);
    else {
      const others =
        this.statuses.get(key)?.filter(({ generation }) => generation !== status.generation) ?? [];
      this.statuses.set(key, [...others, status].slice(-KEPT_STATUSES));
    }
    const own = this.owned.get(key);
    if (own !== undefined && own.generation !== status?.generation) this.send(recordKey, { ...own });
  }
}

function topicKey(topic: string, connector: string): string {
  return `status-topic-${topic}:connector-${connector}`;
}

function isOutdated(stored: ReportedProgress | undefined, current: ReportedProgress): boolean {
  if (stored === undefined) return true;
  const isOld = Math.abs(current.reported_at - stored.reported_at) >= PROGRESS_REFRESH_MS;
  const compared = (progress: ReportedProgress): string =>
    JSON.stringify(
      isOld
        ? { ...progress, reported_at: 0 }
        : [
            progress.error === null,
            progress.last_success === null,
            progress.skipped === 0,
            progress.failing_resource_count,
            progress.warnings,
            progress.resources.flatMap(({ name, error }) => (error === null ? [] : name)).sort(),
          ],
    );
  return compared(stored) !== compared(current);
}

function statusOf({ state, trace, worker_id, generation, progress }: JsonObject): StoredStatus {
  if (typeof state !== 'string' || typeof worker_id !== 'string' || typeof generation !== 'number')
    throw new TypeError('the status has no state, worker_id or generation');
  const hasProgress = isObject(progress) && Array.isArray(progress['resources']);
  return {
    state: state as RunState,
    trace: typeof trace === 'string' ? trace : null,
    worker_id,
    generation,
    progress: hasProgress ? (progress as unknown as ReportedProgress) : undefined,
  };
}
