import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { extname } from 'node:path';
import { Workspace } from '../../tools/workspace.ts';
import { type ReplayLoad, type Target, withLoad } from './load.ts';
import type { ProfileKind } from './profile.ts';
import type { Cost } from './server-process.ts';

export interface ReplayPlan {
  /** Measured repetitions. Twice as many come first, so that the code is optimized. */
  readonly repetitions: number;
  readonly profile?: ProfileKind | undefined;
}

/** Both servers in a process of their own, so that the load's work is not counted. */
export class MeasuredServer {
  private readonly workspace = new Workspace();
  private readonly child: ChildProcess;
  private readonly exited: Promise<unknown>;
  private readonly target: Promise<Target>;

  constructor() {
    const program = new URL(`./server-process${extname(import.meta.url)}`, import.meta.url);
    this.child = fork(program, [this.workspace.dir('data')]);
    this.exited = once(this.child, 'exit');
    this.target = this.nextMessage();
  }

  /** The cost per partition, or whatever else the load counts. */
  async measure(load: ReplayLoad, { repetitions, profile }: ReplayPlan): Promise<Cost> {
    return withLoad(load, await this.target, async (repeat) => {
      for (let done = 0; done < 2 * repetitions; done++) await repeat();
      this.child.send({ profile });
      await this.nextMessage();
      for (let done = 0; done < repetitions; done++) await repeat();
      this.child.send('end');
      const cost = await this.nextMessage<Cost>();
      const count = repetitions * load.per[0];
      return { ...cost, heapBytes: cost.heapBytes / count, cpuMicroseconds: cost.cpuMicroseconds / count };
    });
  }

  async stop(): Promise<void> {
    this.child.kill('SIGKILL');
    await this.exited;
    this.workspace.remove();
  }

  private async nextMessage<T>(): Promise<T> {
    const failed = this.exited.then(() => Promise.reject(new Error('the measured server has exited')));
    return (await Promise.race([once(this.child, 'message'), failed]))[0];
  }
}
