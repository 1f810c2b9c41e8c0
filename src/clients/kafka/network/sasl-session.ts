import { errorMessage } from '../../../base/error-message.ts';
import { pause } from '../../../base/pause.ts';
import type { Env } from '../../../env/env.ts';
import {
  type ClientLogin,
  NO_BYTES,
  type SaslClient,
  SaslLoginError,
} from '../../../security/sasl/common/exchange.ts';
import { ErrorCode, errorOf } from '../../../wire/kafka/errors.ts';
import {
  SaslHandshakeRequest,
  SaslHandshakeResponse,
} from '../../../wire/kafka/messages/17-sasl-handshake.ts';
import {
  SaslAuthenticateRequest,
  SaslAuthenticateResponse,
} from '../../../wire/kafka/messages/36-sasl-authenticate.ts';
import type { Draft, Infer, Message } from '../../../wire/kafka/schema/index.ts';
import type { BrokerApiVersions } from './api-versions.ts';
import { AuthenticationError } from './authentication-error.ts';
import type { BrokerSecurity, LeadingLogin, SaslExchange } from './broker-security.ts';
import { NetworkError } from './network-error.ts';

/** Apache's brokers reject a second reauthentication within one second (`KafkaChannel`). */
const MIN_RENEWAL_GAP_MS = 1000;

/** The part of a connection that authentication needs. */
export interface LoginChannel {
  readonly host: string;
  readonly port: number;
  readonly versions: BrokerApiVersions;
  ask<Q extends Message, R extends Message>(
    request: Q,
    response: R,
    version: number,
    body: Draft<Q>,
  ): Promise<Infer<R>>;
}

/** Runs a mechanism's exchange. Rejects with a SaslLoginError if the broker's reply fails verification. */
export async function runExchange(client: SaslClient, exchange: SaslExchange): Promise<void> {
  let step = client.step(NO_BYTES);
  while (step.kind === 'send') step = client.step(await exchange(step.bytes));
  if (step.kind === 'failed') throw new SaslLoginError(step.reason);
}

/** The SASL authentication and reauthentications (KIP-368) of one connection. Times are monotonic. */
export class SaslSession {
  /** From this time on, requests wait for reauthentication. */
  renewAtMs = Number.POSITIVE_INFINITY;
  private readonly env: Env;
  private readonly login: ClientLogin | LeadingLogin;
  private readonly renewsBeforeEndMs: BrokerSecurity['renewsBeforeEndMs'];
  private readonly channel: LoginChannel;
  private readonly address: string;
  private logins = 0;
  private notBeforeMs = Number.NEGATIVE_INFINITY;

  constructor(
    env: Env,
    login: ClientLogin | LeadingLogin,
    renewsBeforeEndMs: number | undefined,
    channel: LoginChannel,
  ) {
    this.env = env;
    this.login = login;
    this.renewsBeforeEndMs = renewsBeforeEndMs;
    this.channel = channel;
    this.address = `${channel.host}:${channel.port}`;
  }

  /**
   * Rejects with an {@link AuthenticationError}, or with another {@link NetworkError} if the connection was
   * lost.
   */
  async logIn(): Promise<void> {
    const { clock, timers } = this.env;
    const waitMs = this.notBeforeMs - clock.monotonicMs();
    if (waitMs > 0) await pause(timers, Math.ceil(waitMs));
    let refusal: unknown;
    const exchange: SaslExchange = (bytes) =>
      this.authenticate(bytes).catch((error: unknown) => {
        refusal ??= error;
        throw error;
      });
    try {
      const lead = await this.prepare();
      await this.handshake();
      this.renewAtMs = Number.POSITIVE_INFINITY;
      await lead(exchange);
    } catch (cause) {
      if (cause instanceof NetworkError) throw cause;
      const isBrokers =
        refusal instanceof AuthenticationError && refusal.code === 'SASL_AUTHENTICATION_FAILED';
      if (refusal !== undefined && !isBrokers) throw refusal;
      const reason = errorMessage(cause);
      throw new AuthenticationError('SASL_AUTHENTICATION_FAILED', this.address, reason, { cause });
    }
    // A custom mechanism may have swallowed the broker's error.
    if (refusal !== undefined) throw refusal;
  }

