import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { Clock } from '../clock.ts';
import { faultOfChain, type Role } from '../handshake/certificates.ts';
import { type CheckedSettings, checkSettings } from '../handshake/checked-settings.ts';
import { type Cipher, knownCiphers } from '../handshake/ciphers.ts';
import {
  noCertificate,
  noIdentity,
  nothingCommon,
  speaksNoTls,
  withTrustStore,
} from '../handshake/failures.ts';
import { faultOfHost } from '../handshake/host-check.ts';
import { acceptByFirstByte, inTime } from '../handshake/opening.ts';
import { ALERT, alertOnCertificate } from '../handshake/records.ts';
import { Relay } from '../handshake/relay.ts';
import type { Connection, TlsSession } from '../net.ts';
import type { Timers } from '../timers.ts';
import {
  type Tls,
  type TlsAcceptOptions,
  type TlsConnectOptions,
  type TlsContext,
  TlsError,
  type TlsSettings,
} from '../tls.ts';
import { type Flight, type Objection, SimHandshake } from './sim-handshake.ts';

interface Time {
  readonly clock: Clock;
  readonly timers: Timers;
}

type Pem = string | Buffer;

/** The Node TLS options that the simulation supports. */
interface NodeOptions {
  readonly ca?: Pem | readonly Pem[];
  readonly cert?: Pem;
  readonly key?: Pem;
  readonly passphrase?: string;
  readonly servername?: string;
  readonly rejectUnauthorized?: boolean;
}

const SIMULATED_OPTIONS = ['ca', 'cert', 'key', 'passphrase', 'servername', 'rejectUnauthorized'];

/**
 * Simulated TLS without encryption. The two sides exchange and validate the handshake parameters. There are
 * no default CAs.
 *
 *     client: versions, ciphers -->
 *         <-- server: its choice and certificates, or an alert
 *     client: its certificates  -->    (a TLS 1.3 client is done here)
 *         <-- server: acceptance, or an alert
 */
export function simTls(time: Time): Tls {
  return { context: (settings) => new SimTlsContext(time, settings) };
}

class SimTlsContext implements TlsContext {
  private readonly time: Time;
  private readonly settings: CheckedSettings;
  private readonly nodeOptions: NodeOptions | undefined;
  private readonly ciphers: readonly Cipher[];
  private readonly chain: readonly string[];

  constructor(time: Time, settings: TlsSettings) {
    this.time = time;
    this.nodeOptions = settings.nodeOptions;
    this.settings = checkSettings({ ...settings, ...settingsOf(this.nodeOptions ?? {}) });
    this.ciphers = this.settings.ciphers ?? knownCiphers();
    this.chain = this.settings.chain.map(({ raw }) => raw.toString('base64'));
  }

  accept(connection: Connection, options: TlsAcceptOptions): Promise<Connection> {
    const { timers } = this.time;
    const relay = new Relay(connection, timers);
    const outcome = acceptByFirstByte(relay, options, () => {
      const handshake = new SimHandshake(relay, 'client');
      handshake.expect((offer) => this.handleOffer(handshake, offer, options));
      relay.readBy(handshake);
      return handshake.outcome;
    });
    return inTime(timers, relay, { peer: 'client', timeoutMs: options.timeoutMs }, outcome);
  }

  connect(connection: Connection, options: TlsConnectOptions): Promise<Connection> {
    const { timers } = this.time;
    const relay = new Relay(connection, timers);
    const handshake = new SimHandshake(relay, 'server');
    handshake.send({ versions: this.settings.versions, ciphers: this.ciphers.map(({ name }) => name) });
    handshake.expect((choice) => this.handleChoice(handshake, choice, options));
    relay.readBy(handshake);
    return inTime(timers, relay, { peer: 'server', timeoutMs: options.timeoutMs }, handshake.outcome);
  }

