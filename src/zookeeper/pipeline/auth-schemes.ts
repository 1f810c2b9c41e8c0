import { createHash } from 'node:crypto';
import type { Id } from '../../wire/zookeeper/data.ts';
import { networkContains, parseIpAddress, parseIpNetwork } from './ip-address.ts';
import { isX500Name } from './x500-name.ts';

export type SchemeName = 'digest' | 'ensemble' | 'ip' | 'key' | 'sasl' | 'x509';

export interface SchemeOptions {
  /** `user:base64` of who may do everything (zookeeper.DigestAuthenticationProvider.superDigest). */
  readonly superDigest: string | undefined;
  /** Node's name of the hash of digest ids (zookeeper.DigestAuthenticationProvider.digestAlg). */
  readonly digestAlgorithm: string;
  /** DigestAuthenticationProvider.enabled; true by default. */
  readonly digestAuthEnabled?: boolean | undefined;
  /** authProvider.N: the schemes beside `ip` and `digest`. */
  readonly authSchemes?: readonly SchemeName[] | undefined;
  /** The subject of the certificate that may do everything. */
  readonly x509SuperUser?: string | undefined;
  /** letAnySaslUserDoX: the id in an ACL that stands for all who have logged in by SASL. */
  readonly anySaslUserId?: string | undefined;
  /** ensembleAuthName: what clients may call this ensemble. */
  readonly ensembleNames?: readonly string[] | undefined;
}

/** What is known of a client beside what it says. */
export interface AuthClient {
  readonly remoteHost: string;
  /** Of a certificate that is believed. */
  readonly subject?: string | undefined;
  /** The data of the node `/key`. */
  key?(): Buffer | null | undefined;
}

/** One authentication scheme (AuthenticationProvider of ZooKeeper 3.9). */
export interface Scheme {
  /** Whether `auth` ACL entries stand for identities of this scheme. */
  readonly isAuthenticated: boolean;
  /** The identities that an auth packet proves; undefined when it is refused. */
  authenticate(auth: Buffer, client: AuthClient): Id[] | undefined;
  isValidId(id: string): boolean;
  matches(identity: string, aclId: string): boolean;
  /** Where it is not the identity itself. */
  userName?(identity: string): string;
}

/** The digest id of `user:password`: the user and the base64 of the hash of both. */
export function digestId(userPassword: string, algorithm = 'sha1'): string {
  const user = userPassword.split(':', 1)[0] ?? '';
  return `${user}:${createHash(algorithm).update(userPassword).digest('base64')}`;
}

const isSame = (identity: string, aclId: string): boolean => identity === aclId;

function javaInt(text: string): number | undefined {
  return /^[+-]?\d+$/.test(text) && Number(text) === (Number(text) | 0) ? Number(text) : undefined;
}

const SCHEMES: Readonly<Record<SchemeName, (options: SchemeOptions) => Scheme>> = {
  digest: ({ digestAlgorithm, superDigest }) => ({
    isAuthenticated: true,
    authenticate(auth) {
      const id = digestId(auth.toString('utf8'), digestAlgorithm);
      return [...(id === superDigest ? [{ scheme: 'super', id: '' }] : []), { scheme: 'digest', id }];
    },
    isValidId: (id) => id.replace(/:+$/, '').split(':').length === 2,
    matches: isSame,
    userName: (identity) => identity.split(':')[0] ?? '',
  }),
  ensemble: ({ ensembleNames }) => ({
    isAuthenticated: false,
    authenticate: (auth) =>
      auth.length === 0 || (ensembleNames?.includes(auth.toString()) ?? true) ? [] : undefined,
    isValidId: () => false,
    matches: () => false,
  }),
  ip: () => ({
    isAuthenticated: false,
    authenticate: (_, { remoteHost }) => [{ scheme: 'ip', id: remoteHost }],
    isValidId: (id) => parseIpNetwork(id) !== undefined,
    matches(identity, aclId) {
      const network = parseIpNetwork(aclId);
      const address = parseIpAddress(identity);
      return network !== undefined && address !== undefined && networkContains(network, address);
    },
  }),
  // Apache's example of a provider: any multiple of the number in `/key` is taken.
  key: () => ({
    isAuthenticated: true,
    authenticate(auth, client) {
      const stored = client.key?.()?.toString();
      const [key, given] = [javaInt(stored ?? ''), javaInt(auth.toString())];
      const isMultiple = key !== undefined && given !== undefined && (key === 0 || given % key === 0);
      return stored === undefined || isMultiple ? [{ scheme: 'key', id: '' }] : undefined;
    },
    isValidId: () => true,
    matches: isSame,
  }),
  sasl: ({ anySaslUserId }) => ({
    isAuthenticated: true,
    // It has an operation of its own.
    authenticate: () => undefined,
    isValidId: (id) => !id.includes('@') || /^[^/@]*(?:\/[^/@]*)?@[^/@]*$/.test(id),
    matches: (identity, aclId) => identity === 'super' || identity === aclId || aclId === anySaslUserId,
  }),
  x509: ({ x509SuperUser }) => ({
    isAuthenticated: true,
    authenticate(_, { subject: id }) {
      if (id === undefined) return undefined;
      return [...(id === x509SuperUser ? [{ scheme: 'super', id }] : []), { scheme: 'x509', id }];
    },
    isValidId: isX500Name,
    matches: (identity, aclId) => identity === aclId || identity === x509SuperUser,
  }),
};

export function schemeNames({ digestAuthEnabled, authSchemes = [] }: SchemeOptions): SchemeName[] {
  return ['ip', ...(digestAuthEnabled === false ? [] : ['digest' as const]), ...authSchemes];
}

export function schemesOf(options: SchemeOptions): ReadonlyMap<string, Scheme> {
  return new Map(schemeNames(options).map((name) => [name, SCHEMES[name](options)]));
}
