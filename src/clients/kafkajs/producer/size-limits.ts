import { getOrPut } from '../../../base/collections.ts';
import {
  DescribeConfigsRequest,
  DescribeConfigsResponse,
} from '../../../wire/kafka/messages/32-describe-configs.ts';
import { BATCH_OVERHEAD, type CompressionName } from '../../../wire/kafka/records/batch.ts';
import type { Cluster } from '../../kafka/cluster/cluster.ts';
import { isRetriable, throwIfError } from '../../kafka/common/kafka-error.ts';
import { lengthOf, PreparedRecord, type Receipt } from '../../kafka/producer/state/prepared-record.ts';
import { ProducerBatch } from '../../kafka/producer/state/producer-batch.ts';
import { ConfigResourceTypes } from '../types/constants.ts';

type Bytes = Buffer | string | null;

export interface Content {
  readonly key: Bytes;
  readonly value: Bytes;
  readonly headers: readonly { readonly key: string; readonly value: Bytes }[];
}

const SETTING = 'max.message.bytes';
/** Smaller messages are assumed to fit every topic, so that their producers request no limits. */
const SMALL_BYTES = 1000;
/** Upper bounds of the length fields and other fixed parts. */
const RECORD_OVERHEAD = 36;
const HEADER_OVERHEAD = 10;
const NO_RECEIPT: Receipt = { acknowledged: () => undefined, failed: () => undefined };

/** An upper bound of the uncompressed size of a message in a batch. */
export function maxBytesOf({ key, value, headers }: Content): number {
  let bytes = RECORD_OVERHEAD + lengthOf(key) + lengthOf(value);
  for (const header of headers) bytes += HEADER_OVERHEAD + lengthOf(header.key) + lengthOf(header.value);
  return bytes;
}

/**
 * The `max.message.bytes` of topics. The native producer splits a batch that is too large, and would write the messages
 * around an oversized one. The broker's error does not say whether the batch or one message exceeds the limit.
 */
export class SizeLimits {
  private readonly cluster: Cluster;
  private readonly limits = new Map<string, number>();
  private readonly lookups = new Map<string, Promise<void>>();

  constructor(cluster: Cluster) {
    this.cluster = cluster;
  }

  /** Whether a message of this size needs no {@link refresh} and no {@link isTooLarge}. */
  surelyFits(topic: string, maxBytes: number): boolean {
    return BATCH_OVERHEAD + maxBytes <= (this.limits.get(topic) ?? SMALL_BYTES);
  }

  /** Whether the broker would reject a batch with only this message. False if the limit is unknown. */
  isTooLarge(topic: string, content: Content, compression: CompressionName): boolean {
    const limit = this.limits.get(topic);
    if (limit === undefined || this.surelyFits(topic, maxBytesOf(content))) return false;
    const place = { topic, partition: 0, timestamp: 0 };
    const format = { compression, compressionLevel: undefined, transactional: false };
    const batch = new ProducerBatch(place, Buffer.alloc(BATCH_OVERHEAD), 0, format);
    batch.append(new PreparedRecord(place, content, NO_RECEIPT, 0));
    batch.seal();
    return batch.sizeBytes > limit;
  }

  /** Never rejects: without a limit, the broker decides. Concurrent calls share the request. */
  refresh(topic: string): Promise<void> {
    return getOrPut(this.lookups, topic, () => this.request(topic).finally(() => this.lookups.delete(topic)));
  }

  /** Called when a broker rejects a message as too large, because a limit may have been lowered. */
  clear(): void {
    this.limits.clear();
  }

  private async request(topic: string): Promise<void> {
    try {
      const { results } = await this.cluster.request(
        'any',
        { request: DescribeConfigsRequest, response: DescribeConfigsResponse },
        {
          resources: [
            { resourceType: ConfigResourceTypes.TOPIC, resourceName: topic, configurationKeys: [SETTING] },
          ],
        },
        { isHedged: true },
      );
      for (const { errorCode } of results) throwIfError(errorCode, `topic ${topic}`);
      const value = results[0]?.configs.find(({ name }) => name === SETTING)?.value;
      this.limits.set(topic, Number(value ?? Number.POSITIVE_INFINITY));
    } catch (error) {
      if (isRetriable(error) || this.cluster.isClosed) {
        this.limits.delete(topic);
        return;
      }
      this.limits.set(topic, Number.POSITIVE_INFINITY);
      this.cluster.env.log.warn(
        `cannot read ${SETTING}, so a send with an oversized message can be partly written: allow DescribeConfigs on the topic`,
        { topic, error },
      );
    }
  }
}
