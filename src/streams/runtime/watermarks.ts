import { assert } from '../../base/assert.ts';
import { getOrPut } from '../../base/collections.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { Env } from '../../env/env.ts';
import type { Timer } from '../../env/timers.ts';
import type { AssignedTask, TaskAssignment } from '../assignment/assignor.ts';
import { CycleProgress } from './cycle-progress.ts';
import type { LocalTask } from './local-task.ts';
import type { Upstream } from './stages.ts';
import type { LiveProgress, TaskProgress, UpstreamProgress } from './upstream-progress.ts';

export interface WatermarksOptions {
  readonly upstream: Upstream;
  readonly undelayed: ReadonlySet<number>;
  readonly orderSensitive: ReadonlySet<number>;
  readonly progress: UpstreamProgress;
  readonly timeoutMs: number;
  /** Undefined if only the task's commits tell what it has written. */
  liveProgress(local: LocalTask): LiveProgress | undefined;
  /** Resolves to whether the brokers have acknowledged the output so far. */
  isWritten(): Promise<boolean>;
  warn(text: string, fields: { readonly problem: string }): void;
  wake(): void;
  fail(error: unknown): void;
}

/** A watermark that applies once the task has processed its repartition topics up to `ends`. */
interface Pending {
  readonly time: number;
  readonly ends: TaskProgress['ends'];
  readonly lookup: number;
  readonly mayFlush: boolean;
  /** Whether the task or an upstream task had input left. */
  readonly hasInput: boolean;
  /** How far that input may be behind `time`. */
  readonly disorderMs: number;
}

/** A local task with a watermark. */
interface Reader {
  readonly local: LocalTask;
  unconfirmed?: { readonly time: number; readonly dueMs: number };
  /** Oldest first. */
  readonly pending: Pending[];
  /** The number of the last lookup that was applied. */
  lookup: number;
  /** The task's time at the start of the last lookup. */
  askedTime?: number;
  heldBy?: string | undefined;
  cycle?: CycleProgress;
  /** Since when the watermark has been behind without rising. */
  heldSinceMs?: number | undefined;
  /** The watermark's target after the last step. */
  target?: number;
  /** For a task that is not running, its changelog offsets at the last lookup. */
  offsetSum?: number;
}

/** Records from this task can still have the timestamp `time`. */
interface Limit {
  readonly id: string;
  readonly time: number;
  /** Stays the same while the task makes no progress. */
  readonly stall: string;
}

/** With a shorter interval, results come sooner, but more of the live records that are out of order are late. */
const MIN_INTERVAL_MS = 25;
/** A lookup asks for the offsets of all tasks, so a large application does fewer. */
const INTERVAL_PER_TASK_MS = 0.25;
const MAX_INTERVAL_MS = 500;
/** For this long after the last record, each step of the idle timeout starts a lookup. */
const FOLLOW_IDLE_MS = 10_000;
/** How long a stop waits for lookups, which take seconds while a broker is down. */
const MAX_FINISH_MS = 500;
/** How long a backlog can still deliver records behind a lookup. It also limits the state that is kept for them. */
const CONFIRMATION_DELAY_MS = 1000;
const MAX_PENDING = 32;
/** Of a longer time between two lookups, the rest was an outage or a jump of a test clock, and is not a stall. */
const MAX_COUNTED_MS = 5000;
const STALL_WARNING_MS = 60_000;

/** Sets the watermarks of this instance's tasks. See "Event time" in docs/internals/streams.md. */
export class Watermarks {
  private readonly env: Env;
  private readonly options: WatermarksOptions;
  private readers: readonly Reader[] = [];
  /** The readers and all their upstream tasks, and those of them that are active on this instance. */
  private tasks: readonly AssignedTask[] = [];
  private locals: readonly LocalTask[] = [];
  /** Whether this instance runs all those upstream tasks. */
  private isAlone = false;
  private minIntervalMs = MIN_INTERVAL_MS;
  /** For how long each stall has held a watermark back. */
  private stalls = new Map<string, number>();
  /** Whether tasks have processed records or reached a later time since the last lookup began. */
  private hasNews = false;
  private lastSentMs = -Infinity;
  private lookups = 0;
  private lookingUp: Promise<void> | undefined;
  private lastLookupMs = -Infinity;
  private intervalMs = 0;

  constructor(env: Env, options: WatermarksOptions) {
    this.env = env;
    this.options = options;
  }

