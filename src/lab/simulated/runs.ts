import { assert } from '../../base/assert.ts';
import type { LessonId } from '../../console/api/lessons.ts';
import type { Log } from '../../env/log.ts';
import type { TerminalHandlers } from '../lab-console.ts';
import { terminalHandlers } from '../terminal/handlers.ts';
import type { Recording } from './recording/recording.ts';
import { Run } from './run.ts';
import type { NextTurn } from './simulated-clock.ts';

/** A constant, so that everyone in a class starts with the same cluster. */
const SEED = 1;

export interface RunHost {
  /** The real wall clock. */
  nowMs(): number;
  readonly nextTurn: NextTurn;
  readonly log: Log;
}

/** Holds the current run, and replaces it on a reset, for a lesson and for a replay. */
export class Runs {
  /** Resolves once there is a current run, whose cluster may still be starting. */
  readonly opened: Promise<void>;
  private readonly host: RunHost;
  private run: Run | undefined;
  private terminal = this.newTerminal();
  private generation = 0;
  private lastChange: Promise<unknown> = Promise.resolve();
  private pendingChanges = 0;
  private onOpened: (() => void) | undefined;

  constructor(host: RunHost) {
    this.host = host;
    this.opened = new Promise((resolve) => {
      this.onOpened = resolve;
    });
  }

  get current(): Run {
    assert(this.run !== undefined, 'the lab has no run yet');
    return this.run;
  }

  get isChanging(): boolean {
    return this.pendingChanges > 0;
  }

  /** Waits for any start or replay in progress. */
  async whenReady<T>(use: (run: Run) => Promise<T>): Promise<T> {
    while (this.isChanging) await this.lastChange;
    return use(this.current);
  }

  readonly restart = (lesson: LessonId | null): Promise<void> =>
    this.inTurn(() => {
      // The new run inherits these settings, and a paused lesson would elect no leader.
      if (lesson !== null) this.run?.playback.set({ isPaused: false });
      return this.replace({ lesson, seed: SEED, epochMs: this.host.nowMs() });
    });

  /** Starts a paused run as the recording's was started. The page's calls wait until `play` has ended. */
  restartAs<T>({ start, tabs, showsHeartbeats }: Recording, play: (run: Run) => Promise<T>): Promise<T> {
    return this.inTurn(async () => {
      this.terminal = this.newTerminal(tabs);
      await this.replace(start);
      this.current.playback.set({ isPaused: true, showsHeartbeats });
      return play(this.current);
    });
  }

  private async replace(start: Recording['start']): Promise<void> {
    const { host, terminal, restart, run: previous } = this;
    await previous?.close();
    this.run = await Run.open({ ...host, start, terminal, restart, generation: this.generation++ });
    if (previous !== undefined) this.run.playback.set(previous.playback.settings);
    this.onOpened?.();
    await this.run.start();
  }

  private newTerminal(tabs?: readonly number[]): TerminalHandlers {
    return terminalHandlers({ afterReset: () => this.current.lab.afterReset() }, tabs, (source, flags) =>
      this.current.patterns.compile(source, flags),
    );
  }

  private inTurn<T>(change: () => Promise<T>): Promise<T> {
    this.pendingChanges++;
    const done = this.lastChange.then(change).finally(() => this.pendingChanges--);
    // The caller receives any error through `done`.
    this.lastChange = done.catch(() => undefined);
    return done;
  }
}
