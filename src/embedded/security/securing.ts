import { join, resolve, sep } from 'node:path';
import { parseJson } from '../../base/json.ts';
import { handshakeOf, loginOf } from '../../clients/zookeeper/core/security.ts';
import type { ConnectOptions } from '../../connect/rest/options.ts';
import type { Disk } from '../../env/disk.ts';
import type { Env } from '../../env/env.ts';
import { type TlsIdentity, tlsContext } from '../../env/tls.ts';
import type { BrokerOptions } from '../../kafka/server/broker.ts';
import {
  changeAcls,
  type ProvisionDependencies,
  removeDelegationTokens,
  type StoredAcl,
  setScramPassword,
  storedAclOf,
} from '../../kafka/server/startup/provision.ts';
import { textOfFile } from '../../storage/text-file.ts';
import type { SecurityConfig } from '../../zookeeper/server/config/security-config.ts';
import { markPath } from '../common/secured-mark.ts';
import { StartError } from '../common/start-error.ts';
import {
  ADMIN,
  BROKER,
  listOf,
  type Plan,
  planOf,
  refuseUnknown,
  SCHEMAS_TOPIC,
  topicDenials,
  USER_NAME,
} from './plan.ts';
import { type RegistrySecurity, registrySecurity } from './registry-security.ts';
import { certificateOf, metricsTokenOf, type Secrets, secretsFor, serverIdentity } from './secrets.ts';
import {
  makePrivateDirectory,
  readSecrets,
  removeUserFiles,
  writeClientFiles,
  writePrivateFile,
  writeSecrets,
} from './security-files.ts';
import type {
  ClusterSecurity,
  JoinOptions,
  SecureProtocol,
  SecurityOptions,
  UserAccess,
} from './security-types.ts';
import { brokerSettings, hostsIn, keeperSecurity, ZOOKEEPER_SETTINGS } from './server-settings.ts';
import { accessByName } from './user-access.ts';

/**
 * The users and ACLs that earlier starts stored in ZooKeeper, as recorded in secured.json. Contains no
 * secrets.
 */

export interface Provided {
  /** The cluster that the other fields apply to. */
  readonly clusterId: string | null;
  readonly users: readonly string[];
  readonly acls: readonly StoredAcl[];
}

export const NOTHING_PROVIDED: Provided = { clusterId: null, users: [], acls: [] };

/** Returns undefined if the directory is not secured. */
export function readProvided(disk: Disk, directory: string): Provided | undefined {
  const path = markPath(directory);
  if (disk.stat(path) === undefined) return undefined;
  const provided = parse(textOfFile(disk.readFile(path)));
  if (provided !== undefined) return provided;
  throw new StartError(
    `${path} is damaged: restore it, or remove it and review the ACLs and users after startup`,
  );
}

function parse(text: string): Provided | undefined {
  try {
    // The cast is validated below: malformed content fails the check or throws.
    const { clusterId, users, acls: given } = parseJson(text) as Provided;
    const acls = given.map((acl) => storedAclOf({ ...acl })).filter((acl) => typeof acl !== 'string');
    const isWhole =
      acls.length === given.length && users.every((name) => typeof name === 'string' && USER_NAME.test(name));
    return isWhole ? { clusterId, users, acls } : undefined;
  } catch {
    return undefined;
  }
}

export function writeProvided(disk: Disk, directory: string, provided: Provided): void {
  writePrivateFile(disk, markPath(directory), `${JSON.stringify(provided, null, 1)}\n`);
}

/** The security steps of `start()`. Import this module lazily: it loads the certificate generation code. */

export interface SecuringPlace {
  /** The servers' environment, whose disk may be in memory. */
  readonly env: Env;
  /** The environment with the real disk, for client files. */
  readonly real: Env;
  readonly directory: string;
  readonly host: string;
  readonly hasOwnZooKeeper: boolean;
  /** The addresses of the schema registry and of Connect. */
  readonly otherHosts: readonly string[];
  /** The user's server.properties settings. */
  readonly config: Readonly<Record<string, string>>;
}

/** Secrets for brokers that join servers running in this process. */
const secretsOf = new WeakMap<ClusterSecurity, Secrets>();

export class Securing {
  readonly keeperSettings = ZOOKEEPER_SETTINGS;
  /** The first entry of `hosts`. */
  readonly namedHost: string | undefined;
  readonly #place: SecuringPlace;
  /** Undefined for a joining broker, which does not change the cluster's security settings. */
  readonly #plan: Plan | undefined;
  readonly #files: string | undefined;
  readonly #secrets: Secrets;
  readonly #identity: TlsIdentity;
  readonly #provided: Provided | undefined;
  readonly #wasOpen: boolean;
  /** Creates the DENY ACLs for a topic. Undefined for a joining broker. */
  #protect: ((topic: string, isPrivate: boolean) => Promise<void>) | undefined;
  #areSchemasProtected = false;

