import type { Admin } from '../../../clients/kafka/admin/admin.ts';
import { describeClusterWithTopics } from '../../../clients/kafka/admin/cluster-topics.ts';
import { partitionKey } from '../../../clients/kafka/admin/item-results.ts';
import { KafkaError } from '../../../clients/kafka/common/kafka-error.ts';
import type { Env } from '../../../env/env.ts';
import type { Rates, Throughput } from '../../api/overview.ts';
import { toFailure } from '../common/console-error.ts';

const MIN_PAUSE_MS = 900;
/** Limits sampling to a tenth of the time, regardless of cluster size and number of viewers. */
const PAUSE_PER_WORK = 9;
const MAX_PAUSE_MS = 30_000;
/** After a gap this long, the history is discarded, because a rate over it would be meaningless. */
const GAP_MS = 2 * MAX_PAUSE_MS;
const MAX_RATES = 150;
const TIMEOUT_MS = 3000;

/** End offsets and sizes of the leaders' logs, by partition. */
interface Sample extends Pick<Throughput, 'sizes' | 'failure'> {
  readonly atMs: number;
  readonly offsets: ReadonlyMap<string, number>;
  readonly bytes: ReadonlyMap<string, number>;
}

/**
 * Computes the write rate of user topics from end offsets and log sizes, so no broker metrics are needed.
 * Page requests trigger the sampling.
 */
export class ThroughputSampler {
  private readonly clock: Env['clock'];
  private last: Sample | undefined;
  private rates: readonly Rates[] = [];
  private result: Promise<Throughput> | undefined;
  private nextAtMs = 0;

  constructor(clock: Env['clock']) {
    this.clock = clock;
  }

  read(admin: Admin, signal: AbortSignal): Promise<Throughput> {
    const beganMs = this.clock.monotonicMs();
    if (this.result !== undefined && beganMs < this.nextAtMs) return this.result;
    this.nextAtMs = Number.POSITIVE_INFINITY;
    this.result = this.sample(admin, signal)
      .then((sample) => this.add(sample))
      .finally(() => {
        const nowMs = this.clock.monotonicMs();
        // Time spent waiting for an unreachable broker does not count as work.
        const workMs = nowMs - beganMs < TIMEOUT_MS ? nowMs - beganMs : TIMEOUT_MS / PAUSE_PER_WORK;
        const pauseMs = Math.max(MIN_PAUSE_MS, workMs * PAUSE_PER_WORK);
        this.nextAtMs = nowMs + Math.min(MAX_PAUSE_MS, pauseMs);
      });
    return this.result;
  }

  private add(sample: Sample): Throughput {
    const { last } = this;
    this.last = sample;
    if (last === undefined || sample.atMs - last.atMs > GAP_MS) this.rates = [];
    else {
      const seconds = (sample.atMs - last.atMs) / 1000;
      const rates = {
        atMs: sample.atMs,
        recordsPerSecond: growth(last.offsets, sample.offsets) / seconds,
        bytesPerSecond: growth(last.bytes, sample.bytes) / seconds,
      };
      this.rates = [...this.rates, rates].slice(-MAX_RATES);
    }
    return { rates: this.rates, sizes: sample.sizes, failure: sample.failure };
  }

  private async sample(admin: Admin, signal: AbortSignal): Promise<Sample> {
    const { brokers, topics } = await describeClusterWithTopics(admin, { signal });
    const led = [...topics].flatMap(([topic, { partitions }]) =>
      partitions.flatMap(({ partition, leader }) =>
        leader < 0 ? [] : [{ topic, partition, leader, at: 'latest' as const }],
      ),
    );
    const atMs = this.clock.monotonicMs();
    const options = { signal, timeoutMs: TIMEOUT_MS };
    const [ends, directories] = await Promise.all([
      admin.listOffsets(led, options).settled(),
      admin
        .describeLogDirs(
          brokers.map(({ id }) => id),
          options,
        )
        .settled(),
    ]);
    const leaders = new Map(led.map((each) => [partitionKey(each), each.leader]));
    const [offsets, bytes] = [new Map<string, number>(), new Map<string, number>()];
    const sizes: { id: number; bytes: number }[] = [];
    let error: KafkaError | undefined;
    for (const [key, end] of ends) {
      if (end instanceof KafkaError) error ??= end;
      else offsets.set(key, end.offset);
    }
    for (const [id, found] of directories) {
      if (found instanceof KafkaError) {
        error ??= found;
        continue;
      }
      const replicas = found.flatMap((directory) => directory.replicas);
      sizes.push({ id, bytes: replicas.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) });
      for (const replica of replicas) {
        const key = partitionKey(replica);
        // The key includes the broker id, because replica sizes differ and a new leader must not be compared
        // with the old one.
        if (leaders.get(key) === id && !replica.isFuture) bytes.set(`${key}@${id}`, replica.sizeBytes);
      }
    }
    return { atMs, offsets, bytes, sizes, failure: error === undefined ? null : toFailure(error) };
  }
}

/**
 * Sums the growth per partition, so that a truncated, deleted or unreachable partition does not reduce the
 * total.
 */
function growth(before: ReadonlyMap<string, number>, now: ReadonlyMap<string, number>): number {
  let sum = 0;
  for (const [key, value] of now) sum += Math.max(0, value - (before.get(key) ?? value));
  return sum;
}
