import { X509Certificate } from 'node:crypto';
import { type ClusterOptions, clusterSettings } from '../../clients/kafka/cluster/cluster-options.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import { AuthenticationError } from '../../clients/kafka/network/authentication-error.ts';
import { BrokerConnection } from '../../clients/kafka/network/broker-connection.ts';
import type { BrokerSecurity } from '../../clients/kafka/network/broker-security.ts';
import { NetworkError, OtherProtocolError } from '../../clients/kafka/network/network-error.ts';
import { openSocket } from '../../clients/kafka/network/open-socket.ts';
import { securitySource } from '../../clients/kafka/security/security-source.ts';
import type { Env } from '../../env/env.ts';
import type { TlsSession } from '../../env/net.ts';
import { type TlsContext, TlsError, type TlsIdentity, type TlsSettings, tlsContext } from '../../env/tls.ts';
import { firstExpiry } from '../../security/tls/certificate-validity.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import { SaslHandshakeRequest, SaslHandshakeResponse } from '../../wire/kafka/messages/17-sasl-handshake.ts';
import type { Address } from './addresses.ts';
import type { Finding, Verdict } from './finding.ts';

const LIMIT_MS = 5000;
const DAY_MS = 86_400_000;
/** Warn about certificates that expire within this many days. */
const SOON_DAYS = 14;
const HANDSHAKE = { request: SaslHandshakeRequest, response: SaslHandshakeResponse };

/** A port's security protocol, as far as it can be detected without authenticating. */
interface Port {
  readonly hasTls: boolean;
  /** Undefined if the port rejects this client. Empty if it does not use SASL. */
  readonly mechanisms: readonly string[] | undefined;
}

/**
 * Checks TLS and SASL on the reachable bootstrap servers. Reports nothing if both client and port use
 * PLAINTEXT.
 */
export async function checkSecurity(env: Env, options: ClusterOptions): Promise<Finding[]> {
  // A context does not expose its certificate, so it is noted when the key store is loaded.
  let identity: TlsIdentity | undefined;
  const context = (settings: TlsSettings): TlsContext => {
    identity ??= settings.identity;
    return tlsContext(env, settings);
  };
  const source = securitySource({ ...env, tls: { context } }, options);
  try {
    const security = (await source?.get()) ?? {};
    const { bootstrap } = clusterSettings(options);
    const ports = await Promise.all(bootstrap.map((address) => new Probe(env, address, security).run()));
    return [...checkOwnCertificate(identity, env.clock.nowMs()), ...ports.flat()];
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    return [{ check: 'security', verdict: 'problem', message: error.message }];
  } finally {
    source?.close();
  }
}

/** Even an expired certificate is only a warning, because a listener may not ask for it. */
function checkOwnCertificate(identity: TlsIdentity | undefined, nowMs: number): Finding[] {
  const first = firstExpiry({ identity });
  if (first === undefined || first.expiresAtMs - nowMs >= SOON_DAYS * DAY_MS) return [];
  const verb = first.expiresAtMs < nowMs ? 'expired' : 'expires';
  const message = `this client's certificate ${first.subject} ${verb} on ${new Date(first.expiresAtMs).toISOString()}`;
  return [
    { check: 'security', verdict: 'warning', message, remedy: 'renew it in the key store of this client' },
  ];
}

const protocolOf = (hasTls: boolean, hasSasl: boolean) =>
  `${hasSasl ? 'SASL_' : ''}${hasTls ? 'SSL' : 'PLAINTEXT'}`;

class Probe {
  private readonly env: Env;
  private readonly address: Address;
  private readonly security: BrokerSecurity;

  constructor(env: Env, address: Address, security: BrokerSecurity) {
    this.env = env;
    this.address = address;
    this.security = security;
  }

  async run(): Promise<Finding[]> {
    const { tls, login } = this.security;
    const port = await this.probePort();
    if (port === undefined) return [];
    const { hasTls, mechanisms } = port;
    const hasSasl = mechanisms === undefined ? login !== undefined : mechanisms.length > 0;
    const [theirs, ours] = [protocolOf(hasTls, hasSasl), protocolOf(tls !== undefined, login !== undefined)];
    if (theirs !== ours) {
      const spoken = mechanisms === undefined ? 'TLS' : theirs;
      const logins = hasSasl && mechanisms !== undefined ? ` with ${mechanisms.join(', ')}` : '';
      const remedy = `set security.protocol=${theirs} in the file of --command-config, or connect to another port`;
      return [this.finding('problem', `uses ${spoken}${logins}, but this client uses ${ours}`, remedy)];
    }
    if (theirs === 'PLAINTEXT') return [];
    const session = hasTls ? await this.handshake() : undefined;
    return [
      await this.checkAuthentication(ours),
      ...(session === undefined ? [] : this.checkCertificate(session)),
    ];
  }

