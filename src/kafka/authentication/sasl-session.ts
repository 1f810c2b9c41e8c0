import { ByteReader } from '../../base/byte-reader.ts';
import { ByteWriter } from '../../base/byte-writer.ts';
import { MalformedError } from '../../base/malformed-error.ts';
import { otherProtocolHint } from '../../base/other-protocol.ts';
import type { Clock } from '../../env/clock.ts';
import {
  invalidCredentials,
  NO_BYTES,
  type SaslIdentity,
  type SaslServer,
  shownName,
} from '../../security/sasl/common/exchange.ts';
import { type Api, ApiKey } from '../../wire/kafka/apis.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import { frame } from '../../wire/kafka/frame.ts';
import { ResponseHeader, readRequestHeader } from '../../wire/kafka/headers.ts';
import { MetadataRequest, MetadataResponse } from '../../wire/kafka/messages/03-metadata.ts';
import { SaslHandshakeRequest, SaslHandshakeResponse } from '../../wire/kafka/messages/17-sasl-handshake.ts';
import { ApiVersionsRequest, ApiVersionsResponse } from '../../wire/kafka/messages/18-api-versions.ts';
import {
  SaslAuthenticateRequest,
  SaslAuthenticateResponse,
} from '../../wire/kafka/messages/36-sasl-authenticate.ts';
import type { Draft, Infer, Message } from '../../wire/kafka/schema/index.ts';
import {
  type ApiVersionsResponder,
  servesApiVersions,
  unsupportedApiVersions,
} from '../api/18-api-versions.ts';
import type { ConnectionInfo } from '../api/common/handler.ts';
import type { ListenerSasl } from './listener-sasl.ts';

/**
 * A handshake within this time of the last reauthentication does not start a new one (`KafkaChannel`, 3.9).
 */
const MIN_REAUTHENTICATION_INTERVAL_MS = 1000;
/**
 * Maximum frames per authentication; the longest exchange has five. Apache responds to any number of invalid
 * ApiVersions requests.
 */
const MAX_FRAMES = 16;
/**
 * Maximum size of a Metadata request that gets per-topic errors. Its larger response is held during the
 * failure delay.
 */
const MAX_REFUSED_BYTES = 512;

export interface LoginFailure {
  readonly kind: 'failed';
  /** For the log; never holds a secret. */
  readonly reason: string;
  /** The final response to the client, if any. */
  readonly answer?: readonly Buffer[] | undefined;
  /** Whether to wait `connection.failed.authentication.delay.ms` first. */
  readonly isDelayed: boolean;
}

export type LoginStep = { readonly kind: 'answer'; readonly answer: readonly Buffer[] } | LoginFailure;

interface Request {
  readonly api: Api;
  readonly version: number;
  readonly correlationId: number;
  /** Positioned at the body. */
  readonly reader: ByteReader;
}

interface Exchange {
  readonly name: 'exchange';
  readonly mechanism: string;
  readonly server: SaslServer;
  readonly maxSessionMs: number;
  /** After a version 0 handshake, tokens are exchanged as raw frames. */
  readonly isBare: boolean;
}

type State =
  | { readonly name: 'greeting' | 'handshake' | 'in' | 'failed' }
  | Exchange
  | { readonly name: 'other mechanism'; readonly mechanism: string };

export interface SaslSessionDependencies {
  readonly clock: Clock;
  readonly sasl: ListenerSasl;
  readonly apiVersions: ApiVersionsResponder;
  /** The session sets its principal. */
  readonly info: ConnectionInfo;
}

/**
 * The SASL state machine of one connection, following `SaslServerAuthenticator` (3.9).
 *
 * greeting --ApiVersions--> handshake --SaslHandshake--> exchange --tokens--> in --SaslHandshake--> handshake
 *   greeting --SaslHandshake--> exchange;  handshake --(reauthenticating)--> other mechanism;  any --> failed
 */
export class SaslSession {
  private readonly deps: SaslSessionDependencies;
  private state: State = { name: 'greeting' };
  private frames = 0;
  /** From the initial authentication; reauthentication must match it. */
  private first: { readonly mechanism: string; readonly user: string } | undefined;
  /**
   * Monotonic expiry time. Undefined for a session that never expires, which cannot reauthenticate either.
   */
  private endsAtMs: number | undefined;
  private renewedAtMs = Number.NEGATIVE_INFINITY;

  constructor(deps: SaslSessionDependencies) {
    this.deps = deps;
  }

  get account(): { readonly mechanism: string; readonly user: string } | undefined {
    return this.first;
  }

  get isLoggedIn(): boolean {
    return this.state.name === 'in';
  }

