import {
  closeConnection,
  type HandlerReturn,
  noResponse,
  type RequestContext,
} from '../../kafka/api/common/handler.ts';
import type { RequestInterceptor } from '../../kafka/network/request-dispatcher.ts';
import type { BrokerInternals } from '../requests/broker-internals.ts';
import { fitsWhere, listOf } from '../requests/choices.ts';
import { fitsHead, fitsSubject, type RequestFilter, type SeenRequest } from '../requests/request-filter.ts';
import {
  type DecodedRequest,
  responseSubjectsOf,
  type Struct,
  type Subject,
  subjectsOf,
} from '../requests/subjects.ts';
import { type Done, REPLAYED, type Recorded, type Recording } from './recording.ts';

export interface Limits {
  readonly maxRequests: number;
  readonly maxBytes: number;
}

/** Keeps the newest requests, while it is told to. */
export class TrafficLog {
  readonly #monotonicMs: () => number;
  readonly #brokers: BrokerInternals;
  #running: { readonly filter: RequestFilter; readonly limits: Limits } | undefined;
  /** With their bytes, the oldest first. */
  readonly #kept = new Map<Recorded, number>();
  /** Of the last recording; unknown of one from a file. */
  #filter: RequestFilter | undefined;
  #isBegun = false;
  #failure: Error | undefined;
  #bytes = 0;
  #dropped = 0;
  #topicNames = new Map<string, string>();
  #beganMs: number | undefined;
  #order = 0;
  readonly #underWay = new WeakMap<RequestContext, { recorded: Recorded; asked: DecodedRequest }>();

  constructor(monotonicMs: () => number, brokers: BrokerInternals) {
    this.#monotonicMs = monotonicMs;
    this.#brokers = brokers;
  }

