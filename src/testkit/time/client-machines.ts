import type { TimedMachine } from './cluster-time.ts';

interface Entry {
  readonly machine: TimedMachine;
  readonly close: () => Promise<unknown>;
}

/** The clients that a cluster has made, by which tests name whom to freeze or kill. */
export class ClientMachines {
  private readonly entries = new Map<unknown, Entry>();

  add(client: unknown, entry: Entry): void {
    this.entries.set(client, entry);
  }

  machineOf(client: unknown): TimedMachine {
    return this.entryOf(client).machine;
  }

  /** It is closed when nobody can hear it any more, so that what waits for it ends. */
  async kill(client: unknown): Promise<void> {
    const { machine, close } = this.entryOf(client);
    machine.cut();
    machine.thaw();
    // That its goodbye fails is the purpose.
    await Promise.allSettled([close()]);
  }

  private entryOf(client: unknown): Entry {
    const entry = this.entries.get(client);
    if (entry !== undefined) return entry;
    throw new TypeError(
      'this is no client of this cluster: give one that consumer(), producer(), zookeeperClient() or the like ' +
        'has made since the last reset. Brokers are killed by cluster.broker(id).kill()',
    );
  }
}
