import { getOrPut } from '../../base/collections.ts';
import { RefusalLog } from '../../base/refusal-log.ts';
import { quantilesOf, type Summary } from '../../base/summary.ts';
import type { Clock } from '../../env/clock.ts';
import type { Env } from '../../env/env.ts';
import { type Api, ApiKey } from '../../wire/kafka/apis.ts';
import type { Fields, Message } from '../../wire/kafka/schema/index.ts';
import { type FieldPath, type Visit, visitorOfFields } from '../../wire/kafka/schema/struct-code.ts';
import { inVersions } from '../../wire/kafka/schema/version-range.ts';
import type { ConnectionInfo } from '../api/common/handler.ts';
import { CLIENT_ID_LENGTH } from './request-log.ts';
import { isFromFollower } from './request-throttle.ts';

/** Counts of the error codes in responses. */
interface ErrorCounts {
  none: number;
  readonly others: Map<number, number>;
}

/** Takes a draft that has already been encoded, and therefore matches its schema. */
type ErrorCounter = Visit<ErrorCounts>;

/** Counts every error code in a response, including NONE, like Apache's `errorCounts`. */
function errorCounterOf({ fields }: Message, version: number): ErrorCounter {
  return visitorOfFields(pathsOfCodes(fields, version), countCode);
}

function pathsOfCodes(fields: Fields, version: number): FieldPath[] {
  return Object.entries<Fields[string]>(fields).flatMap(([name, { type, versions }]) => {
    if (!inVersions(versions, version)) return [];
    if (name === 'errorCode' || name === 'partitionErrorCode') return { name };
    if (typeof type === 'string' || type.kind !== 'array' || typeof type.of === 'string') return [];
    const within = pathsOfCodes(type.of.fields, version);
    return within.length === 0 ? [] : { name, within };
  });
}

function countCode(code: unknown, counts: ErrorCounts): void {
  if (code === 0 || typeof code !== 'number') counts.none += 1;
  else counts.others.set(code, (counts.others.get(code) ?? 0) + 1);
}

/** Timings of one request, on the monotonic clock. A connection reuses these objects. */
export class RequestTrace {
  /** Undefined if the dispatcher has not decoded the request. */
  api: Api | undefined;
  version = 0;
  clientId: string | null = null;
  bytes = 0;
  isFromFollower = false;
  /** How long the client allows the request to wait. */
  wantedWaitMs = 0;
  throttleMs = 0;
  /** When the request had been read and its connection was free to handle it. */
  arrivedMs = 0;
  beganMs = 0;
  /** When the handler returned, possibly with a promise. */
  handledMs = 0;
  readyMs = 0;
  leavingMs = 0;

  begin(api: Api, version: number, clientId: string | null, request: unknown): void {
    this.api = api;
    this.version = version;
    this.clientId = clientId;
    this.throttleMs = 0;
    this.isFromFollower = api.key === ApiKey.Fetch && isFromFollower(request);
    if (api.key === ApiKey.Fetch || api.key === ApiKey.ShareFetch) {
      this.wantedWaitMs = Math.max(0, (request as { maxWaitMs: number }).maxWaitMs);
    } else {
      const waitsForMembers = api.key === ApiKey.JoinGroup || api.key === ApiKey.SyncGroup;
      this.wantedWaitMs = waitsForMembers ? Number.POSITIVE_INFINITY : 0;
    }
  }
}

const COLUMN = {
  total: 0,
  requestQueue: 1,
  local: 2,
  remote: 3,
  responseQueue: 4,
  responseSend: 5,
  throttle: 6,
  bytes: 7,
} as const;
const WIDTH = 8;
const ROWS = 1024;
/**
 * Request rate above which timings are sampled. Otherwise the rows would cover less than a second, and
 * writing them would reduce throughput.
 */
const BUSY_PER_SECOND = 2000;
/** A prime, so that sampling does not align with a client that sends a few requests at a time. */
const BUSY_STRIDE = 17;
/** More versions than any API has. */
const VERSIONS = 32;

/** Statistics for one request type. */
export class RequestKind {
  readonly name: string;
  readonly byVersion: Float64Array<ArrayBuffer> = new Float64Array(VERSIONS);
  readonly errors: ErrorCounts = { none: 0, others: new Map() };
  readonly errorCounters: ErrorCounter[] = [];
  /** Requests remaining until the next sample. */
  private untilRow = 1;
  private stride = 1;
  private secondBeganMs = 0;
  private countOfSecond = 0;
  private rows = 0;
  /** One row per recent request, which is cheaper to write than a summary per column. */
  private latest: Float64Array | undefined;

  constructor(name: string) {
    this.name = name;
  }

  add(trace: RequestTrace, clock: Clock): void {
    this.byVersion[trace.version] = (this.byVersion[trace.version] ?? 0) + 1;
    if (--this.untilRow === 0) this.sample(trace, clock.monotonicMs());
  }

  private sample(trace: RequestTrace, nowMs: number): void {
    this.writeRow(trace, nowMs);
    this.countOfSecond += this.stride;
    const passedMs = nowMs - this.secondBeganMs;
    if (passedMs >= 1000) {
      this.stride = (this.countOfSecond * 1000) / passedMs > BUSY_PER_SECOND ? BUSY_STRIDE : 1;
      this.secondBeganMs = nowMs;
      this.countOfSecond = 0;
    }
    this.untilRow = this.stride;
  }

