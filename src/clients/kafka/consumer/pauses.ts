import { type Duration, millisecondsOf } from '../../../base/duration.ts';
import { type OptionNames, warnOfUnknown } from '../../../base/unknown-options.ts';
import type { TopicPartition } from '../cluster/cluster-metadata.ts';
import { KafkaError } from '../common/kafka-error.ts';
import type { Fetcher } from './fetch/fetcher.ts';
import type { AssignedPartition } from './state/assigned-partition.ts';
import type { ConsumerContext } from './state/consumer-ports.ts';

export interface PauseOptions {
  /** They are resumed after so long, unless `pause` or `resume` is called for them before. Default: never. */
  readonly resumeAfter?: Duration;
}

const PAUSE_OPTIONS: OptionNames<PauseOptions> = { resumeAfter: true };
const MAX_TIMER_MS = 0x7fff_ffff;

/**
 * Holds partitions back, until further notice or for a time.
 * @internal
 */
export class Pauses {
  private readonly context: ConsumerContext;
  private readonly fetcher: Fetcher;
  /** On the monotonic clock. */
  private readonly endsMs = new Map<AssignedPartition, number>();

  constructor(context: ConsumerContext, fetcher: Fetcher) {
    this.context = context;
    this.fetcher = fetcher;
  }

  pause(partitions: readonly TopicPartition[], options: PauseOptions): void {
    const { cluster, subscription } = this.context;
    warnOfUnknown(cluster.env.log, 'pause', options, PAUSE_OPTIONS);
    const forMs = lengthOf(options);
    for (const one of listOf(partitions)) {
      const partition = subscription.get(one);
      partition.paused = true;
      if (forMs === undefined) this.endsMs.delete(partition);
      else this.endsMs.set(partition, cluster.env.clock.monotonicMs() + forMs);
    }
    if (forMs !== undefined) this.context.drive();
    // Who waits for a deserializer to be done with one of these goes on to the others.
    this.context.wake();
  }

  resume(partitions: readonly TopicPartition[]): void {
    for (const one of listOf(partitions)) {
      const partition = this.context.subscription.get(one);
      partition.paused = false;
      this.endsMs.delete(partition);
      this.fetcher.enqueueIfReady(partition);
    }
    this.context.wake();
    this.context.drive();
  }

  /** Resumes those whose time is over, and asks for a look when the next one's is. */
  advance(): void {
    for (const [partition, endMs] of this.endsMs) {
      const leftMs = endMs - this.context.cluster.env.clock.monotonicMs();
      if (partition.gone) this.endsMs.delete(partition);
      else if (leftMs <= 0) this.resume([partition]);
      else this.context.drive(Math.min(leftMs, MAX_TIMER_MS));
    }
  }
}

function listOf(partitions: readonly TopicPartition[]): readonly TopicPartition[] {
  if (Symbol.iterator in Object(partitions)) return partitions;
  throw new KafkaError('INVALID_ARGUMENT', 'the partitions are not a list: give [{ topic, partition }]');
}

function lengthOf({ resumeAfter }: PauseOptions): number | undefined {
  try {
    return resumeAfter === undefined ? undefined : millisecondsOf(resumeAfter, 'resumeAfter');
  } catch (cause) {
    if (!(cause instanceof RangeError)) throw cause;
    throw new KafkaError('INVALID_ARGUMENT', cause.message, { cause });
  }
}
