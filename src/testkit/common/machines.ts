import type { Env } from '../../env/env.ts';

export interface MachineName {
  readonly role: 'broker' | 'zookeeper';
  readonly id: number;
}

/** Members of an ensemble have two ports for each other, beside that for clients. */
export type PortName = 'client' | 'quorum' | 'election';

/** What the servers of a cluster run on: ports of this process, or simulated hosts. */
export interface Machines {
  /** The same for all lives of a machine. */
  addressOf(machine: MachineName, port: PortName): { readonly host: string; readonly port: number };
  /** A new process, with the disk as the one before it has left it. */
  boot(machine: MachineName): Env;
  /** Ends its process, if it has one, at once: nothing of that is heard, seen or written any more. */
  kill(machine: MachineName): void;
}