  /**
   * Classifies a frame: a normal request, input for {@link SaslSession.step}, or a request on an expired
   * session.
   */
  route(bytes: Buffer): 'serve' | 'login' | 'expired' {
    if (this.state.name !== 'in') return 'login';
    if (this.endsAtMs === undefined) return 'serve';
    const nowMs = this.deps.clock.monotonicMs();
    const isHandshake = bytes.length >= 2 && bytes.readInt16BE(0) === ApiKey.SaslHandshake;
    if (!isHandshake || nowMs - this.renewedAtMs < MIN_REAUTHENTICATION_INTERVAL_MS) {
      return nowMs < this.endsAtMs ? 'serve' : 'expired';
    }
    this.renewedAtMs = nowMs;
    this.state = { name: 'handshake' };
    this.frames = 0;
    return 'login';
  }

  /** Accepts untrusted bytes. After a failure, every step fails. */
  step(bytes: Buffer): LoginStep {
    const { state } = this;
    // Fail by default, so that an exception also ends the session.
    this.state = { name: 'failed' };
    try {
      return this.advance(state, bytes);
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      // Omit the error's message, which may quote a password sent instead of a request.
      return failure('the request is malformed or unsupported', { isDelayed: false });
    }
  }

  private advance(state: State, bytes: Buffer): LoginStep {
    if (bytes.length > this.deps.sasl.maxFrameBytes) return oversized(bytes, this.deps.sasl);
    if (++this.frames > MAX_FRAMES)
      return failure('too many requests during authentication', { isDelayed: false });
    switch (state.name) {
      case 'greeting':
      case 'handshake':
        return this.handleFirstRequest(state, bytes);
      case 'exchange':
        return state.isBare ? this.exchange(state, bytes) : this.authenticate(state, requestOf(bytes));
      case 'other mechanism':
        return failure(
          `SASL mechanism '${state.mechanism}' requested by client is not supported for re-authentication of mechanism '${this.first?.mechanism}'`,
        );
      default:
        return failure('no authentication is in progress');
    }
  }

  private handleFirstRequest(state: State, bytes: Buffer): LoginStep {
    let request: Request;
    try {
      request = requestOf(bytes);
    } catch (error) {
      if (!(error instanceof MalformedError) || this.frames > 1) throw error;
      return failure('the first frame is not a Kafka request: GSSAPI without a handshake is not supported');
    }
    if (request.api.key === ApiKey.SaslHandshake) return this.handleHandshake(request);
    if (request.api.key !== ApiKey.ApiVersions) {
      return failure(
        `the client sent ${request.api.name} before authenticating: set the client's security.protocol`,
      );
    }
    if (state.name === 'handshake') return failure('the client sent ApiVersions twice', { isDelayed: false });
    const isServed = servesApiVersions(request.version);
    const draft = isServed
      ? this.deps.apiVersions(bodyOf(request, ApiVersionsRequest), request.version, this.deps.info)
      : unsupportedApiVersions();
    const answer = responseTo(isServed ? request : { ...request, version: 0 }, ApiVersionsResponse, draft);
    this.state = draft.errorCode === ErrorCode.NONE ? { name: 'handshake' } : state;
    return { kind: 'answer', answer };
  }

  private handleHandshake(request: Request): LoginStep {
    const { mechanism } = bodyOf(request, SaslHandshakeRequest);
    const enabled = this.deps.sasl.mechanisms.get(mechanism);
    const mechanisms = [...this.deps.sasl.mechanisms.keys()];
    const errorCode = enabled === undefined ? ErrorCode.UNSUPPORTED_SASL_MECHANISM : ErrorCode.NONE;
    const answer = responseTo(request, SaslHandshakeResponse, { errorCode, mechanisms });
    if (enabled === undefined) {
      const reason = `the mechanism ${shownName(mechanism)} is not in sasl.enabled.mechanisms`;
      return failure(reason, this.first === undefined ? { answer } : { isDelayed: false });
    }
    const { server, maxSessionMs } = enabled;
    this.state =
      this.first === undefined || this.first.mechanism === mechanism
        ? { name: 'exchange', mechanism, server: server.start(), maxSessionMs, isBare: request.version === 0 }
        : { name: 'other mechanism', mechanism };
    return { kind: 'answer', answer };
  }

  private authenticate(state: Exchange, request: Request): LoginStep {
    if (request.api.key === ApiKey.SaslAuthenticate) {
      return this.exchange(state, bodyOf(request, SaslAuthenticateRequest).authBytes, request);
    }
    return failure(`the client sent ${request.api.name} during authentication`, {
      answer: illegalStateResponse(request),
    });
  }