  /** Fetches any token before the handshake, so that the broker does not wait for it. */
  private async prepare(): Promise<(exchange: SaslExchange) => Promise<void>> {
    const { login, channel } = this;
    if ('lead' in login)
      return (exchange) => login.lead(exchange, { host: channel.host, port: channel.port });
    const client = await login.start();
    return (exchange) => runExchange(client, exchange);
  }

  private async handshake(): Promise<void> {
    const { mechanism } = this.login;
    // Require version 1. With version 0 (brokers before 1.0) a rejection looks like a lost connection.
    const version = this.channel.versions.highest(SaslHandshakeRequest, { min: 1, max: 1 });
    const { errorCode, mechanisms } = await this.channel.ask(
      SaslHandshakeRequest,
      SaslHandshakeResponse,
      version,
      { mechanism },
    );
    if (this.logins++ > 0) this.notBeforeMs = this.env.clock.monotonicMs() + MIN_RENEWAL_GAP_MS;
    if (errorCode === ErrorCode.NONE) return;
    const enabled = `enabled mechanisms are [${mechanisms.join(', ')}]`;
    if (errorCode === ErrorCode.UNSUPPORTED_SASL_MECHANISM) {
      const reason = `Client SASL mechanism '${mechanism}' not enabled in the server, ${enabled}`;
      throw new AuthenticationError('UNSUPPORTED_SASL_MECHANISM', this.address, reason, {
        remedy: 'use one of these (sasl.mechanism)',
      });
    }
    if (errorCode !== ErrorCode.ILLEGAL_SASL_STATE) {
      const reason = `Unknown error code ${errorOf(errorCode).name}, client mechanism is ${mechanism}, ${enabled}`;
      throw new AuthenticationError('ILLEGAL_SASL_STATE', this.address, reason);
    }
    const reason = `Unexpected handshake request with client mechanism ${mechanism}, ${enabled}`;
    throw new AuthenticationError('ILLEGAL_SASL_STATE', this.address, reason, {
      remedy:
        this.logins > 1
          ? undefined
          : 'this port does not use SASL: connect to one that does, or without SASL (security.protocol)',
    });
  }

  private async authenticate(authBytes: Buffer): Promise<Buffer> {
    const version = this.channel.versions.highest(SaslAuthenticateRequest);
    const sentMs = this.env.clock.monotonicMs();
    const result = await this.channel.ask(SaslAuthenticateRequest, SaslAuthenticateResponse, version, {
      authBytes,
    });
    if (result.errorCode !== ErrorCode.NONE) {
      const { name, text } = errorOf(result.errorCode);
      const isOfMechanism = name === 'UNSUPPORTED_SASL_MECHANISM' || name === 'ILLEGAL_SASL_STATE';
      const what = this.login.mechanism === 'OAUTHBEARER' ? 'the token' : 'user name and password';
      throw new AuthenticationError(
        isOfMechanism ? name : 'SASL_AUTHENTICATION_FAILED',
        this.address,
        result.errorMessage ?? text,
        { remedy: isOfMechanism ? undefined : `check ${what} (sasl, sasl.jaas.config)` },
      );
    }
    const lifetimeMs = Number(result.sessionLifetimeMs);
    if (lifetimeMs > 0) this.renewAtMs = sentMs + this.usablePartOf(lifetimeMs);
    return result.authBytes;
  }

  private usablePartOf(lifetimeMs: number): number {
    const share = lifetimeMs * (0.85 + 0.1 * this.env.random.float());
    const beforeMs = this.renewsBeforeEndMs;
    if (beforeMs === undefined) return share;
    // Use at least half of the lifetime: with a margin as long as the session, every request would
    // reauthenticate.
    return Math.min(share, Math.max(lifetimeMs - beforeMs, lifetimeMs / 2));
  }
}
