import { TrackingKafka } from '../common/tracking-kafka.ts';
import type { TimedMachine } from './cluster-time.ts';

interface Entry {
  readonly machine: TimedMachine;
  readonly close: () => Promise<unknown>;
}

/** Maps a cluster's clients to their machines, for `freeze` and `kill`. */
export class ClientMachines {
  private readonly entries = new Map<unknown, Entry>();

  add(client: unknown, entry: Entry): void {
    this.entries.set(client, entry);
  }

  machineOf(client: unknown): TimedMachine {
    return this.entryOf(this.ownerOf(client)).machine;
  }

  /**
   * Disconnects the client and then closes it, so that its pending calls settle without reaching a server.
   */
  async kill(client: unknown): Promise<void> {
    const owner = this.ownerOf(client);
    const { machine, close } = this.entryOf(owner);
    machine.cut();
    machine.thaw();
    // The graceful shutdown is meant to fail.
    const closed = Promise.allSettled([close()]);
    // kafkajs's `disconnect` waits for the running handler, and tests often kill a client from inside one.
    if (!(owner instanceof TrackingKafka)) await closed;
  }

  /** The clients of one `Kafka` share its machine. */
  private ownerOf(client: unknown): unknown {
    for (const made of this.entries.keys()) {
      if (!(made instanceof TrackingKafka && made.clients.includes(client))) continue;
      if (made.clients.length === 1) return made;
      throw new TypeError(
        `this is one of ${made.clients.length} clients of one Kafka, which freeze and die together: ` +
          'pass that Kafka to affect them all, or create this client from a separate cluster.kafkajs()',
      );
    }
    return client;
  }

  private entryOf(client: unknown): Entry {
    const entry = this.entries.get(client);
    if (entry !== undefined) return entry;
    throw new TypeError(
      'this is not a client of this cluster: pass one created by consumer(), producer(), zookeeperClient() or similar ' +
        'since the last reset. To kill a broker, use cluster.broker(id).kill()',
    );
  }
}
