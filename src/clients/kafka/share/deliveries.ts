import { Condition } from '../../../base/condition.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { KafkaError } from '../common/kafka-error.ts';
import type { RawRecord } from '../consumer/fetch/record-decoder.ts';
import { areSyncRules } from '../consumer/fetch/record-factory.ts';
import type { ConsumerRecord } from '../consumer/state/consumer-record.ts';
import { Acknowledgements } from './acknowledgements.ts';
import {
  type AcquiredBatch,
  type AcquiredRecords,
  offsetsIn,
  readAcquired,
  readAcquiredBy,
} from './acquired-records.ts';
import { CompletedFetch, parseFetch } from './completed-fetch.ts';
import { DeliveryQueue } from './delivery-queue.ts';
import { LockRenewals } from './lock-renewals.ts';
import { ShareFetcher } from './share-fetcher.ts';
import type { ShareMember } from './share-member.ts';
import type { AcknowledgementResult, ShareConsumerSettings } from './share-options.ts';
import type { Origin } from './share-partition.ts';
import { ShareTraces } from './share-traces.ts';

/** The default of `group.share.record.lock.duration.ms`, used until a broker has reported its own value. */
const DEFAULT_LOCK_TIMEOUT_MS = 30_000;

/** Holds a share consumer's records from fetch to delivery, and sends their acknowledgements. */
export class Deliveries<K, V> {
  /** Notified when records or errors have arrived, or locks may have changed. */
  readonly condition: Condition;
  readonly fetcher: ShareFetcher;
  readonly queue: DeliveryQueue<K, V>;
  readonly counts = { records: 0, bytes: 0, acknowledgementsSent: 0, acknowledgementsFailed: 0 };
  private readonly cluster: Cluster;
  private readonly settings: ShareConsumerSettings<K, V>;
  private readonly member: ShareMember;
  private readonly renewals: LockRenewals<K, V>;
  private readonly traces: ShareTraces;
  /** Records of other topics are released when they arrive. */
  private topics: readonly string[] = [];
  private error: KafkaError | undefined;
  private hasWarnedOfLateRecords = false;
  private closing: Promise<void> | undefined;

  /** `isReading`: whether the program has asked for records within `maxPollIntervalMs`. */
  constructor(
    cluster: Cluster,
    settings: ShareConsumerSettings<K, V>,
    member: ShareMember,
    isReading: () => boolean,
  ) {
    this.cluster = cluster;
    this.settings = settings;
    this.member = member;
    this.condition = new Condition(cluster.env.timers);
    this.traces = new ShareTraces(cluster.settings.clientId, settings.groupId);
    this.queue = new DeliveryQueue({
      isHeld: (origin) => this.fetcher.holds(origin),
      onLate: () => this.warnOfLateRecords(),
    });
    this.renewals = new LockRenewals({
      env: cluster.env,
      queue: this.queue,
      lockTimeoutMs: () => this.lockTimeoutMs,
      isWanted: isReading,
      send: (renewal) => this.fetcher.acknowledge([renewal], true),
      onSettled: () => this.condition.notifyAll(),
    });
    this.fetcher = new ShareFetcher(cluster, {
      ...settings,
      memberId: member.id,
      assignment: () => member.assignment,
      isSubscribed: (topic) => this.topics.includes(topic),
      onAcquired: (batch) => this.acquired(batch),
      onError: (error) => this.failed(error),
    });
  }

  get lockTimeoutMs(): number {
    return this.fetcher.lockTimeoutMs ?? DEFAULT_LOCK_TIMEOUT_MS;
  }

  /** Releases the records of all other topics, both buffered ones and those from fetches in flight. */
  keepOnly(topics: readonly string[]): void {
    this.topics = topics;
    this.send(
      this.queue.release((topic) => topics.includes(topic), this.nowMs),
      true,
    );
    this.condition.notifyAll();
  }

  /** See {@link DeliveryQueue.take}. */
  take(
    max: number,
    give: (record: ConsumerRecord<K, V>, fetched: CompletedFetch<K, V>) => void,
  ): ConsumerRecord<K, V>[] {
    const records = this.queue.take(max, this.nowMs, give);
    this.counts.records += records.length;
    return records;
  }

  /** Sends acknowledgements and reports their results. Urgent ones do not wait for a fetch. */
  send(all: readonly Acknowledgements[], isUrgent: boolean): void {
    for (const acknowledgements of all) void this.report(acknowledgements);
    this.fetcher.acknowledge(all, isUrgent);
  }

  /** Resolves to the results of the acknowledgements that are in flight now. */
  settled(): Promise<AcknowledgementResult[]> {
    return Promise.all(this.fetcher.pending.map((each) => resultOf(each)));
  }