  /** `request` is the request that carried the token; undefined for a raw token. */
  private exchange(state: Exchange, token: Buffer, request?: Request): LoginStep {
    const refuse = (reason: string, errorMessage: string): LoginFailure => {
      const draft = { errorCode: ErrorCode.SASL_AUTHENTICATION_FAILED, errorMessage, authBytes: NO_BYTES };
      // Always delay. Apache closes immediately on a wrong raw SCRAM token, which lets password guessing
      // avoid the delay.
      return failure(reason, { answer: request && responseTo(request, SaslAuthenticateResponse, draft) });
    };
    const { first } = this;
    const step = state.server.step(token);
    if (step.kind === 'failed') {
      return refuse(step.reason, step.message ?? invalidCredentials(state.mechanism, first !== undefined));
    }
    if (step.kind === 'done' && first !== undefined && first.user !== step.identity.name) {
      return refuse(
        `${shownName(first.user)} tried to re-authenticate as ${shownName(step.identity.name)}`,
        `Cannot change principals during re-authentication from User.${first.user}: User.${step.identity.name}`,
      );
    }
    const sessionLifetimeMs = step.kind === 'done' ? this.begin(state, step.identity) : 0;
    const draft = { errorCode: ErrorCode.NONE, errorMessage: '', authBytes: step.bytes, sessionLifetimeMs };
    const answer = request ? responseTo(request, SaslAuthenticateResponse, draft) : frame([step.bytes]);
    this.state = step.kind === 'done' ? { name: 'in' } : state;
    return { kind: 'answer', answer };
  }

  /** Starts the session and returns its lifetime; 0 if it never expires. */
  private begin({ mechanism, maxSessionMs }: Exchange, identity: SaslIdentity): number {
    const { clock, info } = this.deps;
    this.first ??= { mechanism, user: identity.name };
    info.principal = `User:${identity.name}`;
    info.isByToken = identity.isToken;
    const limits = [
      ...(maxSessionMs > 0 ? [maxSessionMs] : []),
      ...(identity.expiresAtMs === undefined ? [] : [identity.expiresAtMs - clock.nowMs()]),
    ];
    const lifetimeMs = Math.max(0, Math.floor(Math.min(Number.MAX_SAFE_INTEGER, ...limits)));
    this.endsAtMs = limits.length === 0 ? undefined : clock.monotonicMs() + lifetimeMs;
    return limits.length === 0 ? 0 : lifetimeMs;
  }
}

/** Builds the failure for an oversized authentication frame, from its first bytes. */
export function oversized(start: Buffer, { maxFrameBytes }: ListenerSasl): LoginFailure {
  const speaksTls = start.length >= 2 && start.readUInt16BE(0) === 0x1603;
  const hint = start.length < 4 ? '' : otherProtocolHint(start.readInt32BE(0));
  return failure(
    speaksTls
      ? "the client uses TLS, but this listener does not: set the client's security.protocol"
      : `a frame is longer than sasl.server.max.receive.size (${maxFrameBytes})${hint}`,
  );
}

function failure(
  reason: string,
  { answer, isDelayed = true }: Partial<Pick<LoginFailure, 'answer' | 'isDelayed'>> = {},
): LoginFailure {
  return { kind: 'failed', reason, answer, isDelayed };
}

function requestOf(bytes: Buffer): Request {
  const reader = new ByteReader(bytes);
  const { header, api } = readRequestHeader(reader);
  if (api === undefined) throw new MalformedError('an unknown API');
  return { api, version: header.requestApiVersion, correlationId: header.correlationId, reader };
}

function bodyOf<Q extends Message>({ version, reader }: Request, message: Q): Infer<Q> {
  if (version < 0 || version > message.versions.max) throw new MalformedError('an unknown version');
  return message.at(version).read(reader) as Infer<Q>;
}

function responseTo<R extends Message>(request: Request, message: R, draft: Draft<R>): Buffer[] {
  const { api, version, correlationId } = request;
  const writer = new ByteWriter();
  ResponseHeader.at(api.responseHeaderVersion(version)).write(writer, { correlationId });
  message.at(version).write(writer, draft);
  return frame(writer.chunks());
}

/**
 * Apache parses any request here, to return an error per item. From unauthenticated clients, this parses only
 * authentication requests and a short Metadata request: kafkajs mistakes a rejected OAUTHBEARER token for
 * success, and notices only from this response.
 */
function illegalStateResponse(request: Request): Buffer[] | undefined {
  const errorCode = ErrorCode.ILLEGAL_SASL_STATE;
  if (request.api.key === ApiKey.SaslHandshake) {
    bodyOf(request, SaslHandshakeRequest);
    return responseTo(request, SaslHandshakeResponse, { errorCode, mechanisms: [] });
  }
  if (request.api.key === ApiKey.Metadata && request.reader.remaining <= MAX_REFUSED_BYTES) {
    const asked = bodyOf(request, MetadataRequest).topics ?? [];
    const topics = asked.map(({ name, topicId }) => ({
      errorCode,
      name: name ?? '',
      topicId,
      partitions: [],
    }));
    return responseTo(request, MetadataResponse, { brokers: [], topics });
  }
  if (request.api.key !== ApiKey.ApiVersions || !servesApiVersions(request.version)) return undefined;
  return responseTo(request, ApiVersionsResponse, { errorCode, apiKeys: [] });
}
