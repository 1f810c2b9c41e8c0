import type { Env } from '../../env/env.ts';
import type { Connection, ConnectionHandler, Net } from '../../env/net.ts';
import type { FaultHost } from '../common/fault-host.ts';
import { type FaultRegistry, strikes } from './fault-registry.ts';
import { overriding } from './overriding.ts';
import { fitsOperation } from './zookeeper-filter.ts';
import { type Initiator, ZooKeeperTap } from './zookeeper-tap.ts';

/** Passes all connections to the ZooKeeper servers through the faults. */
export class ZooKeeperFaults {
  readonly #host: FaultHost;
  readonly #registry: FaultRegistry;
  readonly #taps = new Set<ZooKeeperTap>();
  /**
   * Records which broker or test kit client opened a connection, because the ZooKeeper protocol has no client
   * ids.
   */
  readonly #initiators = new Map<string, Initiator>();

  constructor(host: FaultHost, book: FaultRegistry) {
    this.#host = host;
    this.#registry = book;
  }

  netOf(maker: Initiator, net: Net): Net {
    return overriding(net, {
      connect: async (options) => {
        const connection = await net.connect(options);
        const key = keyOf(connection.localHost, connection.localPort, connection.remotePort);
        this.#initiators.set(key, maker);
        // Forget the entry on close, because a client may reuse the port.
        const start = (handler: ConnectionHandler): void =>
          connection.start(
            overriding(handler, {
              close: (error) => {
                if (this.#initiators.get(key) === maker) this.#initiators.delete(key);
                handler.close(error);
              },
            }),
          );
        return overriding(connection, { start });
      },
    });
  }

  netOfServer(server: number, env: Env): Net {
    // A killed server does not close its connections, so they are cleaned up here.
    for (const tap of this.#taps) if (tap.server === server) tap.gone();
    const tapped = (connection: Connection): Connection => {
      const key = keyOf(connection.remoteHost, connection.remotePort, connection.localPort);
      const tap: ZooKeeperTap = new ZooKeeperTap(connection, server, {
        timers: env.timers,
        makerOf: () => {
          const maker = this.#initiators.get(key);
          this.#initiators.delete(key);
          return maker;
        },
        rules: () => this.#registry.zookeeper,
        strikes: (rule, seen) =>
          rule.fault.isActive &&
          fitsOperation(rule.filter, seen, rule.effect.kind === 'blackHole') &&
          strikes(rule, seen),
        prepareExpiry: (sessionId) => this.#host.prepareExpiry?.(sessionId),
        onGone: () => this.#taps.delete(tap),
      });
      this.#taps.add(tap);
      return tap.connection;
    };
    const { net } = env;
    return overriding(net, {
      listen: (options, accept) => net.listen(options, (connection) => accept(tapped(connection))),
    });
  }

  /** Forgets all connections, after the servers and clients were killed. */
  clear(): void {
    this.#initiators.clear();
    for (const tap of this.#taps) tap.gone();
  }

  /** Resolves when ZooKeeper has ended the session. Throws if the session has no connection. */
  async expire(whose: { readonly broker: number } | { readonly sessionId: bigint }): Promise<void> {
    const isMeant = (tap: ZooKeeperTap) =>
      'broker' in whose ? tap.broker === whose.broker : tap.sessionId === whose.sessionId;
    const tap = [...this.#taps].findLast(
      (each) =>
        each.hasSession && isMeant(each) && this.#host.isRunning({ role: 'zookeeper', id: each.server }),
    );
    if (tap === undefined) {
      const name =
        'broker' in whose
          ? `broker ${whose.broker}`
          : `session 0x${BigInt.asUintN(64, whose.sessionId).toString(16)}`;
      throw new Error(
        `${name} has no connection to ZooKeeper: only a session that is connected can be expired`,
      );
    }
    await tap.expire();
  }
}

const keyOf = (host: string, port: number, serverPort: number): string =>
  `${host.replace(/^::ffff:/, '')} ${port} ${serverPort}`;
