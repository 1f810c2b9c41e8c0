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

/** Apache's brokers take a second renewal within a second for a mistake (KafkaChannel). */
const MIN_RENEWAL_GAP_MS = 1000;

/** What a login needs of its connection. */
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

/** Takes a mechanism through its steps. Rejects with a SaslLoginError where it does not believe the broker. */
export async function runExchange(client: SaslClient, exchange: SaslExchange): Promise<void> {
  let step = client.step(NO_BYTES);
  while (step.kind === 'send') step = client.step(await exchange(step.bytes));
  if (step.kind === 'failed') throw new SaslLoginError(step.reason);
}

/** The logins of one connection: the first, and those that renew its session (KIP-368). Times are monotonic. */
export class SaslSession {
  /** From when on a request has to wait for another login. */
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

  /** Rejects with a {@link NetworkError}, which is an {@link AuthenticationError} unless the connection has gone. */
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
      const reason = cause instanceof Error ? cause.message : String(cause);
      throw new AuthenticationError('SASL_AUTHENTICATION_FAILED', this.address, reason, { cause });
    }
    // Mechanisms of users may swallow what the broker has said.
    if (refusal !== undefined) throw refusal;
  }

  /** A token is fetched before the broker is made to wait for it. */
  private async prepare(): Promise<(exchange: SaslExchange) => Promise<void>> {
    const { login, channel } = this;
    if ('lead' in login)
      return (exchange) => login.lead(exchange, { host: channel.host, port: channel.port });
    const client = await login.start();
    return (exchange) => runExchange(client, exchange);
  }

  private async handshake(): Promise<void> {
    const { mechanism } = this.login;
    // After version 0, that of brokers before 1.0, a refusal cannot be told from a lost connection.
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
          : 'this port takes no SASL login: connect to one that does, or without SASL (security.protocol)',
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
    // A margin as long as the session would have every request wait for a login of its own.
    return Math.min(share, Math.max(lifetimeMs - beforeMs, lifetimeMs / 2));
  }
}
