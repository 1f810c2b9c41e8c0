import type { Figure } from './table.ts';
import { type Job, type Load, type Side, takeTurns } from './turns.ts';

/** Registers what stops a process that has just been started. */
export type Defer = (stop: () => Promise<void>) => void;

const running = new Set<Shared<unknown>>();

/** Processes that start on first use, and serve all loads until they are stopped. */
export class Shared<T> {
  private readonly start: (job: Job, defer: Defer) => Promise<T>;
  private readonly stops: (() => Promise<void>)[] = [];
  private started: Promise<T> | undefined;

  constructor(start: (job: Job, defer: Defer) => Promise<T>) {
    this.start = start;
  }

  get(job: Job): Promise<T> {
    running.add(this);
    this.started ??= this.start(job, (stop) => this.stops.unshift(stop));
    return this.started;
  }

  async stop(): Promise<void> {
    running.delete(this);
    this.started = undefined;
    for (const stop of this.stops.splice(0)) await stop();
  }
}

export async function stopShared(isKept: (shared: Shared<unknown>) => boolean = () => false): Promise<void> {
  for (const shared of [...running].reverse()) if (!isKept(shared)) await shared.stop();
}

/** A load on its bed. */
export interface Step {
  readonly bed: Shared<unknown>;
  readonly figures: readonly Figure[];
  /** Does nothing if the load has already run for another table, or in the resumed run. */
  run(job: Job): Promise<void>;
}

/** Of all beds: a second run would replace the samples of some sides, which would then no longer be paired. */
const measured = new Set<object>();

/** The sides of a comparison, with their servers. */
export class Bed<S extends Side> extends Shared<readonly S[]> {
  steps(...loads: readonly Load<S>[]): Step[] {
    return loads.map((load) => ({
      bed: this,
      figures: load.figures,
      run: async (job) => {
        if (measured.has(load) || load.figures.some((figure) => job.resumed.has(figure))) return;
        await takeTurns(job, load, await this.get(job));
        measured.add(load);
        job.save();
      },
    }));
  }
}
