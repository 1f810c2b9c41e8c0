import { assert } from '../../base/assert.ts';
import { ConfigError } from '../../base/config-keys/config-error.ts';
import { RefusalLog } from '../../base/refusal-log.ts';
import { AuthenticationError } from '../../clients/kafka/network/authentication-error.ts';
import {
  BrokerConnection,
  type BrokerConnectionOptions,
} from '../../clients/kafka/network/broker-connection.ts';
import type { BrokerSecurity } from '../../clients/kafka/network/broker-security.ts';
import type { Env } from '../../env/env.ts';
import { PreAuthLimiter } from '../../security/pre-auth/pre-auth-limiter.ts';
import { readJaasFile } from '../../security/sasl/jaas/jaas-file.ts';
import type { ScramAccount } from '../../security/sasl/scram.ts';
import type { ScramMechanism } from '../../security/sasl/scram-credential.ts';
import type { Certificates } from '../../security/tls/certificate-validity.ts';
import type { ApiVersionsResponder } from '../api/18-api-versions.ts';
import type { BrokerConfig } from '../config/broker-config.ts';
import { listenerPrefix } from '../config/listener-settings.ts';
import type { Endpoint } from '../config/listeners.ts';
import type { EntityConfigs } from '../dynamic-config/entity-configs.ts';
import type { Client, ClientConnectionOptions } from '../network/client-connection.ts';
import { AuthenticatingConnection } from './authenticating-connection.ts';
import { ListenerAuthenticator } from './listener-authenticator.ts';
import type { SaslDependencies } from './listener-sasl.ts';
import { ScramUsers } from './scram-users.ts';

export interface SecurityDependencies {
  readonly env: Env;
  /** Java's `-Dname=value`. */
  readonly systemProperties: ReadonlyMap<string, string>;
  readonly entities: EntityConfigs;
  /** Looks up the account of a delegation token. Absent if tokens are not supported. */
  readonly tokenAccount?:
    | ((mechanism: ScramMechanism, tokenId: string) => ScramAccount | undefined)
    | undefined;
  readonly onRefusal?: ((description: string) => void) | undefined;
}

/**
 * The authenticators of a broker's secured listeners. Methods that take a configuration must run one at a
 * time.
 */
export class SecuredListeners {
  private readonly deps: SecurityDependencies;
  private readonly config: BrokerConfig;
  /** By the name of the listener. */
  private readonly authenticators = new Map<string, ListenerAuthenticator>();
  private readonly limiter: PreAuthLimiter;
  private readonly refusals: RefusalLog;
  private sasl: SaslDependencies | undefined;
  private users: ScramUsers | undefined;

  /** Only settings that cannot change are read from `config`. */
  constructor(deps: SecurityDependencies, config: BrokerConfig) {
    this.deps = deps;
    this.config = config;
    this.limiter = new PreAuthLimiter(
      deps.env,
      config.streamkeeperLoginMaxConnections,
      'unauthenticated connections exceed streamkeeper.login.max.connections',
    );
    this.refusals = new RefusalLog(deps.env);
  }

  isReadyFor(endpoint: Endpoint): boolean {
    return this.authenticatorOf(endpoint) !== undefined;
  }

  /** The certificates in use, by listener. */
  certificates(): ReadonlyMap<string, Certificates> {
    return new Map([...this.authenticators].flatMap(([name, { tls }]) => (tls ? [[name, tls]] : [])));
  }

  hasPlainUser(user: string): boolean {
    return [...this.authenticators.values()].some(({ sasl }) =>
      sasl?.mechanisms.get('PLAIN')?.server.hasUser?.(user),
    );
  }

  /** Opens all secured listeners at startup. Rejects with a ConfigError. */
  async open(config: BrokerConfig): Promise<void> {
    for (const endpoint of securedEndpoints(config)) await this.add(config, endpoint);
  }

  /** Applies the valid changes, listener by listener, and logs the rest. */
  async update(config: BrokerConfig): Promise<void> {
    const endpoints = securedEndpoints(config);
    const kept = new Set(endpoints.map((endpoint) => this.authenticatorOf(endpoint)));
    for (const [name, guard] of this.authenticators) {
      if (kept.has(guard)) continue;
      this.authenticators.delete(name);
      guard.close();
    }
    for (const endpoint of endpoints) await this.orKeep(endpoint, this.renew(config, endpoint));
  }

  async exchangeStores(config: BrokerConfig): Promise<void> {
    for (const endpoint of securedEndpoints(config)) {
      await this.orKeep(endpoint, this.exchange(config, endpoint, true));
    }
  }

  /** Rejects with a ConfigError if a change could not be applied. */
  async check(config: BrokerConfig): Promise<void> {
    for (const endpoint of securedEndpoints(config)) {
      const authenticator = this.authenticatorOf(endpoint);
      if (authenticator !== undefined) await authenticator.nextTls(config, true);
      else (await this.openAuthenticator(config, endpoint)).close();
    }
  }

  /** Accepts a connection. {@link SecuredListeners.isReadyFor} must be true for its listener. */
  receive(client: ClientConnectionOptions, apiVersions: ApiVersionsResponder, onLogin: () => void): Client {
    const authenticator = this.authenticators.get(client.info.listenerName);
    assert(authenticator !== undefined, 'a secured listener must have an authenticator');
    const connection: AuthenticatingConnection = new AuthenticatingConnection({
      client,
      authenticator,
      limiter: this.limiter,
      apiVersions,
      loginTimeoutMs: this.config.streamkeeperLoginTimeoutMs,
      failureDelayMs: this.config.connectionFailedAuthenticationDelayMs,
      onLogin: () => {
        this.users?.closeOnDeletion(connection);
        onLogin();
      },
      onRefusal: this.deps.onRefusal,
    });
    return connection;
  }

