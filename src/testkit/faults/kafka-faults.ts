import type { Env } from '../../env/env.ts';
import { type Answer, type ConnectionInfo, closeConnection } from '../../kafka/api/common/handler.ts';
import type { RequestInterceptor } from '../../kafka/network/request-dispatcher.ts';
import { ApiKey } from '../../wire/kafka/apis.ts';
import type { FaultHost } from '../common/fault-host.ts';
import type { BrokerInsides } from '../requests/broker-insides.ts';
import { fitsHead, fitsSubject, rolesIn } from '../requests/request-filter.ts';
import { rolesOfApi, type Struct, subjectsOf } from '../requests/subjects.ts';
import { type FaultBook, type KafkaRule, strikes } from './fault-book.ts';
import {
  isAboutSession,
  isWithinSession,
  NO_SUCH_SESSION,
  ShareSessions,
  withoutSession,
} from './fetch-sessions.ts';
import { canStrike, hasEffectOn, type Line, type Passage, strike } from './kafka-effects.ts';

/** Puts the requests that come to brokers through the faults that choose them, the one that was set first outermost. */
export class KafkaFaults {
  readonly #host: FaultHost;
  readonly #book: FaultBook;
  readonly #brokers: BrokerInsides;

  constructor(host: FaultHost, book: FaultBook, brokers: BrokerInsides) {
    this.#host = host;
    this.#book = book;
    this.#brokers = brokers;
  }

  /** For one life of a broker, with whose timers all that is delayed ends. */
  interceptor(broker: number, env: Env): RequestInterceptor {
    const lines = new WeakMap<ConnectionInfo, Line>();
    const shareSessions = new WeakMap<Line, ShareSessions>();
    const [host, book, brokers] = [this.#host, this.#book, this.#brokers];
    return (given, context, next) => {
      const { apiKey, connection } = context;
      const line = lines.get(connection) ?? { isCut: false, ahead: undefined };
      lines.set(connection, line);
      let request = given as Struct;
      if (apiKey === ApiKey.ShareFetch) {
        const sessions = shareSessions.get(line) ?? new ShareSessions();
        shareSessions.set(line, sessions);
        request = sessions.inFull(request);
      }
      const passage: Passage = { host, book, brokers, env, broker, context, line };
      const serve = (rest: Struct) => next(rest);
      if (apiKey === ApiKey.Produce) return this.#inOrder(passage, request, serve);
      if (apiKey === ApiKey.Fetch) return this.#fetch(passage, request, serve);
      return this.#through(this.#rulesFor(passage, request), passage, request, serve);
    };
  }

  /** Those that may choose a request, as far as can be told without its body. */
  #rulesFor({ broker, context }: Passage, request: Struct): readonly KafkaRule[] {
    const rules = this.#book.kafka;
    if (rules.length === 0) return rules;
    const seen = this.#brokers.see(broker, request, context);
    const { api } = this.#brokers.asked(broker, request, context);
    const roles = rolesOfApi(api);
    return rules.filter(
      ({ fault, filter, effect }) =>
        fault.isActive &&
        fitsHead(filter, seen) &&
        canStrike(effect, api) &&
        rolesIn(filter).every((role) => roles.has(role)),
    );
  }

  #through(
    rules: readonly KafkaRule[],
    passage: Passage,
    request: Struct,
    serve: (request: Struct) => Answer<unknown>,
  ): Answer<unknown> {
    if (rules.length === 0) return serve(request);
    const { broker, context } = passage;
    const asked = this.#brokers.asked(broker, request, context);
    const subjects = subjectsOf(asked);
    for (const [index, rule] of rules.entries()) {
      const chosen = subjects.filter((subject) => fitsSubject(rule.filter, subject));
      if (chosen.length === 0 || !rule.fault.isActive) continue;
      if (!hasEffectOn(rule, asked, chosen)) continue;
      if (!strikes(rule, this.#brokers.see(broker, request, context))) continue;
      const next = (rest = request) => this.#through(rules.slice(index + 1), passage, rest, serve);
      return strike({ ...passage, rule, asked, chosen, next });
    }
    return serve(request);
  }

  /** A broker takes up a producer's next request while it has not answered the last. None may overtake one that is held back. */
  #inOrder(passage: Passage, request: Struct, serve: (request: Struct) => Answer<unknown>): Answer<unknown> {
    const { line } = passage;
    if (line.ahead === undefined && !line.isCut && this.#book.kafka.length === 0) return serve(request);
    let hasPassed = false;
    let letNextGo = (): void => {};
    const pass = (): void => {
      hasPassed = true;
      letNextGo();
    };
    const run = (): Answer<unknown> =>
      line.isCut
        ? closeConnection
        : this.#through(this.#rulesFor(passage, request), passage, request, (rest) => {
            pass();
            return serve(rest);
          });
    const answer = line.ahead === undefined ? run() : line.ahead.then(run);
    if (hasPassed || !(answer instanceof Promise)) return answer;
    const turn = new Promise<void>((resolve) => {
      letNextGo = resolve;
    }).then(() => {
      if (line.ahead === turn) line.ahead = undefined;
    });
    line.ahead = turn;
    return answer.finally(pass);
  }

  #fetch(passage: Passage, request: Struct, serve: (request: Struct) => Answer<unknown>): Answer<unknown> {
    const known = this.#book.kafka;
    const inFull = (rules: readonly KafkaRule[], fetch: Struct, rest: typeof serve): Answer<unknown> => {
      const needsPartitions = rules.some(
        ({ filter, effect }) =>
          !isAboutSession(effect) &&
          (rolesIn(filter).length > 0 ||
            filter.where !== undefined ||
            ['error', 'moveLeader'].includes(effect.kind)),
      );
      if (!needsPartitions) return this.#through(rules, passage, fetch, rest);
      return isWithinSession(fetch)
        ? NO_SUCH_SESSION
        : this.#through(rules, passage, withoutSession(fetch), rest);
    };
    // A consumer's Fetch waits at the broker nearly always. Without a second look the first records would get by every new fault.
    const serveWatchfully = (fetch: Struct): Answer<unknown> => {
      const answer = serve(fetch);
      if (!(answer instanceof Promise)) return answer;
      return answer.then((late) => {
        if (this.#book.kafka === known) return late;
        const newer = this.#rulesFor(passage, fetch).filter((rule) => !known.includes(rule));
        if (newer.length === 0) return late;
        return inFull(newer, fetch, (rest) => (rest === fetch ? late : serve({ ...rest, maxWaitMs: 0 })));
      });
    };
    return inFull(this.#rulesFor(passage, request), request, serveWatchfully);
  }
}
