/** Generates, reuses and renews the secrets of secured servers. */

import { createHmac, createPrivateKey, X509Certificate } from 'node:crypto';
import { parseJson } from '../../base/json.ts';
import type { Env } from '../../env/env.ts';
import type { TlsIdentity } from '../../env/tls.ts';
import { makeAuthority, makeCertificate } from '../../security/tls/make-certificates.ts';
import { ADMIN, BROKER, MECHANISMS, type Plan, PROTOCOLS, USER_NAME } from './plan.ts';

const VERSION = 1;
const DAY_MS = 86_400_000;
const CA_VALIDITY_MS = 3650 * DAY_MS;
/** A certificate is renewed this long before it expires, because it must stay valid until the next start. */
const RENEWAL_MS = 30 * DAY_MS;

const LOOPBACK = ['localhost', '127.0.0.1', '::1'];
const EVERY_INTERFACE = ['0.0.0.0', '::', ''];

export interface UserSecrets {
  readonly name: string;
  readonly password: string;
  readonly identity: TlsIdentity;
  /** Password of the user's PKCS12 keystore. */
  readonly storePassword: string;
}

const WORDS = ['brokerPassword', 'zookeeperPassword', 'tokenKey', 'encoderSecret'] as const;

/**
 * All that an additional broker needs in order to join. `zookeeperPassword` is the ZooKeeper password of
 * `admin`.
 */
export interface Secrets
  extends Pick<Plan, 'protocol' | 'mechanisms'>,
    Record<(typeof WORDS)[number], string> {
  readonly version: number;
  readonly authority: TlsIdentity;
  readonly users: readonly UserSecrets[];
  /** The read-only users of `streamkeeper schema-registry`, for the instances that share these secrets. */
  readonly readers?: readonly string[];
}

type SecretsEnv = Pick<Env, 'clock' | 'random' | 'log'>;

export const certificateOf = ({ chain }: TlsIdentity): string => chain[0] ?? '';

/**
 * The metrics token is derived, so that it is the same on all brokers of a cluster. It is sent without TLS,
 * and so must not reveal a password.
 */
export function metricsTokenOf({ brokerPassword }: Secrets): string {
  return createHmac('sha256', brokerPassword).update('metrics').digest('hex');
}

export function secretsFor(env: SecretsEnv, plan: Plan, kept: Secrets | undefined): Secrets {
  // Hex needs no quoting in a shell, JAAS or properties file, and never starts with a dash.
  const word = (): string => env.random.bytes(20).toString('hex');
  const authority = caFor(env, kept?.authority);
  const users = Array.from(plan.users, ([name, password]) => {
    const before = kept?.users.find((user) => user.name === name);
    const identity =
      before !== undefined && authority === kept?.authority && staysValid(env, before.identity)
        ? before.identity
        : makeCertificate(env, { subject: `CN=${name}`, uses: ['client'] }, authority);
    // Only SSL authenticates users by certificate.
    if (plan.protocol === 'SSL' && before !== undefined && identity !== before.identity)
      env.log.warn(
        `the certificate of user ${name} has been renewed: give its clients the new files in users/${name}`,
      );
    const storePassword = before?.storePassword ?? word();
    return { name, password: password ?? before?.password ?? word(), identity, storePassword };
  });
  return {
    version: VERSION,
    protocol: plan.protocol,
    mechanisms: plan.mechanisms,
    authority,
    users,
    brokerPassword: kept?.brokerPassword ?? word(),
    zookeeperPassword: kept?.zookeeperPassword ?? word(),
    tokenKey: kept?.tokenKey ?? word(),
    encoderSecret: kept?.encoderSecret ?? word(),
  };
}

/**
 * Creates the server certificate for the loopback and the `named` hosts. A new one is issued on every start,
 * so it is never expired or missing a host.
 */
export function serverIdentity(
  env: SecretsEnv,
  { authority }: Secrets,
  named: readonly string[],
): TlsIdentity {
  const hosts = [...new Set([...LOOPBACK, ...named])].filter((host) => !EVERY_INTERFACE.includes(host));
  return makeCertificate(env, { subject: `CN=${BROKER}`, hosts }, authority);
}

function caFor(env: SecretsEnv, kept: TlsIdentity | undefined): TlsIdentity {
  if (kept !== undefined && staysValid(env, kept)) return kept;
  if (kept !== undefined)
    env.log.warn('the certificate authority has expired and is being replaced: give clients the new files');
  const subject = `CN=Streamkeeper ${env.random.bytes(4).toString('hex')},OU=development and tests`;
  return makeAuthority(env, { subject, validForMs: CA_VALIDITY_MS });
}

function staysValid({ clock }: SecretsEnv, identity: TlsIdentity): boolean {
  const { validFrom, validTo } = new X509Certificate(certificateOf(identity));
  return Date.parse(validFrom) <= clock.nowMs() && clock.nowMs() + RENEWAL_MS < Date.parse(validTo);
}

/**
 * Returns undefined for invalid content or another format version. Gives no reason, which might quote a
 * secret.
 */
export function parseSecrets(text: string): Secrets | undefined {
  try {
    // The cast is validated below: malformed content fails the check or throws.
    const secrets = parseJson(text) as Secrets;
    const { version, protocol, mechanisms, authority, users, readers = [] } = secrets;
    const words = [
      ...WORDS.map((name) => secrets[name]),
      ...users.flatMap((user) => [user.password, user.storePassword]),
    ];
    const isWhole =
      version === VERSION &&
      PROTOCOLS.includes(protocol) &&
      mechanisms.every((name) => MECHANISMS.includes(name)) &&
      (protocol === 'SSL') === (mechanisms.length === 0) &&
      words.every((word) => typeof word === 'string' && word !== '') &&
      users[0]?.name === ADMIN &&
      users.every(({ name }) => typeof name === 'string' && USER_NAME.test(name)) &&
      readers.every((reader) => users.some(({ name }) => name === reader)) &&
      [authority, ...users.map(({ identity }) => identity)].every(isPair);
    return isWhole ? secrets : undefined;
  } catch {
    return undefined;
  }
}

function isPair(identity: TlsIdentity): boolean {
  return new X509Certificate(certificateOf(identity)).checkPrivateKey(createPrivateKey(identity.key));
}