  /** The monotonic time at which {@link lookUpIfDue} next has work, or Infinity. */
  get dueMs(): number {
    if (this.lookingUp !== undefined) return Infinity;
    if (this.hasNews) return this.lastLookupMs + Math.min(this.intervalMs, this.minIntervalMs);
    return this.readers.some(needsLookup) ? this.lastLookupMs + this.intervalMs : Infinity;
  }

  /** Since when results may have waited only for this instance's next commit, or Infinity. */
  get heldSinceMs(): number {
    return Math.min(...(this.isAlone ? this.readers : []).map((one) => one.heldSinceMs ?? Infinity));
  }

  /** The tasks whose watermarks follow their inputs, and their upstream tasks. */
  get orderedTasks(): LocalTask[] {
    const following = this.locals.filter(({ task }) => task.watermark.followsInputs);
    return this.locals.filter((local) =>
      following.some((reader) => reader === local || this.feeds(local.assigned, reader.assigned)),
    );
  }

  /** For the metrics. An instance that runs all upstream tasks shows a watermark only while it is behind. */
  statusOf(local: LocalTask): { readonly watermark?: number; readonly watermarkHeldBy?: string } {
    const reader = this.readers.find((one) => one.local === local);
    if (reader === undefined || local.state !== 'running') return {};
    const watermark = local.task.watermark.time;
    if (!isHeldBack(local)) return this.isAlone ? {} : { watermark };
    return reader.heldBy === undefined ? { watermark } : { watermark, watermarkHeldBy: reader.heldBy };
  }

  /** Returns a function that says whether all watermarks reflect the commits before this call. */
  refresh(): () => boolean {
    const { lookups } = this;
    this.intervalMs = 0;
    return () => this.readers.every(({ local, lookup }) => lookup > lookups || !isBehind(local));
  }

  /** Call it when the local tasks or the assignment have changed. */
  reconcile(locals: readonly LocalTask[], assignment: TaskAssignment): void {
    const { upstream, undelayed, orderSensitive, progress } = this.options;
    this.readers = locals
      .filter(({ assigned }) => upstream.has(assigned.subtopology))
      .map((local) => this.readers.find((one) => one.local === local) ?? { local, pending: [], lookup: 0 });
    const own = this.readers.map(({ local }) => local.assigned);
    const writers = progress.tasks(assignment).filter((one) => own.some((reader) => this.feeds(one, reader)));
    const tasks = new Map([...writers, ...own].map((one) => [one.id, one]));
    this.tasks = [...tasks.values()];
    this.locals = locals.filter(({ inputs, assigned }) => inputs.length > 0 && tasks.has(assigned.id));
    const isLocal = ({ id }: AssignedTask): boolean => this.locals.some(({ assigned }) => assigned.id === id);
    this.isAlone = writers.every(isLocal);
    this.minIntervalMs = Math.max(MIN_INTERVAL_MS, this.tasks.length * INTERVAL_PER_TASK_MS);
    for (const { assigned, task } of this.readers.map(({ local }) => local)) {
      const feeding = writers.filter((one) => this.feeds(one, assigned));
      task.watermark.limitsPunctuators = !feeding.every(isLocal);
      task.watermark.followsRecords =
        task.topics.length === 1 &&
        feeding.every((one) => one.partition === 0 && undelayed.has(one.subtopology));
      task.watermark.followsInputs =
        !task.watermark.followsRecords &&
        orderSensitive.has(assigned.subtopology) &&
        [assigned, ...feeding].every(isLocal);
    }
  }

  /** Raises the watermarks of the tasks that have read far enough. */
  advance(): void {
    for (const reader of this.readers) {
      const { local, pending } = reader;
      const { task, state } = local;
      if (state !== 'running') continue;
      assert(task.watermark.time < Infinity, 'a task never runs without its watermark');
      const index = pending.findLastIndex(({ ends }) =>
        ends.every(({ topic, end }) => task.nextOffset(topic) >= end),
      );
      const next = pending.splice(0, index + 1).at(-1);
      if (next !== undefined) {
        assert(next.lookup > reader.lookup, 'watermarks are applied in the order of their lookups');
        reader.lookup = next.lookup;
        // An upstream record from the future that never reaches this task must not close its later windows.
        const time = Math.min(next.time, task.unlimitedTime);
        const isEarly = next.hasInput && task.watermark.followsInputs;
        const confirmed = isEarly ? this.delayConfirmation(reader, time) : time;
        task.raiseWatermark(Math.max(confirmed, time - next.disorderMs), next.mayFlush, confirmed);
      }
      const sinceMs = task.watermark.target === reader.target ? reader.heldSinceMs : undefined;
      reader.target = task.watermark.target;
      reader.heldSinceMs = isHeldBack(local) ? (sinceMs ?? this.env.clock.monotonicMs()) : undefined;
    }
  }

