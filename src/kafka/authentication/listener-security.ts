import { assert } from '../../base/assert.ts';
import { lazyImport } from '../../base/lazy-import.ts';
import type { ClusterOptions } from '../../clients/kafka/cluster/cluster-options.ts';
import { BrokerConnection } from '../../clients/kafka/network/broker-connection.ts';
import type { Certificates } from '../../security/tls/certificate-validity.ts';
import type { ApiVersionsResponder } from '../api/18-api-versions.ts';
import type { BrokerConfig } from '../config/broker-config.ts';
import type { Dial } from '../inter-broker/broker-link.ts';
import type { SecureAcceptor } from '../network/socket-server.ts';
import { localClientOptions } from './local-client.ts';
import type { SecuredListeners, SecurityDependencies } from './secured-listeners.ts';

const importSecuredListeners = lazyImport(() => import('./secured-listeners.ts'));

/**
 * Manages a broker's incoming and outgoing TLS and SASL. Their code is loaded only when a listener needs it.
 */
export class ListenerSecurity {
  private readonly deps: SecurityDependencies;
  private readonly config: () => BrokerConfig;
  private secured: SecuredListeners | undefined;
  private tail: Promise<unknown> = Promise.resolve();
  private isClosed = false;

  /** `config` returns the current configuration. */
  constructor(deps: SecurityDependencies, config: () => BrokerConfig) {
    this.deps = deps;
    this.config = config;
  }

  /** Prepares all listeners. Rejects with a ConfigError. */
  open(): Promise<void> {
    const config = this.config();
    return this.inOrder(config, (secured) => secured.open(config));
  }

  /** Applies the current configuration. */
  update(): Promise<void> {
    return this.inOrder(this.config(), (secured) => secured.update(this.config()));
  }

  /**
   * Switches to the key and trust stores of a pending configuration, including files rewritten under the same
   * name.
   */
  exchangeStores(config: BrokerConfig): Promise<void> {
    return this.inOrder(config, (secured) => secured.exchangeStores(config));
  }

  /** Validates a configuration for the listeners. Rejects with a ConfigError. */
  check(config: BrokerConfig): Promise<void> {
    return this.inOrder(config, (secured) => secured.check(config));
  }

  /** The certificates in use, by listener. */
  certificates(): ReadonlyMap<string, Certificates> {
    return this.secured?.certificates() ?? new Map();
  }

  /** Whether any listener has a PLAIN password for the user. */
  hasPlainUser(user: string): boolean {
    return this.secured?.hasPlainUser(user) === true;
  }

  acceptor(apiVersions: ApiVersionsResponder): SecureAcceptor {
    return {
      isReadyFor: (endpoint) => this.secured?.isReadyFor(endpoint) === true,
      receive: (client, onLogin) => this.loaded().receive(client, apiVersions, onLogin),
    };
  }

  /** Returns the function that connects to the named listener on other brokers. */
  dialOf(listenerName: string): Dial {
    const { endpoints } = this.config().resolvedListeners;
    const own = endpoints.find((endpoint) => endpoint.listenerName === listenerName);
    if (own?.securityProtocol === 'PLAINTEXT') {
      return (options) => BrokerConnection.connect(this.deps.env, options);
    }
    return (options) => this.loaded().connect(listenerName, options);
  }

  /** The options for a client in this process. `bootstrapServers` are those of the running broker. */
  localClient(bootstrapServers: string): ClusterOptions {
    const listeners = this.config().resolvedListeners;
    const outgoing = () => this.loaded().outgoing(listeners.interBrokerListener);
    return localClientOptions(listeners, bootstrapServers.split(','), outgoing);
  }

  close(): void {
    this.isClosed = true;
    this.secured?.close();
  }

  private loaded(): SecuredListeners {
    assert(this.secured !== undefined, 'listeners must be prepared before they are used');
    return this.secured;
  }

  private inOrder(config: BrokerConfig, action: (secured: SecuredListeners) => Promise<void>): Promise<void> {
    const { endpoints } = config.resolvedListeners;
    const isPlain = endpoints.every(({ securityProtocol }) => securityProtocol === 'PLAINTEXT');
    if (isPlain && this.secured === undefined) return Promise.resolve();
    const done = this.tail.then(async () => {
      this.secured ??= new (await importSecuredListeners()).SecuredListeners(this.deps, config);
      try {
        await action(this.secured);
      } finally {
        if (this.isClosed) this.secured.close();
      }
    });
    // The caller gets the failure through `done`.
    this.tail = done.catch(() => undefined);
    return done;
  }
}