  /** The current TLS and SASL setup for connections to this listener on other brokers. */
  outgoing(listenerName: string): BrokerSecurity {
    const authenticator = this.authenticators.get(listenerName);
    assert(authenticator !== undefined, 'a secured listener must have an authenticator');
    return authenticator.outgoing;
  }

  /**
   * Connects and authenticates to another broker. Logs authentication failures, because callers retry
   * silently.
   */
  async connect(listenerName: string, options: BrokerConnectionOptions): Promise<BrokerConnection> {
    const security = this.outgoing(listenerName);
    let logged: unknown;
    // A certificate may be rejected after the handshake, and a session on reauthentication.
    const onClose = (error: unknown): void => {
      if (!(error instanceof AuthenticationError) || error === logged) return;
      logged = error;
      this.refusals.warn('inter-broker authentication failed', {
        broker: error.broker,
        listener: listenerName,
        reason: error.reason,
        remedy: remedyFor(error, listenerName, this.config.saslMechanismInterBrokerProtocol),
      });
    };
    try {
      return await BrokerConnection.connect(this.deps.env, {
        security,
        onClose,
        ...options,
      });
    } catch (error) {
      onClose(error);
      throw error;
    }
  }

  close(): void {
    for (const authenticator of this.authenticators.values()) authenticator.close();
  }

  private authenticatorOf({ listenerName, securityProtocol }: Endpoint): ListenerAuthenticator | undefined {
    const authenticator = this.authenticators.get(listenerName);
    return authenticator?.role.securityProtocol === securityProtocol ? authenticator : undefined;
  }

  private async add(config: BrokerConfig, endpoint: Endpoint): Promise<void> {
    const authenticator = await this.openAuthenticator(config, endpoint);
    this.authenticators.set(endpoint.listenerName, authenticator);
    authenticator.watchStores();
    for (const warning of authenticator.warnings) this.deps.env.log.warn(warning);
  }

  private renew(config: BrokerConfig, endpoint: Endpoint): Promise<void> {
    const keys = this.authenticatorOf(endpoint)?.outdatedKeys(config);
    if (keys === undefined) return this.add(config, endpoint);
    if (keys.length > 0) {
      const listener = endpoint.listenerName;
      this.deps.env.log.warn('the changed listener settings take effect after a restart', {
        listener,
        keys,
      });
    }
    return this.exchange(config, endpoint, false);
  }

  private async exchange(config: BrokerConfig, endpoint: Endpoint, comparesFiles: boolean): Promise<void> {
    const authenticator = this.authenticatorOf(endpoint);
    const next = await authenticator?.nextTls(config, comparesFiles);
    if (authenticator === undefined || next === undefined) return;
    authenticator.renewTls(next);
    this.deps.env.log.info('new connections get the new key and trust store', {
      listener: endpoint.listenerName,
    });
  }

  private orKeep({ listenerName: listener }: Endpoint, change: Promise<void>): Promise<void> {
    return change.catch((error: unknown) => {
      if (!(error instanceof ConfigError)) throw error;
      this.deps.env.log.error(
        'the changed listener settings or stores are invalid; the previous settings stay in effect',
        {
          listener,
          reason: error.message,
        },
      );
    });
  }

  private openAuthenticator(config: BrokerConfig, endpoint: Endpoint): Promise<ListenerAuthenticator> {
    const { env, systemProperties } = this.deps;
    return ListenerAuthenticator.open(env, config, endpoint, systemProperties, () => this.saslDependencies());
  }

  private saslDependencies(): SaslDependencies {
    if (this.sasl !== undefined) return this.sasl;
    const { env, systemProperties, entities, tokenAccount } = this.deps;
    const jaasFile = readJaasFile(env.disk, systemProperties);
    const users = new ScramUsers(entities, env.log);
    this.users = users;
    this.sasl = {
      systemProperties,
      jaasFile,
      scramLookup(mechanism, name, isToken) {
        if (isToken) return tokenAccount?.(mechanism, name);
        const credential = users.credentialOf(mechanism, name);
        return credential && { credential };
      },
    };
    return this.sasl;
  }
}

function securedEndpoints({ resolvedListeners }: BrokerConfig): Endpoint[] {
  return resolvedListeners.endpoints.filter(({ securityProtocol }) => securityProtocol !== 'PLAINTEXT');
}

function remedyFor({ code }: AuthenticationError, listenerName: string, mechanism: string): string {
  if (code === 'SSL_AUTHENTICATION_FAILED') {
    return "each broker's trust store must contain the CA of the other's key store, and each certificate must name the host in advertised.listeners";
  }
  if (code !== 'SASL_AUTHENTICATION_FAILED') {
    return `the listener needs the same security protocol on all brokers, and ${mechanism} in sasl.enabled.mechanisms`;
  }
  const entry = `${listenerPrefix(listenerName)}${mechanism.toLowerCase()}.sasl.jaas.config`;
  const making = mechanism.startsWith('SCRAM') ? '; create SCRAM users with kafka-configs --zookeeper' : '';
  return `the other broker must know the user in ${entry}, or in the KafkaServer section of the JAAS file${making}`;
}
