import type { Call } from './call.ts';
import type { ClientProcess } from './client-process.ts';
import type { World } from './world.ts';

/** A call that takes longer is left running, as by `Promise.race` with a timeout, and the process continues. */
const MAX_AWAIT_MS = 1500;

export interface Step {
  readonly number: number;
  readonly call: Call;
  /** The earliest time of the step, from the start of the script. Leaving out other steps does not change it. */
  readonly atMs: number;
  readonly isAwaited: boolean;
}

function describeError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return `${'code' in error ? error.code : error.name}: ${error.message}`.slice(0, 140);
}

/** Runs the steps of each process in order, and keeps the calls that have not settled. */
export class Script {
  private readonly world: World;
  private readonly steps: readonly Step[];
  private readonly isExpected: (error: unknown) => boolean;
  private readonly pending = new Map<Step, number | undefined>();
  private remaining: number;
  private isStopped = false;

  constructor(world: World, steps: readonly Step[], isExpected: (error: unknown) => boolean) {
    this.world = world;
    this.steps = steps;
    this.isExpected = isExpected;
    this.remaining = steps.length;
  }

  get isDone(): boolean {
    return this.remaining === 0;
  }

  start(): void {
    const startMs = this.world.sim.nowMs;
    for (const process of [undefined, ...this.world.processes]) {
      const steps = this.steps.filter(({ call }) => call.process === process);
      this.runAll(process, steps, startMs).catch((error: unknown) => this.world.fail(error));
    }
  }

  /** Steps that have not begun are left out. */
  stop(): void {
    this.isStopped = true;
  }

  /** A call of a process that is still alive and that has not settled. */
  unsettled(): string | undefined {
    for (const [{ number, call }, incarnation] of this.pending) {
      if (call.process?.incarnation === incarnation) return `#${number} ${call.text} is pending`;
    }
    return undefined;
  }

  private async runAll(
    process: ClientProcess | undefined,
    steps: readonly Step[],
    startMs: number,
  ): Promise<void> {
    const { sim } = this.world;
    // A suspended process makes no calls, so it waits on its own timers.
    const sleep = (delayMs: number): Promise<void> => process?.wait(delayMs) ?? this.after(delayMs);
    for (const step of steps) {
      const delayMs = startMs + step.atMs - sim.nowMs;
      if (delayMs > 0) await sleep(delayMs);
      if (this.isStopped) return;
      const settled = this.run(step);
      if (step.isAwaited && settled !== undefined) await Promise.race([settled, sleep(MAX_AWAIT_MS)]);
      this.remaining--;
    }
  }

  private after(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.world.sim.schedule(delayMs, 'script', resolve));
  }

  private run(step: Step): Promise<void> | undefined {
    const { world } = this;
    const { number, call, isAwaited } = step;
    const succeeded = (result: unknown): void => {
      if (typeof result === 'string') world.note(`    #${number} -> ${result}`);
    };
    const failed = (error: unknown): void => {
      world.note(`    #${number} throws ${describeError(error)}`);
      if (!this.isExpected(error)) world.fail(error);
    };
    const who = call.process === undefined ? '' : `${call.process.name}: ${isAwaited ? 'await ' : ''}`;
    world.note(`#${number} ${who}${call.text}`);
    try {
      const result = call.run();
      if (!(result instanceof Promise)) return void succeeded(result);
      this.pending.set(step, call.process?.incarnation);
      return result.then(succeeded, failed).finally(() => this.pending.delete(step));
    } catch (error) {
      return void failed(error);
    }
  }
}
