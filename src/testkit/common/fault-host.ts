import type { Env } from '../../env/env.ts';
import type { Timers } from '../../env/timers.ts';
import type { MachineName } from './machines.ts';

/** What faults need of their cluster, be it one on real ports or a simulated one. */
export interface FaultHost {
  /** Of the cluster's owner: it outlives every server. */
  readonly env: Pick<Env, 'clock' | 'timers'>;
  /** For how long hits are waited for, by timers that no leap of the cluster's clock moves. */
  readonly patience: { readonly timers: Timers; readonly ms: number };
  /** Of shares of traffic that name no seed. */
  readonly seed: number;

  /** Those that run and those that do not. */
  readonly brokerIds: readonly number[];
  readonly zookeeperIds: readonly number[];
  struck?(description: string): void;
  /** A fault could not do what it should, or, by the user's mistake, its `where` has thrown. */
  failed(error: Error, isMistake: boolean): void;
  isRunning(machine: MachineName): boolean;
  killBroker(brokerId: number): Promise<unknown>;
  /** Resolves when another replica leads. */
  moveLeader(topic: string, partition: number): Promise<unknown>;
}
