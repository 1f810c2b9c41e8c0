import type { Connection } from '../env/net.ts';

/** The schema registry of a cluster. While it is stopped, it keeps its port and its schemas. */
export class TestSchemaRegistry {
  readonly #disconnect: () => void;
  #isRunning = true;

  /** @internal */
  constructor(disconnect: () => void) {
    this.#disconnect = disconnect;
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** Closes all connections, and each new one until `start`, or until the cluster is cleaned or reset. */
  async stop(): Promise<void> {
    this.#isRunning = false;
    this.#disconnect();
  }

  async start(): Promise<void> {
    this.#isRunning = true;
  }

  /** @internal */
  whileRunning(accept: (connection: Connection) => void): (connection: Connection) => void {
    return (connection) => (this.#isRunning ? accept(connection) : connection.destroy());
  }
}