  /** Call it in each step, after the output has gone to the producer. */
  lookUpIfDue(hasSent: boolean): void {
    const { options, readers } = this;
    const nowMs = this.env.clock.monotonicMs();
    if (hasSent) this.lastSentMs = nowMs;
    const hasNews = ({ local, askedTime = -1 }: Reader): boolean =>
      // After a send, the lookup runs while the records are still on their way to the readers.
      hasSent
        ? !local.task.watermark.followsRecords
        : isBehind(local) && local.task.unlimitedTime > askedTime;
    if (this.isAlone && nowMs < this.lastSentMs + FOLLOW_IDLE_MS) this.hasNews ||= readers.some(hasNews);
    if (nowMs < this.dueMs) return;
    this.lookingUp = this.lookUp().then(options.wake, (error: unknown) => {
      if (!(error instanceof KafkaError)) return options.fail(error);
      if (error.code === 'CLOSED') return;
      options.warn('windows stay open until the committed offsets can be read', { problem: error.message });
      options.wake();
    });
  }

  /** For a stop: emits the results that only wait for one more lookup. */
  async finish(): Promise<void> {
    let timer: Timer | undefined;
    const expired = new Promise<void>((resolve) => {
      timer = this.env.timers.after(MAX_FINISH_MS, resolve);
    });
    await Promise.race([this.lookingUp, expired]);
    this.intervalMs = 0;
    this.hasNews = this.readers.some(({ local }) => local.state === 'running' && isBehind(local));
    if (this.isAlone) this.lookUpIfDue(false);
    await Promise.race([this.lookingUp, expired]);
    timer?.cancel();
    // Only now, because a lookup must not begin while results have not gone to the producer.
    this.advance();
  }

  /** Unread records may be behind `time`. Returns the time of an earlier lookup that is confirmed instead, or -1. */
  private delayConfirmation(reader: Reader, time: number): number {
    const nowMs = this.env.clock.monotonicMs();
    const { unconfirmed } = reader;
    if (unconfirmed !== undefined && nowMs < unconfirmed.dueMs) return -1;
    reader.unconfirmed = { time, dueMs: nowMs + CONFIRMATION_DELAY_MS };
    return unconfirmed?.time ?? -1;
  }

  private async lookUp(): Promise<void> {
    const { options, readers, tasks } = this;
    const lookup = ++this.lookups;
    const live = new Map(this.locals.map((local) => [local.assigned.id, options.liveProgress(local)]));
    // An upstream task without input says nothing about later records, so only the times before the lookup count.
    const asked = readers.map((reader) => {
      const { assigned, task } = reader.local;
      reader.askedTime = task.unlimitedTime;
      const writers = this.locals.filter((writer) => this.feeds(writer.assigned, assigned));
      const time = Math.max(task.unlimitedTime, ...writers.map((one) => one.task.streamTime));
      const disorderMs = Math.max(
        task.backlogDisorderMs,
        ...writers.map((one) => one.task.backlogDisorderMs),
      );
      return { reader, time, disorderMs };
    });
    this.hasNews = false;
    this.intervalMs = Math.max(Math.min(2 * this.intervalMs, MAX_INTERVAL_MS), this.minIntervalMs);
    try {
      if (!(await options.isWritten())) return;
      const progress = await options.progress.lookUp(tasks, live);
      const upstreamLimits = new Map<number, Limit[]>();
      const holders = new Map<string, string>();
      const applies = ({ stall }: Limit): boolean => (this.stalls.get(stall) ?? 0) < options.timeoutMs;
      for (const { reader, time, disorderMs } of asked) {
        const { local, pending } = reader;
        const { task, assigned } = local;
        const { id, subtopology } = assigned;
        const own = progress.get(id);
        if (own === undefined) continue;
        if (local.state !== 'running') {
          reader.offsetSum = local.offsetSum;
          task.watermark.set(own.watermark);
          continue;
        }
        const { unreadTime, ends } = own;
        const upstream = getOrPut(upstreamLimits, subtopology, () => this.limitsFor(assigned, progress));
        const limits = upstream
          .concat({ id, time: unreadTime, stall: `${id} ${unreadTime}` })
          .filter((limit) => limit.time < time)
          .sort((a, b) => a.time - b.time);
        limits.unshift(...this.cycleLimit(reader, limits.find(applies)?.time ?? time, progress));
        for (const limit of limits) holders.set(limit.stall, limit.id);
        const lowest = limits.find(applies);
        // Live progress raises the watermark so often that a flush each time would make the caches useless.
        const mayFlush = !this.isAlone && live.get(reader.heldBy ?? '') === undefined;
        reader.heldBy = lowest?.id;
        if (ends.some(({ end }) => end === Infinity)) continue;
        const hasInput = unreadTime < Infinity || upstream.length > 0;
        const next = { time: lowest?.time ?? time, ends, lookup, mayFlush, hasInput, disorderMs };
        if (isHeldBack(local) && next.time > task.watermark.target) this.intervalMs = this.minIntervalMs;
        pending.splice(MAX_PENDING - 1, 1, next);
      }
      this.countStalls(holders);
    } finally {
      this.lookingUp = undefined;
      this.lastLookupMs = this.env.clock.monotonicMs();
    }
  }

