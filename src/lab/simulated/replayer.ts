import type { ReplayOutcome } from '../../console/api/lab-replay.ts';
import { durationMsOf, type Recording } from './recording/recording.ts';
import type { Run } from './run.ts';

/** A replay notices within this much simulated time that it should stop. */
const SLICE_MS = 500;

/** Applies a recording to a new run at full speed, and compares the checksums. */
export class Replayer {
  private readonly recording: Recording;
  progress = 0;
  isStopped = false;

  constructor(recording: Recording) {
    this.recording = recording;
  }

  async play(run: Run): Promise<ReplayOutcome> {
    run.historyFromMs = this.recording.historyFromMs;
    const outcome = await this.applyActions(run);
    run.historyFromMs = 0;
    await run.clock.whenSettled(() => run.calls.abortStreams());
    return outcome;
  }

  private async applyActions(run: Run): Promise<ReplayOutcome> {
    const { start, actions, end } = this.recording;
    const { clock } = run;
    const durationMs = Math.max(1, durationMsOf(this.recording));
    let outcome: ReplayOutcome = 'replayed';
    for (const step of [...actions, { ...end, input: undefined }]) {
      do {
        const untilMs = Math.min(step.atMs, clock.monotonicMs() + SLICE_MS);
        const { nowMs } = await clock.whenSettled(() => run.position(), untilMs);
        this.progress = Math.min(1, (nowMs - start.epochMs) / durationMs);
        if (this.isStopped) return outcome === 'diverged' ? outcome : 'stopped';
      } while (clock.monotonicMs() < step.atMs);
      if (step.checksum !== null && step.checksum !== run.position().checksum) outcome = 'diverged';
      if (step.input !== undefined) run.calls.apply(step.input);
    }
    return outcome;
  }
}