  private writeRow(trace: RequestTrace, sentMs: number): void {
    this.latest ??= new Float64Array(ROWS * WIDTH);
    const { latest } = this;
    const row = (this.rows++ % ROWS) * WIDTH;
    latest[row + COLUMN.total] = sentMs - trace.arrivedMs;
    latest[row + COLUMN.requestQueue] = trace.beganMs - trace.arrivedMs;
    latest[row + COLUMN.local] = trace.handledMs - trace.beganMs;
    latest[row + COLUMN.remote] = trace.readyMs - trace.handledMs;
    latest[row + COLUMN.responseQueue] = trace.leavingMs - trace.readyMs;
    latest[row + COLUMN.responseSend] = sentMs - trace.leavingMs;
    latest[row + COLUMN.throttle] = trace.throttleMs;
    latest[row + COLUMN.bytes] = trace.bytes;
  }

  column(name: keyof typeof COLUMN): Pick<Summary, 'count' | 'quantiles'> {
    const { byVersion, rows, latest } = this;
    return {
      count: byVersion.reduce((sum, count) => sum + count),
      quantiles(fractions) {
        const values = new Float64Array(Math.min(rows, ROWS));
        const column = COLUMN[name];
        for (let row = 0; row < values.length; row++) values[row] = latest?.[row * WIDTH + column] ?? 0;
        return quantilesOf(values, fractions);
      },
    };
  }
}

/** An admitted connection, as seen by metrics. */
interface ServedConnection {
  readonly info: ConnectionInfo;
  readonly queued: { readonly requests: number; readonly responses: number };
}

/** Counts the requests and connections of a broker, and logs requests that are slow. */
export class RequestCounts {
  slowRequests = 0;
  /** `streamkeeper.slow.request.ms` */
  slowMs = -1;
  readonly connections: Set<ServedConnection> = new Set();
  /** By listener. */
  readonly accepted: Map<string, { count: number }> = new Map();
  private readonly env: Pick<Env, 'clock'>;
  private readonly slowLog: RefusalLog;
  /** Whether a metrics endpoint exists. Without one, timings are not recorded. */
  private readonly isScraped: boolean;
  /** By API key. */
  private readonly byKey: RequestKind[] = [new RequestKind('Produce'), new RequestKind('Fetch')];
  private readonly consumerFetches = new RequestKind('FetchConsumer');
  private readonly followerFetches = new RequestKind('FetchFollower');

  constructor(env: Pick<Env, 'clock' | 'log'>, isScraped: boolean) {
    this.env = env;
    this.slowLog = new RefusalLog(env);
    this.isScraped = isScraped;
  }

  get kinds(): RequestKind[] {
    return [...Object.values(this.byKey), this.consumerFetches, this.followerFetches];
  }

  connected(connection: ServedConnection): void {
    this.connections.add(connection);
    getOrPut(this.accepted, connection.info.listenerName, () => ({ count: 0 })).count += 1;
  }

  /** Counts the error codes of an encoded response. */
  countErrors(api: Api, response: Message, version: number, draft: unknown): void {
    if (!this.isScraped) return;
    const kind = this.kindOf(api);
    kind.errorCounters[version] ??= errorCounterOf(response, version);
    kind.errorCounters[version](draft, kind.errors);
  }

  /** Called when the socket has accepted the response, or there is none to send. */
  completed(trace: RequestTrace, connection: ConnectionInfo): void {
    const { api } = trace;
    if (api === undefined) return;
    trace.api = undefined;
    const excusedMs = Math.min(trace.wantedWaitMs, trace.readyMs - trace.handledMs);
    if (this.slowMs >= 0 && trace.readyMs - trace.arrivedMs - excusedMs >= this.slowMs) {
      this.logSlowRequest(api, trace, connection);
    }
    if (!this.isScraped) return;
    const { clock } = this.env;
    this.kindOf(api).add(trace, clock);
    if (api.key !== ApiKey.Fetch) return;
    (trace.isFromFollower ? this.followerFetches : this.consumerFetches).add(trace, clock);
  }

  private kindOf(api: Api): RequestKind {
    return this.byKey[api.key] ?? this.addKind(api);
  }

  private addKind({ key, name }: Api): RequestKind {
    this.byKey[key] = new RequestKind(name);
    return this.byKey[key];
  }

  private logSlowRequest(api: Api, trace: RequestTrace, connection: ConnectionInfo): void {
    this.slowRequests += 1;
    this.slowLog.warn('a request was slow', {
      request: api.name,
      apiVersion: trace.version,
      clientId: trace.clientId?.slice(0, CLIENT_ID_LENGTH),
      client: `${connection.clientHost}:${connection.clientPort}`,
      principal: connection.principal,
      requestBytes: trace.bytes,
      queueMs: Math.round(trace.beganMs - trace.arrivedMs),
      localMs: Math.round(trace.handledMs - trace.beganMs),
      remoteMs: Math.round(trace.readyMs - trace.handledMs),
      'streamkeeper.slow.request.ms': this.slowMs,
    });
  }
}