  /** Throws where none was begun: an assertion that nothing was sent would hold for ever. */
  get recording(): Recording {
    if (!this.#isBegun) throw new Error('no traffic has been recorded: call traffic.record() first');
    if (this.#failure !== undefined) throw this.#failure;
    const requests = [...this.#kept.keys()].sort((a, b) => a.atMs - b.atMs);
    return { requests, topicNames: this.#topicNames, dropped: this.#dropped };
  }

  start(filter: RequestFilter, limits: Limits): void {
    this.clear();
    this.#isBegun = true;
    this.#filter = filter;
    this.#running = { filter, limits };
  }

  /** Throws for requests that the recording leaves out: an assertion that none was sent would hold for ever. */
  checkCovers({ api, from }: RequestFilter): void {
    const recorded = this.#filter;
    if (recorded === undefined) return;
    const lacking = <T>(asked: readonly T[], kept: readonly T[]) =>
      asked.find((each) => !kept.includes(each));
    const left =
      lacking(listOf(api, 'api'), listOf(recorded.api ?? api, 'api')) ??
      lacking(listOf(from, 'from'), listOf(recorded.from ?? 'clients', 'from'));
    if (left !== undefined)
      throw new Error(`the recording leaves out '${left}': name it in traffic.record()`);
  }

  stop(): void {
    this.#running = undefined;
  }

  clear(): void {
    this.stop();
    this.#isBegun = false;
    this.#filter = undefined;
    this.#failure = undefined;
    this.#kept.clear();
    this.#bytes = 0;
    this.#dropped = 0;
    this.#topicNames = new Map();
    this.#beganMs = undefined;
  }

  replaceBy({ requests, topicNames, dropped }: Recording): void {
    this.clear();
    this.#isBegun = true;
    for (const recorded of requests) this.#kept.set(recorded, 0);
    this.#topicNames = new Map(topicNames);
    this.#dropped = dropped;
  }

  /** Before the faults: sees what clients ask and hear. */
  outside(broker: number): RequestInterceptor {
    return (request, given, next) => {
      const filter = this.#running?.filter;
      if (filter === undefined) return next();
      const seen = this.#brokers.see(broker, request, given);
      if (!fitsHead(filter, seen)) return next();
      const asked = this.#noting(this.#brokers.asked(broker, request, given));
      const fits = (subjects: Subject[]) => subjects.some((subject) => fitsSubject(filter, subject));
      const isNamed = fits(subjectsOf(asked));
      // Within a session only the answer tells which partitions a request was about.
      if (!isNamed && seen.api !== 'Fetch' && seen.api !== 'ShareFetch') return next();
      if (!this.#isChosen(filter, seen)) return next();
      const { api, version, clientId, from } = seen;
      const recorded: Recorded = {
        api,
        version,
        broker,
        clientId,
        from,
        atMs: this.#nowMs(),
        // Now, for a broker writes offsets into the records that it has received.
        request: copyOf(asked.api.request.at(version).encode(request)),
        response: undefined,
        outcome: 'waiting',
        done: undefined,
      };
      if (isNamed) this.#keep(recorded);
      // Without room for slices of files, records that are fetched are in memory.
      const context = { ...given, room: undefined };
      this.#underWay.set(context, { recorded, asked });
      return observing(next(request, context), (answer) => {
        if (!isNamed) {
          if (this.#running?.filter !== filter || typeof answer === 'symbol') return;
          if (!fits(responseSubjectsOf(asked, answer as Struct))) return;
          this.#keep(recorded);
        }
        recorded.outcome =
          answer === closeConnection ? 'cut' : answer === noResponse ? 'unanswered' : 'answered';
        recorded.response = this.#encoded(recorded, asked, answer);
      });
    };
  }

  /** Behind the faults: sees what brokers do. */
  inside(): RequestInterceptor {
    return (request, context, next) => {
      const { recorded, asked } = this.#underWay.get(context) ?? {};
      if (recorded === undefined || asked === undefined || !REPLAYED.has(recorded.api)) return next();
      const { image } = this.#brokers.metadataOf(recorded.broker);
      const names = new Set(subjectsOf(asked).flatMap(({ topic }) => topic ?? []));
      const done: Done = {
        order: this.#order++,
        atMs: this.#nowMs(),
        request:
          request === asked.request ? undefined : copyOf(asked.api.request.at(asked.version).encode(request)),
        response: undefined,
        topics: [...names].map((name) => [name, image.topic(name)?.partitions.size ?? 0]),
      };
      recorded.done = done;
      this.#count(recorded, done.request);
      return observing(next(), (answer) => {
        done.response = this.#encoded(recorded, asked, answer);
      });
    };
  }

  /** A `where` that throws ends the recording, and not the client's connection. */
  #isChosen({ where }: RequestFilter, seen: SeenRequest): boolean {
    try {
      return fitsWhere(where, seen);
    } catch (cause) {
      const reason = cause instanceof Error ? cause.message : String(cause);
      this.#failure = new Error(`the where of traffic.record has failed: ${reason}`, { cause });
      this.stop();
      return false;
    }
  }

  #keep(recorded: Recorded): void {
    this.#kept.set(recorded, 0);
    this.#count(recorded, recorded.request);
  }

  #encoded(recorded: Recorded, asked: DecodedRequest, answer: unknown): Buffer | undefined {
    if (typeof answer === 'symbol') return undefined;
    // For the names of its topics.
    responseSubjectsOf(asked, answer as Struct);
    const bytes = copyOf(asked.api.response.at(asked.version).encode(answer));
    this.#count(recorded, bytes);
    return bytes;
  }

  /** Ids are told by their names when their topics are long gone. */
  #noting(asked: DecodedRequest): DecodedRequest {
    const topicName = (id: string): string | undefined => {
      const name = asked.topicName(id);
      if (name !== undefined) this.#topicNames.set(id, name);
      return name;
    };
    return { ...asked, topicName };
  }

  #count(recorded: Recorded, added: Buffer | undefined): void {
    const before = this.#kept.get(recorded);
    if (before === undefined || added === undefined) return;
    this.#kept.set(recorded, before + added.length);
    this.#bytes += added.length;
    const limits = this.#running?.limits;
    if (limits === undefined) return;
    for (const [oldest, bytes] of this.#kept) {
      if (this.#kept.size <= limits.maxRequests && this.#bytes <= limits.maxBytes) break;
      this.#kept.delete(oldest);
      this.#bytes -= bytes;
      this.#dropped++;
    }
  }

  #nowMs(): number {
    const nowMs = this.#monotonicMs();
    this.#beganMs ??= nowMs;
    return Math.round((nowMs - this.#beganMs) * 1000) / 1000;
  }
}

/** What an encoder gives may be a view of a much larger buffer, or of one that changes. */
const copyOf = (bytes: Buffer): Buffer => Buffer.from(bytes);

function observing(
  answer: HandlerReturn<unknown>,
  observe: (answer: unknown) => void,
): HandlerReturn<unknown> {
  const seen = (result: unknown): unknown => {
    observe(result);
    return result;
  };
  return answer instanceof Promise ? answer.then(seen) : seen(answer);
}
