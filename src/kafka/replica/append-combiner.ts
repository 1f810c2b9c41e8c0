import { getOrPut } from '../../base/collections.ts';
import type { Timers } from '../../env/timers.ts';
import type { Appended, Appends } from './appends.ts';
import type { PartitionAppend, PartitionAppended, PartitionSource } from './delayed-produce.ts';
import { isRefused, type Partition } from './partition/partition.ts';

/** Up to this size, a batch costs little more than reaching its partition's state and file. */
const SMALL_BATCH_BYTES = 4096;
/** Collecting ends at this many batches, which bounds the time that appending them blocks the event loop. */
const MAX_BATCHES = 1000;

/** Receives a request's results in the turn of its appends, and waits for storage and replication. */
type Complete = (appended: Appended[]) => PartitionAppended[] | Promise<PartitionAppended[]>;

interface Request {
  readonly acks: number;
  readonly appends: readonly PartitionAppend[];
  readonly appended: Appended[];
  readonly finish: () => void;
  readonly fail: (error: unknown) => void;
}

interface Batch {
  readonly request: Request;
  readonly index: number;
  readonly append: PartitionAppend;
}

/** Whether a request has small batches for several partitions, as from a producer of keyed records. */
export function hasSmallBatches(appends: readonly PartitionAppend[]): boolean {
  const bytes = appends.reduce((sum, { records }) => sum + records.length, 0);
  return appends.length > 1 && bytes <= appends.length * SMALL_BATCH_BYTES;
}

/**
 * Collects the Produce requests that the sockets already hold, and appends their batches one partition at a
 * time, in the order of arrival. A partition's batches then share one file write, and its state is loaded into
 * the CPU cache once. Nothing waits for a timer, or for a request that has not been sent.
 */
export class AppendCombiner {
  private readonly timers: Timers;
  private readonly partitions: PartitionSource;
  private readonly appends: Appends;
  private requests: Request[] = [];
  private batchCount = 0;

  constructor(timers: Timers, partitions: PartitionSource, appends: Appends) {
    this.timers = timers;
    this.partitions = partitions;
    this.appends = appends;
  }

  add(acks: number, appends: readonly PartitionAppend[], complete: Complete): Promise<PartitionAppended[]> {
    return new Promise((resolve, fail) => {
      const appended = new Array<Appended>(appends.length);
      const request: Request = { acks, appends, appended, finish: () => resolve(complete(appended)), fail };
      this.batchCount += appends.length;
      this.requests.push(request);
      if (this.batchCount >= MAX_BATCHES) this.flushFor(appends);
      // The event loop reads the sockets between the two calls.
      else if (this.requests.length === 1) this.timers.soon(() => this.timers.soon(() => this.flush()));
    });
  }

  /**
   * Flushes while a request is being handled: it has filled the combiner, or bypasses it and must not overtake it.
   * Each batch is charged to its own client's quota, and not to this request's as well.
   */
  flushFor([first]: readonly PartitionAppend[]): void {
    if (first === undefined || this.requests.length === 0) return;
    if (first.meter === undefined) this.flush();
    else first.meter.excluding(() => this.flush());
  }

  /** Appends what has been collected. */
  flush(): void {
    const { requests } = this;
    if (requests.length === 0) return;
    this.requests = [];
    this.batchCount = 0;
    try {
      this.appendAll(requests);
      for (const request of requests) request.finish();
    } catch (error) {
      for (const request of requests) request.fail(error);
    }
  }

  private appendAll(requests: readonly Request[]): void {
    const batchesByPartition = new Map<Partition, Batch[]>();
    for (const request of requests) {
      request.appends.forEach((append, index) => {
        // A single request has no writes to share.
        const partition = requests.length > 1 ? this.partitions.lookup(append.topicPartition) : undefined;
        if (partition === undefined || isRefused(partition))
          request.appended[index] = this.appends.append(request.acks, append);
        else getOrPut(batchesByPartition, partition, () => []).push({ request, index, append });
      });
    }
    for (const [partition, batches] of batchesByPartition) this.appendToPartition(partition, batches);
  }

  private appendToPartition({ localLog }: Partition, batches: readonly Batch[]): void {
    const appendBatches = (): void => {
      for (const { request, index, append } of batches)
        request.appended[index] = this.appends.append(request.acks, append);
    };
    if (localLog === undefined || batches.length === 1) appendBatches();
    else localLog.writes.inOneWrite(appendBatches);
  }
}
