import type { SimRandom } from '../../../../src/env/sim/sim-random.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { batchesIn, type RecordBatch } from '../../../../src/wire/kafka/records/batch.ts';
import { buildBatch } from '../../../../src/wire/kafka/records/builder.ts';
import { type TopicPartition, topicPartitionKey } from '../../../../src/wire/kafka/topic-partition.ts';
import { Fetch, ListOffsets, Produce } from '../../../support/kafka/pairs.ts';
import { InvariantViolation } from '../../invariant.ts';
import { recordsIn } from '../reader.ts';
import type { Site } from '../site.ts';
import { type Contents, RECORD_OR_ERROR, type Reading } from './contents.ts';

interface Sent {
  readonly key: string;
  readonly value: string;
  /** Its position among the sent records. */
  readonly timestamp: number;
}

type Acknowledged = Sent & { readonly offset: number };

/** The records of a user topic's partition. */
export class TopicContents implements Contents {
  readonly target: TopicPartition;
  private readonly site: Site;
  private readonly random: SimRandom;
  private readonly isCompacted: boolean;
  private readonly sent: Sent[] = [];
  private readonly acknowledged: Acknowledged[] = [];

  constructor(site: Site, random: SimRandom, target: TopicPartition, isCompacted: boolean) {
    this.site = site;
    this.random = random;
    this.target = target;
    this.isCompacted = isCompacted;
  }

  async write(): Promise<boolean> {
    const { site, random, target, sent } = this;
    const batch = Array.from({ length: 1 + random.below(3) }, (_, index) => {
      const timestamp = sent.length + index;
      const key = random.chance(0.3) ? 'repeated' : `key ${timestamp}`;
      return { key, value: `${timestamp}`.padEnd(random.below(150), '.'), timestamp };
    });
    sent.push(...batch);
    const records = buildBatch(
      batch.map(({ key, value, timestamp }) => ({
        key: Buffer.from(key),
        value: Buffer.from(value),
        timestamp,
      })),
    );
    const topicData = [{ name: target.topic, partitionData: [{ index: target.partition, records }] }];
    const { leader } = site.stateOf(target);
    const response = await site.route.call(leader, Produce, 9, { acks: -1, timeoutMs: 3000, topicData });
    const result = response?.responses[0]?.partitionResponses[0];
    if (result?.errorCode !== ErrorCode.NONE) return false;
    this.acknowledged.push(...batch.map((each, index) => ({ ...each, offset: result.baseOffset + index })));
    return true;
  }

  /** Also reads from a few random offsets and times, which the broker finds through its indexes. */
  async read(broker: number): Promise<Reading> {
    const due = this.acknowledged.filter(
      ({ key, timestamp }) =>
        !this.isCompacted || this.sent.findLast((each) => each.key === key)?.timestamp === timestamp,
    );
    const reading = await this.consume(broker, 0, due);
    if (reading.outcome === 'early end') return reading;
    for (let round = 0; round < 4; round++) {
      const rest = due.slice(this.random.below(due.length));
      const [first] = rest;
      if (first === undefined) break;
      const partial = await this.consume(broker, first.offset, rest);
      if (partial.outcome === 'early end') return partial;
      await this.searchByTime(broker, first);
    }
    return reading;
  }

  private async consume(broker: number, from: number, due: readonly Acknowledged[]): Promise<Reading> {
    const left = [...due];
    for (let position = from; left[0] !== undefined; ) {
      const before = position;
      const { batches, isError } = await this.fetch(broker, position);
      for (const batch of batches) {
        for (const { offset, value } of recordsIn(batch.bytes())) {
          const next: Acknowledged | undefined = left[0];
          if (next === undefined || offset < next.offset) continue;
          if (offset > next.offset || value !== next.value)
            throw this.violation(
              broker,
              `returns offset ${offset} (${value}) in place of ${next.offset} (${next.value})`,
            );
          left.shift();
        }
        position = Math.max(position, batch.nextOffset);
      }
      if (left[0] !== undefined && (isError || position === before))
        return { outcome: isError ? 'error' : 'early end', stoppedAt: left[0].offset };
    }
    return { outcome: 'complete' };
  }

  private async fetch(
    broker: number,
    fetchOffset: number,
  ): Promise<{ batches: RecordBatch[]; isError: boolean }> {
    const { topic, partition } = this.target;
    const partitions = [{ partition, fetchOffset, partitionMaxBytes: 1 + this.random.below(8000) }];
    const request = { maxWaitMs: 10, minBytes: 1, topics: [{ topic, partitions }], forgottenTopicsData: [] };
    const answer = (await this.site.route.call(broker, Fetch, 11, request))?.responses[0]?.partitions[0];
    // An application does not see OFFSET_OUT_OF_RANGE: its consumer resets the position.
    if (answer?.errorCode !== ErrorCode.NONE)
      return { batches: [], isError: answer?.errorCode !== ErrorCode.OFFSET_OUT_OF_RANGE };
    const batches = [...batchesIn(answer.records ?? Buffer.alloc(0))];
    // Most clients verify no checksum.
    if (!batches.every((batch) => batch.isValid()))
      throw this.violation(broker, `returns a damaged batch from offset ${fetchOffset}`);
    return { batches, isError: false };
  }

  private async searchByTime(broker: number, { timestamp, offset }: Acknowledged): Promise<void> {
    const { topic: name, partition: partitionIndex } = this.target;
    const topics = [{ name, partitions: [{ partitionIndex, timestamp }] }];
    const response = await this.site.route.call(broker, ListOffsets, 5, {
      replicaId: -1,
      isolationLevel: 0,
      topics,
    });
    const answer = response?.topics[0]?.partitions[0];
    if (answer?.errorCode === ErrorCode.NONE && answer.offset !== offset)
      throw this.violation(broker, `finds offset ${answer.offset} for the timestamp of offset ${offset}`);
  }

  private violation(broker: number, text: string): InvariantViolation {
    return new InvariantViolation(
      RECORD_OR_ERROR,
      `${topicPartitionKey(this.target)} on broker ${broker} ${text}`,
    );
  }
}
