import type { Env } from '../../env/env.ts';
import type { RequestInterceptor } from '../../kafka/network/request-dispatcher.ts';
import type { BrokerOptions } from '../../kafka/server/broker.ts';
import type { FaultHost } from '../common/fault-host.ts';
import type { MachineName } from '../common/machines.ts';
import { FaultRegistry } from '../faults/fault-registry.ts';
import { Faults } from '../faults/faults.ts';
import { withFaultyDisk } from '../faults/full-disk.ts';
import { KafkaFaults } from '../faults/kafka-faults.ts';
import { ZooKeeperFaults } from '../faults/zookeeper-faults.ts';
import { BrokerInternals } from '../requests/broker-internals.ts';
import { Traffic, type TrafficHost } from '../traffic/traffic.ts';
import { TrafficLog } from '../traffic/traffic-log.ts';
import { shortenDefaultFetch } from './kafkajs-aids.ts';

/** Creates a further interceptor for one incarnation of a broker. It sees what the faults let through. */
type InterceptorOf = (id: number, brokers: BrokerInternals) => RequestInterceptor;

/**
 * Intercepts the traffic and disk writes of a cluster's servers. It supplies each server's environment and
 * options at every start, and gives users `faults` and `traffic`.
 */
export class Interference {
  readonly faults: Faults;
  readonly traffic: Traffic;
  readonly #registry: FaultRegistry;
  readonly #brokers: BrokerInternals;
  readonly #kafka: KafkaFaults;
  readonly #zookeeper: ZooKeeperFaults;
  readonly #log: TrafficLog;
  readonly #further: readonly InterceptorOf[];

  constructor(host: FaultHost & TrafficHost, ...further: readonly InterceptorOf[]) {
    this.#further = further;
    this.#registry = new FaultRegistry(host);
    this.#brokers = new BrokerInternals(host);
    this.#kafka = new KafkaFaults(host, this.#registry, this.#brokers);
    this.#zookeeper = new ZooKeeperFaults(host, this.#registry);
    this.#log = new TrafficLog(() => host.env.clock.monotonicMs(), this.#brokers);
    this.faults = new Faults(host, this.#registry, this.#brokers, this.#zookeeper);
    this.traffic = new Traffic(host, this.#log);
  }

  /** Returns the environment and options for one incarnation of a broker. */
  broker(id: number, env: Env): { env: Env; options: Pick<BrokerOptions, 'interceptors' | 'onHandlers'> } {
    this.#registry.serverStarted({ broker: id });
    const disk = withFaultyDisk(env.disk, () => this.#registry.refusesWrite({ broker: id }));
    return {
      env: { ...env, disk, net: this.#zookeeper.netOf(id, env.net) },
      options: {
        interceptors: [
          this.#log.outside(id),
          this.#kafka.interceptor(id, env),
          this.#log.inside(),
          ...this.#further.map((create) => create(id, this.#brokers)),
          shortenDefaultFetch,
        ],
        onHandlers: (table, metadata) => this.#brokers.started(id, table, metadata),
      },
    };
  }

  /** Returns the environment for one incarnation of a ZooKeeper server. */
  zookeeper(id: number, env: Env): Env {
    this.#registry.serverStarted({ zookeeper: id });
    const disk = withFaultyDisk(env.disk, () => this.#registry.refusesWrite({ zookeeper: id }));
    return { ...env, disk, net: this.#zookeeper.netOfServer(id, env) };
  }

  /** Returns the environment for the test kit's own clients. */
  kit(env: Env): Env {
    return { ...env, net: this.#zookeeper.netOf('kit', env.net) };
  }

  /** Whether the server has failed a write, or still throttles another broker or the test kit. */
  needsRestart({ role, id }: MachineName): boolean {
    return this.#registry.isImpaired(role === 'broker' ? { broker: id } : { zookeeper: id });
  }

  /** Like `reset`, for servers that keep running. Requests held by a fault continue. */
  clean(): void {
    this.faults.liftAll();
    this.#log.clear();
  }

  /** Removes all faults and clears the recording. Requests held by a fault are dropped. */
  reset(): void {
    this.#registry.liftAll('drop');
    this.#log.clear();
    this.#zookeeper.clear();
  }
}
