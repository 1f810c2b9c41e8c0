import {
  type LabFrame,
  type LabSimulation,
  MAX_STEP_MS,
  type MessageKind,
  type TimeSettings,
} from '../../console/api/lab-simulation.ts';
import type { Clock } from '../../env/clock.ts';
import type { SimulatedClock } from './simulated-clock.ts';
import { LATENCY_MS, type MessageChange, type Transit } from './transit.ts';

/** A longer gap between two frames means that the tab was hidden or the machine was busy. It is not made up for. */
const MAX_FRAME_MS = 250;
/** In a step and in automatic slow motion, a message travels for half a second. */
const SLOW_SPEED = LATENCY_MS / 500;

interface Dependencies {
  readonly clock: SimulatedClock;
  /** Also includes the skipped time. */
  readonly clusterClock: Clock;
  readonly transit: Transit;
  /** Whether the running lesson is about messages of this kind. */
  slowsFor(kind: MessageKind): boolean;
  /** Called when a shown message is sent or arrives. */
  onMessage(change: MessageChange): void;
}

interface Step {
  readonly awaited: MessageChange;
  readonly endMs: number;
  hasMessage: boolean;
}

/** Decides how far the simulated clock runs: at the chosen speed, by steps, or at full speed for the lab's own work. */
export class Playback implements LabSimulation {
  private readonly deps: Dependencies;
  settings: TimeSettings = { isPaused: false, speed: 1, isAutomatic: true, showsHeartbeats: false };
  /** The callers of `step`. The first one's step is in progress. */
  private readonly stepCallers: ((hasMessage: boolean) => void)[] = [];
  private currentStep: Step | undefined;
  private fullSpeedCalls = 0;
  private revision = 0;
  /** Where the clock stops in the current frame, if that frame is not slowed. */
  private fastUntilMs = 0;

  constructor(deps: Dependencies) {
    this.deps = deps;
    deps.transit.onChange = (change) => this.onMessage(change);
  }

  frame(): LabFrame {
    const { clusterClock, transit } = this.deps;
    return {
      ...this.settings,
      currentSpeed: this.isSlowed() ? SLOW_SPEED : this.settings.speed,
      nowMs: clusterClock.nowMs(),
      messages: transit.messages(),
      revision: this.revision,
    };
  }

  set(settings: Partial<TimeSettings>): void {
    const isAutomatic = this.settings.isAutomatic && settings.speed === undefined;
    this.settings = { ...this.settings, isAutomatic, ...settings };
    this.deps.transit.showsHeartbeats = this.settings.showsHeartbeats;
    if (!this.settings.isPaused) this.cancelSteps();
    this.halt();
  }

  step(): Promise<boolean> {
    this.set({ isPaused: true });
    return new Promise((resolve) => this.stepCallers.push(resolve));
  }

  /** Call in each animation frame, with the real time since the last one. */
  tick(elapsedMs: number): void {
    if (this.fullSpeedCalls > 0) return;
    const realMs = Math.min(elapsedMs, MAX_FRAME_MS);
    if (this.stepCallers.length > 0) this.continueStep(realMs);
    else if (!this.settings.isPaused) this.play(realMs);
  }

  /** Runs the clock for as long as `work` needs it, even while paused, and without latency. */
  async atFullSpeed<T>(work: () => Promise<T>): Promise<T> {
    const { clock, transit } = this.deps;
    this.cancelSteps();
    this.fullSpeedCalls++;
    transit.hasLatency = false;
    clock.runFor(Number.POSITIVE_INFINITY);
    try {
      return await work();
    } finally {
      transit.hasLatency = --this.fullSpeedCalls === 0;
      this.revision++;
      this.halt();
    }
  }

  private isSlowed(): boolean {
    const { transit, slowsFor } = this.deps;
    return this.settings.isAutomatic && transit.messages().some(({ kind }) => slowsFor(kind));
  }

  private play(realMs: number): void {
    const { clock } = this.deps;
    const isSlowed = this.isSlowed();
    const ms = realMs * (isSlowed ? SLOW_SPEED : this.settings.speed);
    this.fastUntilMs = isSlowed ? 0 : clock.monotonicMs() + ms;
    clock.runFor(ms);
  }

  private continueStep(realMs: number): void {
    const { clock, transit } = this.deps;
    if (!clock.isIdle) return;
    this.currentStep ??= {
      awaited: transit.messages().length > 0 ? 'arrived' : 'sent',
      endMs: clock.monotonicMs() + MAX_STEP_MS,
      hasMessage: false,
    };
    const { endMs, hasMessage } = this.currentStep;
    const leftMs = endMs - clock.monotonicMs();
    if (hasMessage || leftMs < 1) {
      this.currentStep = undefined;
      this.revision++;
      this.stepCallers.shift()?.(hasMessage);
      return;
    }
    // A reader who has already asked for the next step does not want to watch this one.
    const isWatched = this.stepCallers.length === 1 && transit.messages().length > 0;
    clock.runFor(isWatched ? realMs * SLOW_SPEED : leftMs);
  }

  cancelSteps(): void {
    this.currentStep = undefined;
    for (const resolve of this.stepCallers.splice(0)) resolve(true);
  }

  private onMessage(change: MessageChange): void {
    this.deps.onMessage(change);
    this.revision++;
    // The message could otherwise arrive before the next frame is drawn.
    if (this.deps.clock.monotonicMs() < this.fastUntilMs && this.isSlowed()) this.halt();
    if (this.currentStep?.awaited !== change) return;
    this.currentStep.hasMessage = true;
    this.halt();
  }

  private halt(): void {
    this.fastUntilMs = 0;
    if (this.fullSpeedCalls === 0) this.deps.clock.runFor(0);
  }
}
