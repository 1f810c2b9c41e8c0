import type { Env } from '../../../../src/env/env.ts';
import type { SimConnection } from '../../../../src/env/sim/sim-connection.ts';

/** The time after which a NAT silently forgets an idle connection, as Azure's does. */
export const NAT_IDLE_MS = 240_000;

/** Sees all connections of the application. */
export class Gateway {
  sentBytes = 0;
  isNat = false;
  private readonly connections: SimConnection[] = [];

  /** `keepAliveMs` is the idle time after which the application's system sends a probe. */
  constructor({ net, clock }: Env, keepAliveMs: number) {
    const connect = net.connect.bind(net);
    net.connect = async (options) => {
      const connection = (await connect(options)) as SimConnection;
      const write = connection.write.bind(connection);
      let usedAtMs = clock.monotonicMs();
      connection.write = (chunks, waits) => {
        for (const { length } of chunks) this.sentBytes += length;
        if (this.isNat && Math.min(keepAliveMs, clock.monotonicMs() - usedAtMs) > NAT_IDLE_MS) return true;
        usedAtMs = clock.monotonicMs();
        return write(chunks, waits);
      };
      this.connections.push(connection);
      return connection;
    };
  }

  get openConnections(): number {
    return this.connections.filter(({ isClosed }) => !isClosed).length;
  }
}
