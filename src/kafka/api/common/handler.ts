import type { Draft, Infer, Message } from '../../../wire/kafka/schema/index.ts';
import type { Authorizer } from '../../authorizer/access.ts';
import type { ReadRoom } from '../../log/common/read-memory-budget.ts';
import type { RequestMeter } from '../../quota/request-meter.ts';

/** The connection that a request arrived on. */
export interface ConnectionInfo {
  /** Unique within this broker process. */
  readonly id: number;
  /** Name of the accepting listener, such as `PLAINTEXT`. It selects the addresses in responses. */
  readonly listenerName: string;
  readonly securityProtocol: string;
  readonly clientHost: string;
  readonly clientPort: number;
  /** `User:ANONYMOUS` without authentication. Set before any request other than authentication is handled. */
  principal: string;
  /** Whether the client authenticated with a delegation token. `principal` is then the token's owner. */
  isByToken?: boolean;
  /** The software name and version from the client's ApiVersions request (KIP-511). */
  clientSoftware: { name: string; version: string };
  /** Set by quotas: no further request is handled before this monotonic time. */
  mutedUntilMs?: number | undefined;
  /** Whether the next request has already arrived and is a Produce request. */
  isProduceQueued?: boolean;
  /** Set by OffsetCommit once the latest request has reached the coordinator, so that the next cannot overtake it. */
  isCommitAppended?: boolean;
  /** Called once, when the connection closes. */
  readonly closeListeners: Set<() => void>;
}

/** The header fields and context of a request. */
export interface RequestContext {
  readonly apiKey: number;
  readonly apiVersion: number;
  readonly correlationId: number;
  readonly clientId: string | null;
  readonly connection: ConnectionInfo;
  /** Monotonic time at which the request was fully received. */
  readonly receivedMs: number;
  /** Size of the request frame. */
  readonly requestBytes: number;
  /** Memory and file slices that the response may hold until it is sent. */
  readonly room?: ReadRoom | undefined;
  /** @internal Records usage against the client's quotas. Absent if the broker has no quotas. */
  readonly meter?: RequestMeter | undefined;
  /** @internal Consulted through `may`. Absent unless `authorizer.class.name` is set. */
  readonly authorizer?: Authorizer | undefined;
  /** @internal Frees the memory budget of a Produce request whose response no longer needs its records. */
  readonly onStored?: (() => void) | undefined;
}

/** Handler result: the client expects no response (acks=0). */
export const noResponse: unique symbol = Symbol('no response');
/**
 * Handler result: close the connection without a response. This is how an acks=0 error reaches the client.
 */
export const closeConnection: unique symbol = Symbol('close connection');

export type HandlerResult<R> = R | typeof noResponse | typeof closeConnection;

/** The broker's implementation of one API. */
export interface Handler {
  readonly request: Message;
  readonly response: Message;
  /** Supported version range, as advertised by ApiVersions. */
  readonly minVersion: number;
  readonly maxVersion: number;
  /** The `minVersion` that applies without `streamkeeper.kafka.version=4.3`. Present only with that setting. */
  readonly defaultMinVersion?: number;
  /**
   * The first version that is served only if `streamkeeper.api.versions` is 4.3. If it is `minVersion`, that
   * applies to the whole API.
   */
  readonly kafka4From?: number | undefined;
  /**
   * Handles one request and returns the response draft, synchronously if possible. The connection's next
   * request waits for it. An exception is a bug: it is logged and the connection is closed.
   */
  handle(request: unknown, context: RequestContext): HandlerReturn<unknown>;
}

export type HandlerReturn<R> = HandlerResult<R> | Promise<HandlerResult<R>>;

export interface HandlerSpec<Q extends Message, R extends Message> {
  readonly request: Q;
  readonly response: R;
  readonly versions: readonly [min: number, max: number];
  /** See {@link Handler.kafka4From}. */
  readonly kafka4From?: number;
  readonly handle: (request: Infer<Q>, context: RequestContext) => HandlerReturn<Draft<R>>;
}

/** Declares a handler, inferring its types from the message schemas. */
export function handler<Q extends Message, R extends Message>(spec: HandlerSpec<Q, R>): Handler {
  return {
    request: spec.request,
    response: spec.response,
    minVersion: spec.versions[0],
    maxVersion: spec.versions[1],
    kafka4From: spec.kafka4From,
    // The server decodes with `request`, so the value has its type.
    handle: (request, context) => spec.handle(request as Infer<Q>, context),
  };
}

/** Limits handlers to the versions that a value of `streamkeeper.api.versions` allows. */
export function handlersFor(apiVersions: string, handlers: readonly Handler[]): readonly Handler[] {
  if (apiVersions === '4.3') return handlers;
  return handlers.flatMap((each) => {
    const maxVersion = Math.min(each.maxVersion, (each.kafka4From ?? Number.POSITIVE_INFINITY) - 1);
    return maxVersion < each.minVersion ? [] : [{ ...each, maxVersion }];
  });
}

/** Raises the oldest versions that handlers serve. `minVersions` is by API key. */
export function withoutOldVersions(
  handlers: readonly Handler[],
  minVersions: ReadonlyMap<number | undefined, number>,
): readonly Handler[] {
  return handlers.map((each) => ({
    ...each,
    minVersion: minVersions.get(each.request.key) ?? each.minVersion,
    defaultMinVersion: each.minVersion,
  }));
}
