import type {
  LabReplay,
  ReplayNotice,
  ReplayStatus,
  RunLink,
  RunRefusal,
} from '../../console/api/lab-replay.ts';
import { LESSON_IDS } from '../../console/api/lessons.ts';
import { eventKey } from '../../console/api/timeline.ts';
import type { ClusterEvent } from '../../events/event.ts';
import { decodeRun, encodeLink } from './recording/link.ts';
import { exceededLimit, type Recording } from './recording/recording.ts';
import { Replayer } from './replayer.ts';
import type { Run } from './run.ts';
import type { Runs } from './runs.ts';

/** Makes and opens links, and returns to earlier moments. */
export class ReplayControl implements LabReplay {
  private readonly runs: Runs;
  private readonly build: string;
  private replayer: Replayer | undefined;
  private notice: ReplayNotice | null = null;
  private opened = 0;

  constructor(runs: Runs, build: string) {
    this.runs = runs;
    this.build = build;
  }

  status(): ReplayStatus {
    const { opened, notice, replayer, runs } = this;
    const isRewound = runs.current.history.shown !== undefined;
    return { opened, notice, progress: replayer?.progress ?? null, isRewound };
  }

  async link(): Promise<RunLink | RunRefusal> {
    const recording = await this.runs.whenReady((run) => run.recording());
    if (this.runs.current.budget.isExceeded) return 'tooManyPartitions';
    if (!this.runs.current.patterns.isShareable) return 'unsupportedPattern';
    return recording === undefined ? 'tooLarge' : encodeLink(recording, this.build);
  }

  async open(link: RunLink): Promise<void> {
    const lesson = LESSON_IDS.find((id) => id === link.lesson);
    if (link.run !== undefined) {
      const decoded = decodeRun(link.run, this.build);
      if (typeof decoded === 'string') this.notice = { code: decoded, lesson };
      else await this.replay(decoded, true);
    } else if (lesson !== undefined) {
      this.begin(undefined);
      await this.runs.restart(lesson);
    } else if (link.lesson !== undefined) this.notice = { code: 'unknownLesson' };
  }

  stepBack(): boolean {
    const run = this.runs.current;
    run.playback.set({ isPaused: true });
    run.playback.cancelSteps();
    return run.history.back(run.position());
  }

  showPresent(): void {
    this.runs.current.history.show(undefined);
  }

  hasEvent(key: string): boolean {
    return this.eventOf(key) !== undefined;
  }

  async continueFrom(key?: string): Promise<void> {
    const recording = await this.runs.whenReady((run) => run.recording(this.eventOf(key)));
    const checked = recording === undefined ? 'tooLarge' : (exceededLimit(recording) ?? recording);
    if (typeof checked === 'string') this.notice = { code: checked };
    else await this.replay(checked, this.runs.current.onOverBudget !== undefined);
  }

  stop(): void {
    if (this.replayer !== undefined) this.replayer.isStopped = true;
  }

  dismissNotice(): void {
    this.notice = null;
  }

  private eventOf(key: string | undefined): ClusterEvent | undefined {
    return this.runs.current.lab.events().findLast((event) => eventKey(event) === key);
  }

  private begin(replayer: Replayer | undefined): void {
    this.stop();
    this.replayer = replayer;
    this.notice = null;
    this.opened++;
  }

  /** Pausing would not be enough: the servers would open the partitions as soon as time passes. */
  private discard(run: Run, opened: number): void {
    run.lab.cluster.nodes.killAll();
    // Another link is already replacing the run.
    if (opened !== this.opened) return;
    this.begin(undefined);
    this.notice = { code: 'overBudget', lesson: run.deps.start.lesson ?? undefined };
    void this.runs.restart(null);
  }

  private async replay(recording: Recording, isFromLink: boolean): Promise<void> {
    const replayer = new Replayer(recording);
    this.begin(replayer);
    const { opened } = this;
    // Also if the cluster fails to start, since the recorded one did start.
    let code: ReplayNotice['code'] = 'diverged';
    try {
      code = await this.runs.restartAs(recording, (run) => {
        run.patterns.isFromLink = isFromLink;
        // This outlasts the replay, because a link can end while its requests are still in flight.
        if (isFromLink) run.onOverBudget = () => this.discard(run, opened);
        return replayer.play(run);
      });
    } finally {
      if (this.replayer === replayer) {
        this.replayer = undefined;
        this.notice = { code };
      }
    }
  }
}