  /** Reads and validates, but writes nothing. Throws StartError. */
  constructor(place: SecuringPlace, given: true | SecurityOptions | JoinOptions) {
    const { env, real, directory } = place;
    if (given !== true && (typeof given !== 'object' || given === null || Array.isArray(given)))
      throw new StartError('security must be true, false or an object with options');
    const options = given === true ? {} : given;
    this.#place = place;
    if ('join' in options) {
      refuseUnknown('security with join', options, ['join', 'hosts']);
      this.#files = typeof options.join === 'string' ? resolve(options.join) : options.join?.directory;
      this.#secrets = joined(place, options.join);
    } else {
      this.#plan = planOf(options);
      refuseForeignZooKeeper(place);
      const usual = env === real ? join(directory, 'security') : undefined;
      this.#files = options.directory === undefined ? usual : resolve(options.directory);
      const kept = this.#files === undefined ? undefined : readSecrets(real.disk, this.#files);
      this.#secrets = secretsFor(env, this.#plan, kept);
    }
    const named = listOf('hosts', options.hosts ?? []).map(String);
    const hosts = [place.host, ...place.otherHosts, ...hostsIn(place.config), ...named];
    this.namedHost = named[0];
    this.#identity = serverIdentity(env, this.#secrets, hosts);
    this.#provided = readProvided(env.disk, directory);
    this.#wasOpen = this.#provided === undefined && env.disk.stat(join(directory, 'kafka')) !== undefined;
  }

  get protocol(): SecureProtocol {
    return this.#secrets.protocol;
  }

