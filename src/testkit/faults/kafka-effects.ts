import { isPromise } from '../../base/realm.ts';
import type { Env } from '../../env/env.ts';
import {
  closeConnection,
  type HandlerReturn,
  noResponse,
  type RequestContext,
} from '../../kafka/api/common/handler.ts';
import { type Api, ApiKey } from '../../wire/kafka/apis.ts';
import type { FaultHost } from '../common/fault-host.ts';
import type { BrokerInternals } from '../requests/broker-internals.ts';
import type { RequestFilter } from '../requests/request-filter.ts';
import {
  type DecodedRequest,
  hasField,
  rolesOfApi,
  type Struct,
  type Subject,
} from '../requests/subjects.ts';
import { ErrorResponse } from './error-response.ts';
import type { FaultRegistry, KafkaEffect, KafkaRule, When } from './fault-registry.ts';
import { forgettingOthers, isAboutSession, isWithinSession } from './fetch-sessions.ts';
import { expireMembers } from './group-expiry.ts';

/** Per-connection fault state. */
export interface ConnectionState {
  /** A request was dropped, so no later request may be handled. */
  isCut: boolean;
  /** Resolves when no Produce request is held any longer. */
  ahead: Promise<void> | undefined;
}

/** The context of a request that passes through the faults. */
export interface FaultContext {
  readonly host: FaultHost;
  readonly book: FaultRegistry;
  readonly brokers: BrokerInternals;
  /** The broker's environment. */
  readonly env: Env;
  readonly broker: number;
  readonly context: RequestContext;
  readonly line: ConnectionState;
}

interface Hit extends FaultContext {
  readonly rule: KafkaRule;
  readonly asked: DecodedRequest;
  readonly chosen: readonly Subject[];
  /** Passes the request to the remaining faults and then to the broker. */
  next(rest?: Struct): HandlerReturn<unknown>;
}

/**
 * Whether an effect applies to an API. Moving a leader needs partitions, and expiring a session needs a
 * member.
 */
export function canApply(effect: KafkaEffect, api: Api): boolean {
  if (isAboutSession(effect)) return api.key === ApiKey.Fetch;
  if (effect.kind === 'moveLeader') return rolesOfApi(api).has('partition');
  if (effect.kind !== 'expireSession') return true;
  const { fields } = api.request;
  // A joining member has no session yet.
  return 'groupId' in fields && 'memberId' in fields && api.key !== ApiKey.JoinGroup;
}

/** Whether an applicable fault would affect this request. If not, the request must not count as a hit. */
export function hasEffectOn(
  { effect, filter }: KafkaRule,
  asked: DecodedRequest,
  chosen: readonly Subject[],
): boolean {
  const { request } = asked;
  if (isAboutSession(effect)) return isWithinSession(request);
  if (effect.kind === 'error') return new ErrorResponse(asked, filter, effect.code).hasPlace;
  if (effect.kind === 'moveLeader') return chosen.some(({ partition }) => partition !== undefined);
  if (effect.kind !== 'expireSession') return true;
  return request.memberEpoch !== 0 && Boolean(request.memberId) && Boolean(request.groupId);
}

export function apply(hit: Hit): HandlerReturn<unknown> {
  const { rule, next, host, broker } = hit;
  const { effect, fault } = rule;
  switch (effect.kind) {
    case 'error':
      return completed(
        hit,
        respondWithError(hit.asked, { filter: rule.filter, ...effect }, next, () => cut(hit)),
      );
    case 'disconnect':
      return completed(hit, effect.when === 'before' ? cut(hit) : then(next(), () => cut(hit)));
    case 'throttle':
      return completed(hit, throttled(hit, effect.ms));
    case 'delay':
      if (effect.when === 'after') return then(next(), (reply) => delayed(hit, effect.ms, () => reply));
      return delayed(hit, effect.ms, next);
    case 'blackHole':
      hit.line.isCut = true;
      return swallowed(hit);
    case 'dropResponse':
      return then(next(), (reply) => (reply === noResponse ? completed(hit, reply) : swallowed(hit)));
    case 'killBroker': {
      // The response may arrive after the fault is lifted, when this broker id may belong to the next test.
      const kill = (reply: unknown) =>
        effect.when === 'after' && fault.isLifted
          ? completed(hit, reply)
          : afterEvent(hit, host.killBroker(broker), () => cut(hit));
      // Deferred, so that the broker is not killed in the middle of a turn.
      return then(effect.when === 'before' ? Promise.resolve() : Promise.resolve(next()), kill);
    }
    case 'moveLeader':
      return afterEvent(hit, moveLeaders(hit), next);
    case 'expireSession': {
      const { groupId, memberId } = hit.asked.request;
      return afterEvent(
        hit,
        expireMembers(hit.brokers, { group: String(groupId), memberId: String(memberId) }),
        next,
      );
    }
    case 'diskFull': {
      const full = hit.book.addFullDisk({ broker });
      fault.hold(() => full.lift());
      return completed(hit, next());
    }
  }
}

