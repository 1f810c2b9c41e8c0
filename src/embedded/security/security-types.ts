import type { AclBinding } from '../../clients/kafka/admin/acls.ts';

export type SecureProtocol = 'SASL_SSL' | 'SASL_PLAINTEXT' | 'SSL';
export type Mechanism = 'PLAIN' | 'SCRAM-SHA-256' | 'SCRAM-SHA-512' | 'OAUTHBEARER';

/** As the admin client takes it. What is left out is `LITERAL`, `ALLOW` and any host. */
export type InitialAcl = Pick<AclBinding, 'principal' | 'operation' | 'resourceType' | 'resourceName'> &
  Partial<Pick<AclBinding, 'patternType' | 'permissionType' | 'host'>>;

/** Refines `security: true`. */
export interface SecurityOptions {
  /** Of the broker's listener; with `SSL` clients are known by their certificates. Default `SASL_SSL`. */
  protocol?: SecureProtocol;
  /**
   * Clients are given the first unless they ask for another. Default SCRAM-SHA-512, SCRAM-SHA-256 and PLAIN. OAUTHBEARER
   * takes unsecured tokens, which anybody can make for any name.
   */
  mechanisms?: readonly Mechanism[];
  /** Besides the super user `admin`, who may be named to give it a password. Default: `app`. */
  users?: readonly (string | { name: string; password?: string })[];
  /**
   * Default: each user may do everything with all topics, groups and transactional ids, and nothing with the cluster or the
   * internal topics.
   */
  acls?: readonly InitialAcl[];
  /** For the servers' certificate, besides this machine's loopback and what is bound and advertised. */
  hosts?: readonly string[];
  /** Where the secrets and the files for clients are kept. Default: `security` in the data directory; in memory none. */
  directory?: string;
}

/** For a further broker, with `zookeeper.connect`. */
export interface JoinOptions {
  /** The `security` of servers in this process, or the `security.directory` of others. */
  join: ClusterSecurity | string;
  /** As {@link SecurityOptions.hosts}. */
  hosts?: readonly string[];
}

/** What clients need. Secrets come from functions, so that whoever prints the servers prints none. */
export interface ClusterSecurity {
  readonly protocol: SecureProtocol;
  readonly mechanisms: readonly Mechanism[];
  /** The certificate of the authority, as PEM. */
  readonly ca: string;
  /** `admin` first. */
  readonly users: readonly string[];
  /** Undefined where there are no files. */
  readonly directory: string | undefined;
  /** Throws a `RangeError` for a user or a mechanism that there is not. */
  user(name: string, mechanism?: Mechanism): UserAccess;
  /** The options of `connectZooKeeper` for `admin`, the only user that ZooKeeper lets in. */
  zookeeper(): { connectString: string; ssl: { ca: string }; sasl: { username: string; password: string } };
}

export interface UserAccess {
  readonly name: string;
  readonly password: string;
  /** For `CN=NAME`, as PEM. */
  readonly certificate: string;
  readonly key: string;
  /** To be spread into the options of this package's clients, and of kafkajs. */
  readonly options: { ssl: false | { ca: string; cert?: string; key?: string }; sasl?: UserLogin };
  /** Properties of Java's clients, with `bootstrap.servers`. They name no file. */
  readonly java: Readonly<Record<string, string>>;
  /** Likewise of librdkafka, and of what is built upon it. */
  readonly librdkafka: Readonly<Record<string, string>>;
}

export type UserLogin =
  | { mechanism: 'plain'; username: string; password: string }
  | { mechanism: 'scram-sha-256'; username: string; password: string }
  | { mechanism: 'scram-sha-512'; username: string; password: string }
  | { mechanism: 'oauthbearer'; oauthBearerProvider: () => Promise<{ value: string }> };
