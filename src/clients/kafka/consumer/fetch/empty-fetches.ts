import { ErrorCode } from '../../../../wire/kafka/errors.ts';
import type { FetchResponse } from '../../../../wire/kafka/messages/01-fetch.ts';
import type { Infer } from '../../../../wire/kafka/schema/index.ts';
import type { ConsumerContext } from '../state/consumer-ports.ts';
import type { PendingFetch } from './pending-fetch.ts';

/** Records of the broker's other partitions are delayed by this much at most. */
const MIN_INTERVAL_MS = 100;
/** The high watermark of a new leader or a follower can lag for a moment. */
const MAX_ABOVE_END = 2;
/** Streamkeeper's brokers end a few fetches early on purpose, after a partition has left the fetch session. */
const MAX_UNEXPLAINED = 20;

/**
 * Prevents a busy loop of fetches that return at once without records. Apache's brokers do not delay a fetch above the
 * high watermark or the last stable offset.
 */
export class EmptyFetches {
  private readonly context: ConsumerContext;
  /** Consecutive early and empty responses, by broker. */
  private readonly counts = new Map<number, number>();

  constructor(context: ConsumerContext) {
    this.context = context;
  }

  /** Counts a response that has been applied to its partitions. Returns the delay before the broker's next fetch. */
  backoffMs(nodeId: number, fetch: PendingFetch, response: Infer<typeof FetchResponse>): number {
    const { settings, cluster } = this.context;
    const delayMs =
      fetch.startMs + Math.min(fetch.maxWaitMs, MIN_INTERVAL_MS) - cluster.env.clock.monotonicMs();
    const isEarly = delayMs > 0 && settings.fetchMinBytes > 0 && isEmpty(response);
    const count = isEarly ? (this.counts.get(nodeId) ?? 0) + 1 : 0;
    this.counts.set(nodeId, count);
    if (count <= MAX_ABOVE_END) return 0;
    const end = settings.isolationLevel === 'read_committed' ? 'lastStableOffset' : 'highWatermark';
    const isAboveEnd = fetch.requested.some(
      ({ assigned }) => assigned[end] >= 0 && assigned.fetchOffset > assigned[end],
    );
    return isAboveEnd || count > MAX_UNEXPLAINED ? delayMs : 0;
  }
}

function isEmpty({ responses }: Infer<typeof FetchResponse>): boolean {
  return responses.every(({ partitions }) =>
    partitions.every(({ errorCode, records }) => errorCode === ErrorCode.NONE && !records?.length),
  );
}