  /**
   * Returns undefined if no broker is detected. The client's own protocol is tried first, because brokers log
   * mismatches.
   */
  private async probePort(): Promise<Port | undefined> {
    const { tls } = this.security;
    const unverified = { context: tls?.context ?? tlsContext(this.env, {}), verifies: 'nothing' } as const;
    for (const hasTls of [tls !== undefined, tls === undefined]) {
      try {
        return { hasTls, mechanisms: await this.mechanismsAt(hasTls ? unverified : undefined) };
      } catch (error) {
        if (!(error instanceof NetworkError)) throw error;
        const isOfProtocol = error instanceof OtherProtocolError || error instanceof AuthenticationError;
        if ((error.kind === 'unreachable' || error.kind === 'timed-out') && !isOfProtocol) return undefined;
        const isAlert = error.cause instanceof TlsError && error.cause.kind === 'refused';
        if (isAlert) return { hasTls, mechanisms: undefined };
        if (hasTls && (await this.handshake(unverified)) !== undefined)
          return { hasTls, mechanisms: undefined };
      }
    }
    return undefined;
  }

  /** A broker lists its mechanisms in the SaslHandshake response, even for an unsupported mechanism. */
  private async mechanismsAt(tls: BrokerSecurity['tls']): Promise<readonly string[]> {
    const connection = await this.connect({ tls });
    try {
      if (!(await connection.apiVersions()).serves(SaslHandshakeRequest, 1)) return [];
      const mechanism = this.security.login?.mechanism ?? 'NONE';
      const { errorCode, mechanisms } = await connection.request(HANDSHAKE, 1, { mechanism });
      return errorCode === ErrorCode.ILLEGAL_SASL_STATE ? [] : mechanisms;
    } finally {
      connection.close();
    }
  }

  private async checkAuthentication(protocol: string): Promise<Finding> {
    const { tls, login } = this.security;
    try {
      const connection = await this.connect(this.security);
      await connection.apiVersions().finally(() => connection.close());
    } catch (error) {
      if (error instanceof AuthenticationError)
        return this.finding('problem', `${error.reason} (${error.code})`, error.remedy);
      if (!(error instanceof NetworkError)) throw error;
      const remedy =
        "check the broker log: the broker may require a client certificate, or may not trust this client's";
      return this.finding('problem', `closes the connection: ${error.message}`, tls && remedy);
    }
    const lets = `accepts this client over ${protocol}${login === undefined ? '' : ` with ${login.mechanism}`}`;
    if (tls === undefined && login?.mechanism.startsWith('SCRAM') === false)
      return this.finding(
        'warning',
        `${lets}, which sends credentials unencrypted`,
        'use a SASL_SSL listener',
      );
    if (tls === undefined || tls.verifies === 'host') return this.finding('ok', lets);
    return tls.verifies === 'chain'
      ? this.finding(
          'warning',
          `${lets}, which does not check host names`,
          'remove ssl.endpoint.identification.algorithm',
        )
      : this.finding(
          'warning',
          `${lets}, which accepts any certificate`,
          'remove enable.ssl.certificate.verification',
        );
  }

  private checkCertificate({ version, certificates: [own] }: TlsSession): Finding[] {
    if (own === undefined) return [];
    const { subject = '', issuer = '', subjectAltName, validTo } = new X509Certificate(own);
    const endMs = Date.parse(validTo);
    const line = (name: string) => name.split('\n').reverse().join(',');
    const shows = `uses ${version} with the certificate ${line(subject)} for ${subjectAltName ?? 'no other names'}, signed by ${line(issuer)}`;
    const until = `${shows}, valid until ${new Date(endMs).toISOString().slice(0, 10)}`;
    const isEnding = endMs - this.env.clock.nowMs() < SOON_DAYS * DAY_MS;
    return [
      isEnding
        ? this.finding('warning', until, 'give the broker a new certificate')
        : this.finding('ok', until),
    ];
  }

  /** Performs a TLS handshake without verifying the certificate. Returns undefined if it still fails. */
  private async handshake(tls = this.security.tls): Promise<TlsSession | undefined> {
    try {
      const to = { ...this.address, timeoutMs: LIMIT_MS };
      const socket = await openSocket(this.env, to, tls && { context: tls.context, verifies: 'nothing' });
      socket.destroy();
      return socket.tls;
    } catch (error) {
      if (error instanceof NetworkError) return undefined;
      throw error;
    }
  }

  private connect(security: BrokerSecurity): Promise<BrokerConnection> {
    const limits = { connectTimeoutMs: LIMIT_MS, requestTimeoutMs: LIMIT_MS };
    return BrokerConnection.connect(this.env, { ...this.address, ...limits, clientId: 'doctor', security });
  }

  private finding(verdict: Verdict, text: string, remedy?: string): Finding {
    const message = `${this.address.host}:${this.address.port}: ${text}`;
    return { check: 'security', verdict, message, ...(remedy !== undefined && { remedy }) };
  }
}
