import type { SimRandom } from '../../../src/env/sim/sim-random.ts';
import type { ApiName } from '../../../src/wire/kafka/apis.ts';
import type { Call } from './call.ts';
import type { World } from './world.ts';

/**
 * A family of client programs. A seed draws one member of the family: its options in `build`, and its API calls in
 * `drawCall`. The calls are mixed with writes and faults into one script, which the shrinker shortens by leaving out
 * steps. So any subset of the calls has to be a valid program.
 */
export interface ClientProgram {
  /** The system is named `clients-NAME`. */
  readonly name: string;
  /** The requests that get injected errors, delays and lost responses. */
  readonly apis: readonly ApiName[];
  /** Whether the script also writes records, in committed, aborted and unfinished transactions too. */
  readonly needsRecords: boolean;
  /** Overrides the settings in `world.ts`. */
  brokerSettings?(random: SimRandom): Readonly<Record<string, string>>;
  /** Runs before the brokers start. All processes have to be created here, with `world.process`. */
  build(world: World, random: SimRandom): ProgramRun;
}

/** One drawn program. It reports a broken rule with `world.violate`. */
export interface ProgramRun {
  /** The drawn options, in one line. */
  readonly description: string;
  /** Runs when the topics exist, before the first step of the script. */
  start?(): Promise<void> | void;
  /**
   * Draws one call. All calls are drawn before the run, so this must not read the program's state. `random` belongs to
   * this call alone: `run` may keep drawing from it.
   */
  drawCall(random: SimRandom): Call;
  /** Whether a call may throw or reject with this error. Default: `isClientError`. */
  isExpected?(error: unknown): boolean;
  /** Runs after every event of the simulation, so it has to be cheap. */
  judge?(): void;
  /**
   * The script and all faults have ended, `world.isCalm` is true, and every partition has a last record if the program
   * needs records. Checks progress with `world.eventually`, then closes the clients. Afterwards every call of a process
   * that is alive has to settle.
   */
  settle(): Promise<void>;
  /** How much was done. `answers` counts the records that were delivered or acknowledged. */
  counts(): Readonly<Record<string, number>> & { readonly answers: number };
}