  /** For each upstream task with work left, the lowest timestamp that can still arrive from it. */
  private limitsFor(reader: AssignedTask, progress: ReadonlyMap<string, TaskProgress>): Limit[] {
    const writers = [...progress.values()].filter((writer) => this.feeds(writer, reader));
    const delayed = new Map(
      writers.filter((one) => one.delayMs(reader.subtopology) > 0).map((one) => [one.subtopology, one]),
    );
    return writers.flatMap((writer) => {
      // The watermarks in a cycle would wait for each other. See `cycleLimit`.
      const watermark = this.feeds(reader, writer) ? writer.streamTime : writer.watermark;
      if (!writer.hasInput && watermark >= writer.streamTime) return [];
      let time = Math.min(watermark, writer.unreadTime, writer.unsentTime);
      const stall = `${writer.id} ${time}`;
      for (const one of delayed.values())
        if (!this.feeds(reader, one) && (one.subtopology === writer.subtopology || this.feeds(writer, one)))
          time -= one.delayMs(reader.subtopology);
      return [{ id: writer.id, time, stall }];
    });
  }

  /** The limit for records up to `time` that are still on their way back to the reader's sub-topology, if any are. */
  private cycleLimit(reader: Reader, time: number, progress: ReadonlyMap<string, TaskProgress>): Limit[] {
    const { assigned } = reader.local;
    if (!this.feeds(assigned, assigned)) return [];
    const tasks = [...progress.values()].filter(
      (one) => this.feeds(one, assigned) && this.feeds(assigned, one),
    );
    reader.cycle ??= new CycleProgress();
    const id = reader.cycle.update(time, tasks);
    return id === undefined ? [] : [{ id, time: reader.cycle.time, stall: `${id} ${reader.cycle.time}` }];
  }

  private countStalls(holders: ReadonlyMap<string, string>): void {
    const { clock, log } = this.env;
    const { timeoutMs } = this.options;
    const stepMs = Math.min(clock.monotonicMs() - this.lastLookupMs, MAX_COUNTED_MS);
    const before = this.stalls;
    this.stalls = new Map();
    for (const [stall, id] of holders) {
      const beforeMs = before.get(stall);
      const elapsedMs = beforeMs === undefined ? 0 : beforeMs + stepMs;
      this.stalls.set(stall, elapsedMs);
      if (beforeMs === undefined || beforeMs >= timeoutMs) continue;
      const problem = `task ${id} has not reached a later timestamp for ${Math.round(elapsedMs)} ms`;
      if (elapsedMs >= timeoutMs)
        log.warn(
          `${problem}, which exceeds watermarkTimeoutMs: windows close without it, so its records may be late`,
        );
      else if (Math.floor(elapsedMs / STALL_WARNING_MS) > Math.floor(beforeMs / STALL_WARNING_MS))
        log.warn(`${problem}: it holds the watermark back, so windows downstream stay open`);
    }
  }

  private feeds(writer: AssignedTask, reader: AssignedTask): boolean {
    return this.options.upstream.get(reader.subtopology)?.has(writer.subtopology) === true;
  }
}

function isHeldBack({ task }: LocalTask): boolean {
  return task.watermark.time < task.streamTime;
}

function isBehind({ task }: LocalTask): boolean {
  return task.watermark.confirmed < task.unlimitedTime;
}

/** A task that restores needs its committed watermark, so that its stores keep the windows that are still open. */
function needsLookup({ local, pending, offsetSum = 0 }: Reader): boolean {
  return local.state === 'running' ? pending.length === 0 && isBehind(local) : local.offsetSum !== offsetSum;
}
