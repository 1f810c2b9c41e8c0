import { isDeepStrictEqual } from 'node:util';
import { addressOf } from '../../../base/address.ts';
import type { Env } from '../../../env/env.ts';
import type { BrokerConfig } from '../../config/broker-config.ts';
import { connectionLimits } from '../../config/connection-limits.ts';
import type { Endpoint } from '../../config/listeners.ts';
import type { BoundListener, SocketServer } from '../../network/socket-server.ts';
import type { ZkStores } from '../../zk/stores.ts';
import type { BrokerRegistration } from '../../zk/znodes/broker-id.ts';
import { checkAdvertisedAddresses } from './advertised-addresses.ts';

/** The time allowed for ZooKeeper to delete the registration of an expired session. */
const REGISTRATION_GRACE_MS = 2_000;

export interface RegistrarDependencies {
  readonly env: Env;
  readonly brokerId: number;
  /** Returns the current configuration. */
  readonly config: () => BrokerConfig;
  readonly brokers: ZkStores['brokers'];
}

/** Manages a broker's listeners and its registration in ZooKeeper. */
export class BrokerRegistrar {
  listeners: readonly BoundListener[] = [];
  /** The current broker epoch (KIP-380). */
  epoch = -1;
  /** False from session expiry until the next session has registered. */
  isRegistered = false;
  /** This process's sessions. A registration owned by one of them is not a conflict. */
  readonly ownSessions = new Set<bigint>();
  private readonly deps: RegistrarDependencies;
  private ownName = '';

  constructor(deps: RegistrarDependencies) {
    this.deps = deps;
  }

  get bootstrapServers(): string {
    return this.registration().endpoints.map(addressOf).join(',');
  }

  /** Resolves when no other process is registered under this broker's id. */
  async vacant(): Promise<void> {
    await this.deps.brokers.vacant(this.deps.brokerId, this.registrationTimeoutMs(), this.ownSessions);
  }

  /** Opens the ports, then registers them. */
  async open(sockets: SocketServer): Promise<void> {
    const { env, brokers, config } = this.deps;
    await checkAdvertisedAddresses(env, brokers, this.registration(), this.registrationTimeoutMs());
    this.listeners = await sockets.start(config().resolvedListeners.endpoints);
    await this.findOwnName();
    await this.register();
  }

  async register(): Promise<void> {
    this.epoch = await this.deps.brokers.register(
      this.registration(),
      this.registrationTimeoutMs(),
      this.ownSessions,
    );
    this.isRegistered = true;
  }

  /** Applies dynamic changes to connection limits, listeners and advertised listeners. */
  async reconfigure(sockets: SocketServer, config: BrokerConfig, before: BrokerConfig): Promise<void> {
    const { env, brokers } = this.deps;
    try {
      sockets.setLimits(await connectionLimits(config, env.net));
    } catch (error) {
      env.log.error('cannot apply the new connection limits; the previous limits stay in effect', { error });
    }
    const [now, then] = [config.resolvedListeners, before.resolvedListeners];
    try {
      if (!isDeepStrictEqual(now.endpoints, then.endpoints)) {
        this.listeners = await sockets.setListeners(now.endpoints);
        this.warnOfChangedAddresses(now.endpoints);
      }
      if (isDeepStrictEqual(now, then)) return;
      await checkAdvertisedAddresses(env, brokers, this.registration(), 0);
    } catch (error) {
      const text = 'cannot apply the changed listeners; the previous listeners are still advertised';
      env.log.error(text, { error });
      return;
    }
    await this.findOwnName();
    await brokers.update(this.registration());
    env.log.info('listeners have changed', { bootstrapServers: this.bootstrapServers });
  }

  /** How long the registration of a killed broker may remain. */
  private registrationTimeoutMs(): number {
    const { zookeeperSessionTimeoutMs } = this.deps.config();
    // ZooKeeper rounds an expiry up to its next tick, and by default a session lasts at least two ticks.
    const longestTickMs = Math.ceil(zookeeperSessionTimeoutMs / 2);
    return zookeeperSessionTimeoutMs + longestTickMs + REGISTRATION_GRACE_MS;
  }

  /** Looks up the host name to advertise for listeners without a host. */
  private async findOwnName(): Promise<void> {
    const { net } = this.deps.env;
    const isAskedFor = this.deps.config().resolvedListeners.advertised.some(({ host }) => host === '');
    if (isAskedFor) this.ownName = (await net.canonicalHostname?.()) ?? net.hostname();
  }

  /** An open listener keeps its address, so that its connections survive. */
  private warnOfChangedAddresses(endpoints: readonly Endpoint[]): void {
    for (const endpoint of endpoints) {
      const bound = this.listeners.find(({ listenerName }) => listenerName === endpoint.listenerName);
      if (bound === undefined) continue;
      if (endpoint.host === bound.host && (endpoint.port === 0 || endpoint.port === bound.port)) continue;
      this.deps.env.log.warn(
        `listener ${bound.listenerName} stays on ${addressOf(bound)}: restart the broker to move it to ${addressOf(endpoint)}`,
      );
    }
  }

  /**
   * Port 0 and the port in `listeners` stand for the bound port, which differs after a dynamic change. Any other port
   * belongs to a proxy or a port mapping.
   */
  private portToAdvertise(name: string, port: number): number {
    const portIn = (endpoints: readonly Endpoint[]): number | undefined =>
      endpoints.find(({ listenerName }) => listenerName === name)?.port;
    const isOwn = port === 0 || port === portIn(this.deps.config().resolvedListeners.endpoints);
    return isOwn ? (portIn(this.listeners) ?? port) : port;
  }

  private registration(): BrokerRegistration {
    const { resolvedListeners, brokerRack } = this.deps.config();
    return {
      brokerId: this.deps.brokerId,
      endpoints: resolvedListeners.advertised.map(({ listenerName, securityProtocol, host, port }) => ({
        listenerName,
        securityProtocol,
        host: host === '' ? this.ownName : host,
        port: this.portToAdvertise(listenerName, port),
      })),
      rack: brokerRack,
      jmxPort: -1,
    };
  }
}
