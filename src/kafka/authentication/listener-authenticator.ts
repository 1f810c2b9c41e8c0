import { lazyImport } from '../../base/lazy-import.ts';
import type { BrokerSecurity } from '../../clients/kafka/network/broker-security.ts';
import type { Env } from '../../env/env.ts';
import type { TlsSession } from '../../env/net.ts';
import type { ClientLogin } from '../../security/sasl/common/exchange.ts';
import { subjectOf } from '../../security/tls/certificate-names.ts';
import { checkRenewal } from '../../security/tls/certificate-validity.ts';
import type { PrincipalMapper } from '../../security/tls/principal-mapper.ts';
import { StoreWatcher, stampOfFiles } from '../../security/tls/store-watcher.ts';
import type { BrokerConfig } from '../config/broker-config.ts';
import type { Endpoint } from '../config/listeners.ts';
import { interBrokerLogin, type ListenerSasl, listenerSasl, type SaslDependencies } from './listener-sasl.ts';
import { ListenerSource } from './listener-source.ts';
import {
  checkOwnHandshake,
  checkStoreReplacement,
  digestOfFiles,
  type ListenerRole,
  type ListenerTls,
  loadListenerTls,
  storePathsOf,
  tlsWarnings,
} from './listener-tls.ts';

const importPrincipalMapper = lazyImport(() => import('../../security/tls/principal-mapper.ts'));

const MAPPING_RULES = 'ssl.principal.mapping.rules';

/**
 * The TLS and SASL configuration of one secured listener, for incoming clients and for connections to other
 * brokers.
 */
export class ListenerAuthenticator {
  readonly role: ListenerRole;
  /** Replaced when the stores change; existing connections are unaffected. */
  tls: ListenerTls | undefined;
  sasl: ListenerSasl | undefined;
  private readonly env: Env;
  private readonly source: ListenerSource;
  private readonly systemProperties: ReadonlyMap<string, string>;
  private watcher: StoreWatcher | undefined;
  private login: ClientLogin | undefined;
  private userOfSubject: PrincipalMapper = (subject) => subject;

  private constructor(
    env: Env,
    source: ListenerSource,
    role: ListenerRole,
    systemProperties: ReadonlyMap<string, string>,
  ) {
    this.env = env;
    this.source = source;
    this.role = role;
    this.systemProperties = systemProperties;
  }

  /** Loads the stores and the data needed to verify credentials. Rejects with a ConfigError. */
  static async open(
    env: Env,
    config: BrokerConfig,
    { listenerName, securityProtocol }: Endpoint,
    systemProperties: ReadonlyMap<string, string>,
    saslDependencies: () => SaslDependencies,
  ): Promise<ListenerAuthenticator> {
    const source = ListenerSource.of(config, listenerName);
    source.check();
    const { interBrokerListener, controlPlaneListener } = config.resolvedListeners;
    const linksBrokers = listenerName === interBrokerListener || listenerName === controlPlaneListener;
    const role = { securityProtocol, linksBrokers };
    const authenticator = new ListenerAuthenticator(env, source, role, systemProperties);
    try {
      if (securityProtocol !== 'SSL') await authenticator.openSasl(config, saslDependencies());
      if (securityProtocol !== 'SASL_PLAINTEXT') await authenticator.openTls();
    } catch (error) {
      authenticator.close();
      throw error;
    }
    return authenticator;
  }

  get warnings(): string[] {
    return this.tls === undefined ? [] : tlsWarnings(this.tls);
  }

  /** The current settings for a new connection to another broker. */
  get outgoing(): BrokerSecurity {
    const context = this.tls?.client;
    const verifies = this.source.setting('ssl.endpoint.identification.algorithm') ? 'host' : 'chain';
    return { tls: context && { context, verifies }, login: this.login };
  }

