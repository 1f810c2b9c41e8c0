import { ADMIN, aclOf, listOf, planOf } from '../../embedded/security/plan.ts';
import { certificateOf, type Secrets, secretsFor, serverIdentity } from '../../embedded/security/secrets.ts';
import type { InitialAcl, SecureProtocol } from '../../embedded/security/security-types.ts';
import { brokerSettings } from '../../embedded/security/server-settings.ts';
import { accessByName } from '../../embedded/security/user-access.ts';
import type { Env } from '../../env/env.ts';
import type { TlsIdentity } from '../../env/tls.ts';
import {
  type ProvisionDependencies,
  type StoredAcl,
  setScramPassword,
} from '../../kafka/server/startup/provision.ts';
import { type BrokerSecurity, CONTAINER_LISTENER } from '../common/blueprint.ts';
import { refuseUnknown } from '../common/checks.ts';
import type { Inspector } from '../common/inspector.ts';
import type { Layout } from '../common/layout.ts';
import { writeCertificates } from './certificate-files.ts';
import { ClusterAcls } from './cluster-acls.ts';
import type { TestSecurity, TestSecurityOptions } from './security-types.ts';

const NO_AUTHENTICATION =
  'SSL without client certificates authenticates nobody, so it has no users or ACLs: use SASL_SSL';

/**
 * Secures the listeners that clients use. The brokers and the test kit use a further plaintext listener as super users.
 * It accepts only in-process links, never a socket. Import this module lazily: it generates certificates.
 */
export class SecuredBrokers implements BrokerSecurity {
  readonly protocol: SecureProtocol;
  readonly initialAcls: readonly StoredAcl[];
  readonly acls = new ClusterAcls();
  readonly #env: Env;
  readonly #secrets: Secrets;
  readonly #identity: TlsIdentity;
  readonly #isMutual: boolean;
  readonly #isAnonymous: boolean;
  #passwordsStored: Promise<void> | undefined;

  constructor(env: Env, given: true | TestSecurityOptions, { config, containers }: Layout) {
    const options = given === true ? {} : given;
    refuseUnknown('security', options, ['protocol', 'mechanisms', 'clientCertificates', 'users', 'acls']);
    const { clientCertificates, ...shared } = options;
    const plan = planOf(shared);
    this.protocol = plan.protocol;
    this.#isMutual = clientCertificates ?? plan.protocol === 'SSL';
    this.#isAnonymous = plan.protocol === 'SSL' && !this.#isMutual;
    if (typeof this.#isMutual !== 'boolean') throw new TypeError('clientCertificates must be a boolean');
    if (this.#isMutual && plan.protocol === 'SASL_PLAINTEXT')
      throw new TypeError('clientCertificates needs TLS: use the protocol SSL or SASL_SSL');
    if (this.#isAnonymous && (shared.users ?? shared.acls) !== undefined)
      throw new TypeError(NO_AUTHENTICATION);
    refuseConflicts(config);
    this.initialAcls = this.#isAnonymous ? [] : plan.acls;
    this.#env = env;
    this.#secrets = secretsFor(env, plan, undefined);
    this.#identity = serverIdentity(env, this.#secrets, containers ? [containers.host] : []);
  }

  secure(settings: Layout['config']): Layout['config'] {
    const listeners = [this.protocol, CONTAINER_LISTENER].filter((name) =>
      settings['listeners']?.includes(`${name}://`),
    );
    const clientAuth = listeners.map((name) => [
      `listener.name.${name.toLowerCase()}.ssl.client.auth`,
      this.#isMutual ? 'required' : 'none',
    ]);
    return brokerSettings(this.#secrets, this.#identity, {
      'zookeeper.set.acl': 'false',
      ...settings,
      ...Object.fromEntries(clientAuth),
      'inter.broker.listener.name': 'PLAINTEXT',
      'super.users': ['User:ANONYMOUS', settings['super.users'] ?? []].flat().join(';'),
    });
  }

  /** Call before the brokers start from disks that lack this cluster's SCRAM credentials. */
  storePasswordsAgain(): void {
    this.#passwordsStored = undefined;
  }

  /** The first broker stores the SCRAM credentials, and the others wait for it. */
  provision(id: number, { configs, acls }: ProvisionDependencies): Promise<void> {
    const { users, mechanisms } = this.#secrets;
    const store = async (): Promise<void> => {
      for (const { name, password } of users)
        await setScramPassword(this.#env.random, configs, { name, password, mechanisms });
    };
    this.acls.brokers.set(id, acls);
    this.#passwordsStored ??= store();
    return this.#passwordsStored;
  }

  /** Returns the value of `cluster.security`. */
  publish(bootstrapServers: string, inspector: () => Inspector): TestSecurity {
    const secrets = this.#secrets;
    const { protocol, mechanisms } = secrets;
    const users = secrets.users.map(({ name }) => name);
    const checked = (acls: readonly InitialAcl[]): StoredAcl[] => {
      if (this.#isAnonymous) throw new TypeError(NO_AUTHENTICATION);
      return listOf('acls', acls).map(aclOf);
    };
    const security: TestSecurity = {
      protocol,
      mechanisms,
      users,
      ca: certificateOf(secrets.authority),
      user: (name = users[1] ?? ADMIN, mechanism = mechanisms[0]) =>
        accessByName(this.#env.clock, secrets, name, {
          bootstrapServers,
          mechanism,
          isMutual: this.#isMutual,
        }),
      writeCertificates: async (directory, options) =>
        writeCertificates(this.#env, security, directory, options),
      describeAcls: async () => inspector().admin.describeAcls(),
      createAcls: async (acls) => this.acls.create(inspector(), checked(acls)),
      deleteAcls: async (acls) => this.acls.delete(inspector(), checked(acls)),
    };
    return security;
  }
}

/** These settings would contradict the generated client settings, or admit anonymous clients as super users. */
function refuseConflicts(config: Layout['config']): void {
  const own =
    /(?:^|\.)(?:ssl\.(?:client\.auth|(?:key|trust)store\..*)|sasl\.(?:enabled\.mechanisms|jaas\.config)|security\.inter\.broker\.protocol)$/;
  const taken = Object.keys(config).find((key) => own.test(key));
  if (taken === undefined) return;
  throw new TypeError(
    `the option security sets ${taken} itself: omit the setting, and use its protocol, mechanisms, users and clientCertificates`,
  );
}
