import { getOrPut } from '../../../src/base/collections.ts';
import { ApiKey, apis } from '../../../src/wire/kafka/apis.ts';
import type { FetchRequest, FetchResponse } from '../../../src/wire/kafka/messages/01-fetch.ts';
import type { Infer } from '../../../src/wire/kafka/schema/index.ts';
import type { Exchange } from './client-process.ts';

const WINDOW_MS = 1000;
/** For the calls of the program itself, and for first retries, which may be immediate. */
const BURST = 60;
/** A client may have several retry loops for one request type, such as one for each partition. */
const LOOPS = 4;
/** These are only sent again because something else has failed, so they count with or without an error. */
const LOOKUPS: ReadonlySet<number> = new Set([ApiKey.Metadata, ApiKey.FindCoordinator, ApiKey.ApiVersions]);

function hasError(value: unknown): boolean {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return false;
  return Object.entries(value).some(([name, inner]) =>
    /^(e|\w+E)rrorCode$/.test(name)
      ? inner !== 0 && inner !== undefined
      : name !== 'records' && hasError(inner),
  );
}

/** A consumer sends its next fetch at once, so a broker that has no records must wait, if the fetch asks for that. */
function isFetchWithoutWait({ apiKey, request, response }: Exchange, tookMs: number): boolean {
  if (apiKey !== ApiKey.Fetch || tookMs >= 1) return false;
  const { minBytes, maxWaitMs } = request as Infer<typeof FetchRequest>;
  if (minBytes <= 0 || maxWaitMs <= 1) return false;
  const topics = (response as Partial<Infer<typeof FetchResponse>> | undefined)?.responses;
  return topics?.every(({ partitions }) => partitions.every(({ records }) => !records?.length)) === true;
}

/** The rule that a client which makes no progress sends a bounded number of requests, by process, broker and request type. */
export class RequestRate {
  private readonly times = new Map<string, number[]>();

  /** A restarted process looks its topics up again, which is not a retry. */
  restarted(name: string): void {
    for (const key of this.times.keys()) if (key.startsWith(`${name} `)) this.times.delete(key);
  }

  /** Returns what is wrong, or undefined. */
  see(exchange: Exchange, receivedMs: number, nowMs: number): string | undefined {
    const { process, broker, apiKey, response } = exchange;
    if (!LOOKUPS.has(apiKey) && !hasError(response) && !isFetchWithoutWait(exchange, nowMs - receivedMs))
      return undefined;
    const times = getOrPut(this.times, `${process.name} ${broker} ${apiKey}`, () => []);
    times.push(nowMs);
    while ((times[0] ?? nowMs) <= nowMs - WINDOW_MS) times.shift();
    const limit = BURST + (LOOPS * WINDOW_MS) / process.retryBackoffMs;
    if (times.length <= limit) return undefined;
    const requests = `${times.length} ${apis.get(apiKey)?.name} requests to broker${broker}`;
    return `${process.name} sent ${requests} within ${WINDOW_MS} ms, with a backoff of ${process.retryBackoffMs} ms`;
  }
}
