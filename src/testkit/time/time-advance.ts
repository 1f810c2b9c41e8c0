import { getOrPut } from '../../base/get-or-put.ts';
import type { LeapStage } from '../../env/timers.ts';
import type { Activity } from './activity.ts';
import type { Alarm, Timeline, TimerOwner } from './timeline.ts';

/** Up to here every timer goes off at its own time. */
const EXACT_UP_TO_MS = 60_000;
const FIRST_STRIDE_MS = 1000;
/** Strides grow until they are this part of the whole, which is how late the consequence of a consequence can be. */
const STRIDES = 12;
const GROWTH = 3;
/** Lived through behind a leap, for the short pauses of what it has set off. Less than a fetch waits, so mostly it costs nothing. */
const AFTERMATH_MS = 250;
/** A client's timer that is set again and again with one delay is routine after so many times, and is leapt over. */
const STOPS_UNTIL_ROUTINE = 2;
/** A round of checks may give the next something to do: a container in a container. */
const CHECK_ROUNDS = 3;

export interface TimeAdvanceDependencies {
  readonly timeline: Timeline;
  readonly activity: Activity;
  tell(stage: LeapStage): void;
  /** Has signs of life given for clients whose clocks do not move. */
  standIn(): void;
}

/**
 * One advance of a timeline that stands. To ring every timer of a week would take minutes, and after one blind jump everybody would
 * take everybody else for dead. So it leaps, and after each leap those who live are heard before any timer judges them.
 */
export class TimeAdvance {
  private readonly parts: TimeAdvanceDependencies;
  private readonly timeline: Timeline;
  /** How often a leap was cut short for a client, by the magnitude of the delay. */
  private readonly stops = new Map<TimerOwner, Map<number, number>>();

  constructor(parts: TimeAdvanceDependencies) {
    this.parts = parts;
    this.timeline = parts.timeline;
  }

  async run(durationMs: number): Promise<void> {
    const { timeline } = this;
    const endMs = timeline.monotonicMs() + durationMs;
    await this.parts.activity.untilIdle();
    this.parts.tell('waited');
    if (durationMs <= EXACT_UP_TO_MS) await this.live(endMs);
    else await this.stride(endMs, durationMs / STRIDES);
    for (let round = 0; round < CHECK_ROUNDS; round++) {
      await this.stage('checks');
      await this.fireDueTimers();
    }
  }

  private async stride(endMs: number, longestMs: number): Promise<void> {
    const { timeline } = this;
    for (let strideMs = FIRST_STRIDE_MS; timeline.monotonicMs() < endMs; ) {
      await this.live(Math.min(endMs, timeline.monotonicMs() + AFTERMATH_MS));
      const nowMs = timeline.monotonicMs();
      // The last one is long, so that what is done every now and then is done at the very end.
      const targetMs = endMs - nowMs < 2 * strideMs ? endMs : nowMs + strideMs;
      for (let stop = this.nextStop(targetMs); stop !== undefined; stop = this.nextStop(targetMs)) {
        await this.leap(stop.dueMs);
        await this.live(Math.min(targetMs, stop.dueMs + AFTERMATH_MS));
      }
      this.forgetStops();
      await this.leap(targetMs);
      strideMs = Math.min(GROWTH * strideMs, longestMs);
    }
  }

  /** The first timer that a program waits for: a linger, a pause, a time-out. Were it late, what follows it would time out. */
  private nextStop(untilMs: number): Alarm | undefined {
    let first: Alarm | undefined;
    for (const alarm of this.timeline.alarms) {
      if (!alarm.owner.isClient || alarm.options?.inBackground === true) continue;
      if (alarm.dueMs >= (first?.dueMs ?? untilMs)) continue;
      if ((this.stops.get(alarm.owner)?.get(magnitudeOf(alarm)) ?? 0) < STOPS_UNTIL_ROUTINE) first = alarm;
    }
    if (first === undefined) return undefined;
    const counts = getOrPut(this.stops, first.owner, () => new Map<number, number>());
    counts.set(magnitudeOf(first), (counts.get(magnitudeOf(first)) ?? 0) + 1);
    return first;
  }

  /** What has not been set again was no routine. */
  private forgetStops(): void {
    const alarms = [...this.timeline.alarms];
    for (const [owner, counts] of this.stops) {
      const set = new Set(alarms.filter((alarm) => alarm.owner === owner).map(magnitudeOf));
      for (const magnitude of counts.keys()) if (!set.has(magnitude)) counts.delete(magnitude);
    }
  }

  private async leap(toMs: number): Promise<void> {
    this.timeline.moveTo(toMs);
    this.parts.tell('waited');
    this.parts.standIn();
    await this.stage('signs');
    await this.stage('relays');
    await this.fireDueTimers();
  }

  private async live(untilMs: number): Promise<void> {
    const { timeline } = this;
    let stoodInMs = Number.NEGATIVE_INFINITY;
    for (let next = timeline.next(untilMs); next !== undefined; next = timeline.next(untilMs)) {
      timeline.moveTo(next.dueMs);
      if (next.dueMs - stoodInMs >= AFTERMATH_MS) {
        stoodInMs = next.dueMs;
        this.parts.standIn();
      }
      await this.fireDueTimers();
    }
    timeline.moveTo(untilMs);
  }

  /** In their order, and each when all that the one before has set off is done: an answer comes before its time-out. */
  private async fireDueTimers(): Promise<void> {
    const { timeline, activity } = this.parts;
    const nowMs = timeline.monotonicMs();
    const check = activity.deadline();
    for (let due = timeline.next(nowMs); due !== undefined; due = timeline.next(nowMs)) {
      check();
      timeline.fire(due);
      await activity.untilIdle();
    }
  }

  private stage(stage: LeapStage): Promise<void> {
    this.parts.tell(stage);
    return this.parts.activity.untilIdle();
  }
}

function magnitudeOf({ delayMs }: Alarm): number {
  return Math.round(Math.log2(delayMs + 1));
}