function then(
  reply: HandlerReturn<unknown>,
  next: (reply: unknown) => HandlerReturn<unknown>,
): HandlerReturn<unknown> {
  return isPromise(reply) ? reply.then(next) : next(reply);
}

function completed({ rule }: Hit, reply: HandlerReturn<unknown>): HandlerReturn<unknown> {
  return then(reply, (result) => {
    rule.fault.complete();
    return result;
  });
}

function cut({ line }: Hit): typeof closeConnection {
  line.isCut = true;
  return closeConnection;
}

/** The request continues even if the fault fails. The failure is reported through `hit` and the log. */
async function afterEvent(
  { rule }: Hit,
  event: Promise<unknown>,
  next: () => HandlerReturn<unknown>,
): Promise<unknown> {
  await event.then(
    () => rule.fault.complete(),
    (error: unknown) => rule.fault.fail(error),
  );
  return next();
}

async function moveLeaders({ host, chosen }: Hit): Promise<void> {
  for (const { topic, partition } of chosen) {
    if (topic !== undefined && partition !== undefined) await host.moveLeader(topic, partition);
  }
}

/** Responds with an error for the part of a request that the filter selects. `next` serves the rest. */
export function respondWithError(
  asked: DecodedRequest,
  { filter, code, when }: { readonly filter: RequestFilter; readonly code: number; readonly when: When },
  next: (request: Struct) => HandlerReturn<unknown>,
  disconnect: () => typeof closeConnection,
): HandlerReturn<unknown> {
  const { api, request } = asked;
  const error = new ErrorResponse(asked, filter, code);
  const reply = (served: unknown): unknown => {
    // With acks=0, errors are signaled by closing the connection.
    if (api.key === ApiKey.Produce && request.acks === 0) return disconnect();
    return typeof served === 'symbol' ? served : error.response(served as Struct | undefined);
  };
  const isFetch = api.key === ApiKey.Fetch || api.key === ApiKey.ShareFetch;
  // A fetch that returns an error does not wait for records.
  const promptly = (fetch: Struct): Struct => (isFetch ? { ...fetch, maxWaitMs: 0 } : fetch);
  if (when === 'after') return then(next(promptly(request)), reply);
  const isShared = api.key === ApiKey.ShareFetch || api.key === ApiKey.ShareAcknowledge;
  // The share session epoch must advance with every request that gets per-partition results.
  const rest = error.rest() ?? (isShared && !error.isOfWhole ? { ...request, topics: [] } : undefined);
  if (rest === undefined) return reply(undefined);
  return then(next(promptly(api.key === ApiKey.ShareFetch ? forgettingOthers(request, rest) : rest)), reply);
}

/** `clean()` outlasts this much of a throttle, so that the application keeps its connections. */
const AWAITED_THROTTLE_MS = 15_000;

/** Throttles like a quota (KIP-219): the response is sent at once and the next request waits. */
function throttled(
  { asked, book, broker, brokers, context, env, next }: Hit,
  throttleTimeMs: number,
): HandlerReturn<unknown> {
  const { connection } = context;
  const mute = (): void => {
    if (brokers.senderOf(context) !== 'clients')
      book.impair({ broker }, throttleTimeMs - AWAITED_THROTTLE_MS);
    connection.mutedUntilMs = Math.max(
      connection.mutedUntilMs ?? 0,
      env.clock.monotonicMs() + throttleTimeMs,
    );
  };
  // Mute now, because later Produce requests are processed before this one completes.
  if (asked.api.key === ApiKey.Produce) mute();
  return then(next(), (reply) => {
    if (asked.api.key !== ApiKey.Produce) mute();
    const canReport = hasField(asked.api.response.fields, 'throttleTimeMs', asked.version);
    return canReport && typeof reply === 'object' ? { ...reply, throttleTimeMs } : reply;
  });
}

/** A delayed request is handled even if its client has timed out, as on a slow network. */
async function delayed(hit: Hit, ms: number, next: () => HandlerReturn<unknown>): Promise<unknown> {
  const { fault } = hit.rule;
  const ending = await new Promise((resolve) => {
    const timer = hit.env.timers.after(ms, () => {
      forget();
      resolve('go on');
    });
    const forget = fault.hold((how) => {
      timer.cancel();
      resolve(how);
    });
    fault.complete();
  });
  return ending === 'go on' && hit.host.isRunning({ role: 'broker', id: hit.broker }) ? next() : cut(hit);
}

/** Never responds. Responses are sent in order, so this also blocks all later ones on the connection. */
function swallowed({ rule: { fault }, context: { connection } }: Hit): Promise<typeof closeConnection> {
  return new Promise((resolve) => {
    const forget = fault.hold(() => resolve(closeConnection));
    connection.closeListeners.add(() => {
      forget();
      resolve(closeConnection);
    });
    fault.complete();
  });
}