  private handleOffer(
    handshake: SimHandshake,
    offer: Flight,
    { clientAuth }: TlsAcceptOptions,
  ): Objection | undefined {
    const [own] = this.settings.chain;
    if (own === undefined) return { error: noIdentity() };
    const version = this.settings.versions.find((each) => offer.versions?.includes(each));
    if (version === undefined)
      return { error: nothingCommon('client', 'version'), alert: ALERT.protocolVersion };
    const ownKey = own.publicKey.asymmetricKeyType?.startsWith('rsa') ? 'rsa' : 'ec';
    const cipher = this.ciphers.find(
      (each) =>
        each.version === version && (each.key ?? ownKey) === ownKey && offer.ciphers?.includes(each.name),
    );
    if (cipher === undefined)
      return { error: nothingCommon('client', 'cipher'), alert: ALERT.handshakeFailure };

    const asksForCertificate = clientAuth !== 'none';
    handshake.send({ versions: [version], ciphers: [cipher.name], chain: this.chain, asksForCertificate });
    handshake.expect((flight) => {
      const chain = asksForCertificate ? certificatesOf(flight) : [];
      if (chain === undefined) return { error: speaksNoTls('client') };
      const fault =
        chain.length > 0 || clientAuth === 'need' ? this.faultOfTrust('client', chain) : undefined;
      if (fault !== undefined) return { error: fault, alert: alertOnCertificate(chain.length > 0) };
      handshake.send({});
      handshake.succeed(sessionOf(cipher, chain));
      return undefined;
    });
    return undefined;
  }

  private handleChoice(
    handshake: SimHandshake,
    choice: Flight,
    options: TlsConnectOptions,
  ): Objection | undefined {
    const cipher = this.ciphers.find(({ name }) => name === choice.ciphers?.[0]);
    const chain = certificatesOf(choice);
    if (cipher === undefined || chain === undefined) return { error: speaksNoTls('server') };
    const fault = this.faultOfServer(chain, options);
    if (fault !== undefined) return { error: fault };

    const session = sessionOf(cipher, chain);
    handshake.send({ chain: choice.asksForCertificate ? this.chain : [] });
    handshake.expect(() => void handshake.succeed(session));
    if (cipher.version === 'TLSv1.3') handshake.succeed(session);
    return undefined;
  }

  private faultOfServer(chain: readonly X509Certificate[], options: TlsConnectOptions): TlsError | undefined {
    const { nodeOptions } = this;
    const byNodeOptions = nodeOptions?.rejectUnauthorized === false ? 'nothing' : 'host';
    const verifies = nodeOptions === undefined ? options.verifies : byNodeOptions;
    if (verifies === 'nothing') return undefined;
    const fault = this.faultOfTrust('server', chain);
    const [own] = chain;
    if (fault !== undefined || own === undefined || verifies === 'chain') return fault;
    return faultOfHost(own, nodeOptions?.servername ?? options.host, options.address);
  }

  private faultOfTrust(peer: Role, [own, ...signers]: readonly X509Certificate[]): TlsError | undefined {
    if (own === undefined) return noCertificate(peer);
    const { trusted = [], trustStore } = this.settings;
    return withTrustStore(
      faultOfChain(peer, [own, ...signers], trusted, this.time.clock.nowMs()),
      trustStore,
    );
  }
}

function sessionOf({ version, name }: Cipher, chain: readonly X509Certificate[]): TlsSession {
  return { version, cipher: name, certificates: chain.map(({ raw }) => raw) };
}

/** Returns undefined if any certificate is invalid. */
function certificatesOf({ chain = [] }: Flight): X509Certificate[] | undefined {
  try {
    return chain.map((text) => new X509Certificate(Buffer.from(text, 'base64')));
  } catch {
    return undefined;
  }
}

function settingsOf(options: NodeOptions): TlsSettings {
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || SIMULATED_OPTIONS.includes(name)) continue;
    throw new TlsError('settings', `the TLS option ${name} is not simulated: use the real environment`);
  }
  const { ca, cert, key, passphrase } = options;
  return {
    ...(ca !== undefined && { trusted: [ca].flat().map(String) }),
    ...(key !== undefined && { identity: { key: decrypted(key, passphrase), chain: [String(cert)] } }),
  };
}

function decrypted(key: Pem, passphrase: string | undefined): string {
  if (passphrase === undefined) return String(key);
  try {
    return String(createPrivateKey({ key, passphrase }).export({ type: 'pkcs8', format: 'pem' }));
  } catch (cause) {
    throw new TlsError('settings', 'the private key cannot be read: check its passphrase', { cause });
  }
}