  /** Throws the first error since the last call, or the one that has ended the membership. */
  throwFailure(): void {
    const { member } = this;
    if (member.failure !== undefined) throw member.failure;
    const error = member.trouble ?? this.error;
    member.trouble = undefined;
    this.error = undefined;
    if (error !== undefined) throw error;
  }

  /** Sends the last acknowledgements and ends the share sessions. */
  close(): Promise<void> {
    this.renewals.close();
    this.closing ??= this.fetcher.close();
    return this.closing;
  }

  private async report(acknowledgements: Acknowledgements): Promise<void> {
    const result = await resultOf(acknowledgements);
    if (result.offsets.length === 0) return;
    this.counts.acknowledgementsSent += result.offsets.length;
    if (result.error !== undefined) this.counts.acknowledgementsFailed += result.offsets.length;
    this.traces.acknowledged(result);
    const { onAcknowledged } = this.settings;
    if (onAcknowledged !== undefined) {
      try {
        await onAcknowledged(result);
      } catch (cause) {
        this.failed(new KafkaError('INVALID_STATE', 'onAcknowledged has thrown', { cause }));
      }
    } else if (result.error !== undefined) {
      const { topic, partition, offsets, error } = result;
      this.cluster.env.log.warn('acknowledgements failed: the records are delivered again', {
        topic,
        partition,
        offsets: offsets.length,
        error: error.message,
      });
    }
  }

  private acquired(batch: AcquiredBatch): void {
    const { partition, bytes, ranges } = batch;
    const { settings } = this;
    this.counts.bytes += bytes.length;
    // While closing, ignore the records: the end of the session releases them.
    if (this.closing !== undefined) return;
    if (!this.topics.includes(partition.topic)) {
      this.send([Acknowledgements.of(batch, offsetsIn(ranges), 'release')], true);
      return;
    }
    // The locks begin when the broker responds, which may be `fetchMaxWaitMs` after the request.
    const fetched = new CompletedFetch<K, V>(batch, this.nowMs + this.lockTimeoutMs);
    let read: { readonly items: readonly unknown[]; readonly verdicts: AcquiredRecords<K, V>['verdicts'] };
    if (areSyncRules(settings)) {
      const records = readAcquired<K, V>(partition, bytes, ranges, settings);
      fetched.items = records.items;
      read = records;
    } else {
      const raws = readAcquiredBy(partition, bytes, ranges, {
        make: (raw) => raw,
        checkCrcs: settings.checkCrcs,
      });
      void this.parse(fetched, raws.items);
      read = raws;
    }
    this.queue.put(fetched);
    this.traces.acquired(partition.topic, partition.partition, read.items.length);
    this.renewals.schedule(fetched);
    this.condition.notifyAll();
    this.sendVerdicts(batch, read.verdicts);
  }

  private async parse(
    fetched: CompletedFetch<K, V>,
    items: readonly (RawRecord | KafkaError)[],
  ): Promise<void> {
    fetched.parsing = items.flatMap((item) => (item instanceof KafkaError ? [] : item.offset));
    const isWanted = (): boolean =>
      this.closing === undefined && fetched.parsing !== undefined && this.queue.holds(fetched, this.nowMs);
    const parsed = await parseFetch(items, {
      cluster: this.cluster,
      rules: this.settings,
      isWanted,
      onLate: (error) => this.failed(error),
    });
    if (parsed !== undefined && isWanted()) {
      fetched.parsing = undefined;
      fetched.items = parsed.items;
      this.sendVerdicts(fetched.batch, parsed.verdicts);
    } else fetched.isLost ||= fetched.parsing !== undefined;
    this.condition.notifyAll();
  }

  private sendVerdicts(origin: Origin, verdicts: AcquiredRecords<K, V>['verdicts']): void {
    if (verdicts.size === 0) return;
    const acknowledgements = new Acknowledgements(origin);
    for (const [offset, type] of verdicts) acknowledgements.add(offset, type);
    this.send([acknowledgements], true);
  }

  /** Such records can reach the delivery limit without having been processed. */
  private warnOfLateRecords(): void {
    if (this.hasWarnedOfLateRecords) return;
    this.hasWarnedOfLateRecords = true;
    this.cluster.env.log.warn(
      "buffered records outlasted their locks and will be redelivered: lower maxPollRecords with acquireMode 'record_limit', or raise share.record.lock.duration.ms",
      { groupId: this.settings.groupId, lockTimeoutMs: this.lockTimeoutMs },
    );
  }

  private failed(error: KafkaError): void {
    this.error ??= error;
    this.condition.notifyAll();
  }

  private get nowMs(): number {
    return this.cluster.env.clock.monotonicMs();
  }
}

async function resultOf(acknowledgements: Acknowledgements): Promise<AcknowledgementResult> {
  const error = await acknowledgements.settled;
  const { topic, partition } = acknowledgements.partition;
  return { topic, partition, offsets: acknowledgements.offsets, error };
}
