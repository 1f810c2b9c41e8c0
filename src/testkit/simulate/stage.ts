import type { Simulation } from '../../env/sim/simulation.ts';
import type { Breakage } from './rule-checker.ts';
import type { Story } from './story.ts';

/** What all parts of a run have in common. */
export interface Stage {
  readonly sim: Simulation;
  readonly story: Story;
  readonly bootstrapServers: string;
  readonly zookeeperConnect: string;
  /** Of the clients that feed and watch: injected faults spare them. */
  readonly outsideOptions: { readonly clientId?: string };
  /** For how long faults begin and records are fed. */
  readonly durationMs: number;
  /** The longest session of a client so far: some faults have to outlast it. */
  longestSessionMs: number;
  /** Ends the run, unless something has done so before. */
  fail(breakage: Breakage): void;
}

/** A pause of the run itself, which no fault touches. */
export function pass(sim: Simulation, ms: number): Promise<void> {
  return new Promise((resolve) => void sim.schedule(Math.max(0, ms), 'the run goes on', resolve));
}

export function textOfError(error: unknown): string {
  return error instanceof Error ? `${error.name}: ${error.message}` : String(error);
}