  /**
   * Maps an SSL client to a user name (`DefaultKafkaPrincipalBuilder`, 3.9); undefined if no rule matches.
   * Throws MalformedError.
   */
  userOf(session: TlsSession | undefined): string | undefined {
    const certificate = session?.certificates[0];
    return certificate === undefined ? 'ANONYMOUS' : this.userOfSubject(subjectOf(certificate));
  }

  /**
   * Loads and validates a configuration's stores as a replacement for `tls`. Returns undefined if they are
   * unchanged. With `comparesFiles`, a rewritten file counts as a change. Rejects with a ConfigError.
   */
  async nextTls(config: BrokerConfig, comparesFiles: boolean): Promise<ListenerTls | undefined> {
    const { tls } = this;
    if (tls === undefined) return undefined;
    const source = tls.source.withStoresOf(ListenerSource.of(config, this.source.listenerName));
    return this.replacementOf(tls, source, comparesFiles);
  }

  /** Gives new connections other stores. Throws ConfigError for a new certificate that is outside its dates. */
  renewTls(next: ListenerTls): void {
    checkRenewal(this.tls ?? {}, next, this.env.clock.nowMs());
    this.tls = next;
  }

  /** Starts reloading the stores when their files change. */
  watchStores(): void {
    const { env, source } = this;
    if (this.tls === undefined) return;
    this.watcher = new StoreWatcher(env, {
      fields: { listener: source.listenerName },
      // Includes the stores in use, because a configuration change can replace them during a reload.
      stamp: async () =>
        this.tls?.filesDigest + (await stampOfFiles(env.disk, storePathsOf(this.tls?.source ?? source))),
      reload: () => this.reloadStores(),
    });
  }

  private async reloadStores(): Promise<boolean> {
    const { tls } = this;
    const next = tls && (await this.replacementOf(tls, tls.source, true));
    if (tls === undefined || next === undefined || this.tls !== tls) return false;
    this.renewTls(next);
    return true;
  }

  private async replacementOf(
    tls: ListenerTls,
    source: ListenerSource,
    comparesFiles: boolean,
  ): Promise<ListenerTls | undefined> {
    const { env } = this;
    const hasNewSettings = source.differencesFrom(tls.source).length > 0;
    const isChanged =
      hasNewSettings || (comparesFiles && (await digestOfFiles(env, source)) !== tls.filesDigest);
    if (!isChanged) return undefined;
    const next = await loadListenerTls(env, source, this.role, this.systemProperties);
    await checkStoreReplacement(env, tls, next);
    // A renewed file that is not yet valid must not prevent changes of unrelated settings.
    if (hasNewSettings) checkRenewal(tls, next, env.clock.nowMs());
    return next;
  }

  /** Returns changed keys that cannot be applied while the listener is open. */
  outdatedKeys(config: BrokerConfig): string[] {
    const now = ListenerSource.of(config, this.source.listenerName);
    return this.source.withStoresOf(now).differencesFrom(now).map(now.nameOf);
  }

  close(): void {
    this.watcher?.close();
    for (const { server } of this.sasl?.mechanisms.values() ?? []) server.close?.();
    this.login?.close?.();
  }

  private async openSasl(config: BrokerConfig, deps: SaslDependencies): Promise<void> {
    const { env, source } = this;
    const sasl = listenerSasl(env, source, deps);
    this.sasl = sasl;
    if (this.role.linksBrokers) {
      this.login = interBrokerLogin(env, source, sasl, config.saslMechanismInterBrokerProtocol, deps);
    }
    for (const { server } of sasl.mechanisms.values()) await server.prepare?.();
  }

  private async openTls(): Promise<void> {
    const { env, source, role } = this;
    this.tls = await loadListenerTls(env, source, role, this.systemProperties);
    await checkOwnHandshake(env, this.tls);
    const rules = source.setting(MAPPING_RULES);
    if (role.securityProtocol !== 'SSL' || rules === 'DEFAULT') return;
    const { principalMapper } = await importPrincipalMapper();
    this.userOfSubject = principalMapper(rules, source.nameOf(MAPPING_RULES));
  }
}
