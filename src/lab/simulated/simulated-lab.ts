import type { RunLink } from '../../console/api/lab-replay.ts';
import type { LabSimulation, PageLab } from '../../console/api/lab-simulation.ts';
import { OUTSIDE_RUN_PATHS, RESTART_PATHS } from './recording/call-paths.ts';
import { ReplayControl } from './replay-control.ts';
import { type RunHost, Runs } from './runs.ts';

interface Host extends RunHost {
  /** Identifies the code, in letters and digits. A run replays only on the code that recorded it. */
  readonly build: string;
}

export interface SimulatedLab extends PageLab {
  readonly runs: Runs;
  /** Settles when the first cluster has started, and its link is replayed. Calls that need it wait for it. */
  readonly started: Promise<unknown>;
  /** Call in each animation frame, with the real time since the last one. */
  tick(elapsedMs: number): void;
}

/** Opens a lab that uses no socket, file or real timer. Time passes only with `tick`. */
export async function openSimulatedLab(host: Host, link: RunLink): Promise<SimulatedLab> {
  const runs = new Runs(host);
  const replay = new ReplayControl(runs, host.build);
  const linked = replay.open(link);
  const started = runs.isChanging ? linked : Promise.all([linked, runs.restart(null)]);
  await Promise.race([runs.opened, started]);
  return {
    runs,
    replay,
    started,
    simulation: simulationOf(runs),
    tick(elapsedMs) {
      if (!runs.isChanging) runs.current.playback.tick(elapsedMs);
    },
    fetch(path, init) {
      if (RESTART_PATHS.has(path)) replay.dismissNotice();
      if (OUTSIDE_RUN_PATHS.has(path)) return runs.current.fetch(path, init);
      return runs.whenReady((run) => run.fetch(path, init));
    },
  };
}

/** The time of the current run. After a step back, it shows the stored moments until it reaches the present. */
function simulationOf(runs: Runs): LabSimulation {
  return {
    frame() {
      const { playback, history } = runs.current;
      const frame = playback.frame();
      const { nowMs, messages } = history.shown ?? frame;
      return { ...frame, nowMs, messages, revision: frame.revision + history.revision };
    },
    set(settings) {
      if (settings.isPaused === false) runs.current.history.show(undefined);
      runs.current.playback.set(settings);
    },
    async step() {
      const run = runs.current;
      if (run.history.shown === undefined) return run.playback.step();
      run.history.forward(run.position());
      return true;
    },
  };
}