  get metricsToken(): string {
    return metricsTokenOf(this.#secrets);
  }

  keeperSecurity(settings: { readonly adminEnabled?: boolean | undefined }): SecurityConfig {
    return keeperSecurity(this.#secrets, this.#identity, settings);
  }

  /** Until its first change, the registry leaves `_schemas` to the users, who may run another registry on it. */
  registrySecurity(): RegistrySecurity {
    const context = tlsContext(this.#place.real, { identity: this.#identity, trusted: [] });
    const { listen, authorize } = registrySecurity(this.#place.real, context, this.#secrets.users);
    return {
      listen,
      authorize: async (request, access) => {
        await authorize?.(request, access);
        if (access === 'read' || this.#areSchemasProtected) return;
        await this.#protect?.(SCHEMAS_TOPIC, false);
        this.#areSchemasProtected = true;
      },
    };
  }

  /** Connectors run as `admin`, so only that user may change them. */
  connectSecurity(bootstrapServers: string): Pick<ConnectOptions, 'config' | 'users' | 'tls'> {
    const { users } = this.#secrets;
    return {
      config: this.#admin(bootstrapServers).java,
      users: users.map(({ name, password }, index) => ({ name, password, readOnly: index > 0 })),
      tls: { cert: this.#identity.chain.join('\n'), key: this.#identity.key },
    };
  }

  /** Keeps the other users from reading and writing Connect's internal topics, which have secrets. */
  async protectTopics(topics: readonly string[]): Promise<void> {
    for (const topic of topics) await this.#protect?.(topic, true);
  }

  /** The options with which the schema registry connects to Kafka. */
  adminOptions(bootstrapServers: string): UserAccess['options'] {
    return this.#admin(bootstrapServers).options;
  }

  #admin(bootstrapServers: string): UserAccess {
    const secrets = this.#secrets;
    const target = { bootstrapServers, mechanism: secrets.mechanisms[0] };
    return accessByName(this.#place.real.clock, secrets, ADMIN, target);
  }

  brokerSettings(settings: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
    return brokerSettings(this.#secrets, this.#identity, settings);
  }

  /** `logDirs` are the broker's configured log directories. */
  brokerOptions(logDirs: readonly string[]): BrokerOptions {
    const { env } = this.#place;
    const { authority, brokerPassword } = this.#secrets;
    return {
      zookeeperSecurity: {
        shakeHands: handshakeOf(env, { trusted: [certificateOf(authority)] }, 'host'),
        logIn: loginOf(env, { username: BROKER, password: brokerPassword }),
        isIdentified: true,
      },
      // Runs once this process owns the directories, so that a rejected start leaves them unchanged.
      provision: async (parts) => {
        this.#shutDirectories(logDirs);
        await this.#provide(parts);
      },
    };
  }

  /**
   * Marks the directory as secured. Call after ZooKeeper has its directory and before a broker sets ACLs on
   * its znodes.
   */
  claim(): void {
    const { env, real, directory } = this.#place;
    if (this.#plan !== undefined && this.#files !== undefined)
      writeSecrets(real.disk, this.#files, this.#secrets);
    if (this.#provided === undefined) writeProvided(env.disk, directory, NOTHING_PROVIDED);
    if (!this.#wasOpen) return;
    env.log.warn(
      `${directory} was unsecured and is now secured: it can no longer be started without security. Existing SCRAM users, ACLs and settings ` +
        'remain in effect: review them with kafka-configs and kafka-acls',
    );
  }

  /** Returns the client settings, and writes the client files if there is a directory for them. */
  publish(bootstrapServers: string, connectString: string, registryUrl?: string): ClusterSecurity {
    const { real } = this.#place;
    const secrets = this.#secrets;
    const { protocol, mechanisms } = secrets;
    const [ca, users] = [certificateOf(secrets.authority), secrets.users.map(({ name }) => name)];
    const security: ClusterSecurity = {
      ...{ protocol, mechanisms, ca, users, directory: this.#files },
      user: (name, mechanism = mechanisms[0]) =>
        accessByName(real.clock, secrets, name, { bootstrapServers, mechanism, registryUrl }),
      zookeeper: () => ({
        connectString,
        ssl: { ca },
        sasl: { username: ADMIN, password: secrets.zookeeperPassword },
      }),
    };
    secretsOf.set(security, secrets);
    if (this.#plan !== undefined && this.#files !== undefined)
      writeClientFiles(real, this.#files, secrets, security);
    return security;
  }

  /**
   * Makes the server directories private, because they hold unencrypted records and credentials. The data
   * directory itself may be shared, such as `.` or `/tmp`.
   */
  #shutDirectories(logDirs: readonly string[]): void {
    const { env, directory, hasOwnZooKeeper } = this.#place;
    const paths = [
      ...(hasOwnZooKeeper ? [join(directory, 'zookeeper')] : []),
      ...logDirs.map((path) => resolve(path)),
    ];
    for (const path of paths.filter((each) => each.startsWith(directory + sep)))
      makePrivateDirectory(env.disk, path);
  }

  async #provide({ clusterId, zk, configs, acls }: ProvisionDependencies): Promise<void> {
    const plan = this.#plan;
    if (plan === undefined) return;
    const { env, real, directory } = this.#place;
    const { mechanisms, users, brokerPassword } = this.#secrets;
    const before = this.#provided ?? NOTHING_PROVIDED;
    for (const name of before.users.filter((each) => !plan.users.has(each))) {
      env.log.warn(`the user ${name} is no longer configured and is being removed`);
      await setScramPassword(env.random, configs, { name, password: undefined, mechanisms });
      await removeDelegationTokens(zk, name);
      if (this.#files !== undefined) removeUserFiles(real.disk, this.#files, name);
    }
    for (const { name, password } of [{ name: BROKER, password: brokerPassword }, ...users])
      await setScramPassword(env.random, configs, { name, password, mechanisms });
    await changeAcls(acls, before.clusterId === clusterId ? before.acls : [], plan.acls);
    this.#protect = (topic, isPrivate) => changeAcls(acls, [], topicDenials(plan.acls, topic, isPrivate));
    writeProvided(env.disk, directory, { clusterId, users: [...plan.users.keys()], acls: plan.acls });
  }
}

function refuseForeignZooKeeper({ hasOwnZooKeeper }: SecuringPlace): void {
  if (hasOwnZooKeeper) return;
  throw new StartError(
    'an external ZooKeeper cannot be secured from here, and would let clients bypass the ACLs: omit ' +
      '--zookeeper-connect, or join a secured cluster with --secure-from DIRECTORY (in a program: security.join)',
  );
}

function joined({ real, hasOwnZooKeeper }: SecuringPlace, other: ClusterSecurity | string): Secrets {
  if (hasOwnZooKeeper)
    throw new StartError(
      'joining a secured cluster requires its ZooKeeper: add --zookeeper-connect (in a program: zookeeper.connect)',
    );
  const secrets = typeof other === 'string' ? readSecrets(real.disk, other) : secretsOf.get(other);
  if (secrets !== undefined) return secrets;
  throw new StartError(
    typeof other === 'string'
      ? `${other} has no secrets: specify the security directory of the cluster to join`
      : 'security.join must be the security object returned by start(), or its directory',
  );
}
