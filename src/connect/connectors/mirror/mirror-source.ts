import { errorMessage } from '../../../base/error-message.ts';
import { pause } from '../../../base/pause.ts';
import type { Admin } from '../../../clients/kafka/admin/admin.ts';
import { partitionKey } from '../../../clients/kafka/admin/item-results.ts';
import { KafkaError } from '../../../clients/kafka/common/kafka-error.ts';
import { type SourceContext, type SourceTask, sourceConnector } from '../../core/connector.ts';
import { DataError, RetriableError } from '../../core/errors.ts';
import type { SourceRecord } from '../../core/record.ts';
import { adminOf, BYTE_CONVERTERS, enabledTasks, mirrorProblems } from './mirror-config.ts';
import { syncsTopic } from './offset-syncs.ts';
import { MIRROR_SOURCE_KEYS, type MirrorSourceConfig } from './source-keys.ts';
import { hasTransforms, type MirroredPartition, positionOf, SourceReader } from './source-reader.ts';
import { type MirroredTopic, TopicCopier } from './topic-copier.ts';

const SYNC_INTERVAL_MS = 1000;
/** The time between checks of the clusters, and the timeout of their requests. */
const CHECK_MS = 5000;

class MirrorSourceTask implements SourceTask {
  readonly failure: AbortSignal;
  private readonly failing = new AbortController();
  private readonly config: MirrorSourceConfig;
  private readonly context: SourceContext;
  private readonly copier: TopicCopier;
  private readonly source: Admin;
  private readonly reader: SourceReader;
  private topics: readonly MirroredTopic[] = [];
  /** The topics with acknowledged records since the last commit. */
  private readonly written = new Set<string>();
  private readonly dueMs = { refresh: 0, configs: 0, syncs: 0 };

  constructor(config: MirrorSourceConfig, context: SourceContext) {
    this.config = config;
    this.context = context;
    this.failure = this.failing.signal;
    this.copier = new TopicCopier(config, context);
    this.source = adminOf(context, 'source');
    this.reader = new SourceReader(config, context, this.source);
    this.watch(context.signal).catch((error: unknown) => this.failing.abort(error));
  }

  async poll(signal: AbortSignal): Promise<readonly SourceRecord[]> {
    const { config, dueMs, reader } = this;
    const nowMs = this.context.env.clock.monotonicMs();
    const areConfigsDue = config.syncTopicConfigsEnabled && nowMs >= dueMs.configs;
    if (nowMs >= dueMs.refresh || reader.needsRefresh || (areConfigsDue && config.refreshTopicsEnabled)) {
      await this.refresh(signal);
      const isRepeated = config.refreshTopicsEnabled || this.copier.isIncomplete;
      dueMs.refresh = isRepeated ? nowMs + config.refreshTopicsIntervalSeconds * 1000 : Infinity;
    }
    if (areConfigsDue) {
      await this.copier.syncConfigs(this.topics, signal);
      dueMs.configs = nowMs + config.syncTopicConfigsIntervalSeconds * 1000;
    }
    // In a poll of their own, so that a start position is stored even if the records after it may not be written.
    const moved = reader.takeMoved();
    for (const state of moved) this.context.advance(positionOf(state));
    if (moved.length > 0) return [];
    const fetched = await reader.poll(SYNC_INTERVAL_MS, signal);
    const records = config['emitOffset-syncsEnabled'] ? this.offsetSyncs() : [];
    for (const { topic, partition, offset, key, value, timestamp, headers } of fetched) {
      const state = reader.find(topic, partition);
      if (state === undefined) continue;
      state.next = offset + 1;
      state.isPastMarker = true;
      records.push({
        topic: state.copy.name,
        partition,
        key,
        value,
        timestamp: timestamp < 0 ? undefined : timestamp,
        headers,
        ...positionOf(state),
      });
    }
    for (const state of reader.passMarkers()) this.context.advance(positionOf(state));
    return records;
  }

  acknowledged({ topic, sourcePartition, sourceOffset }: SourceRecord, offset: number): void {
    const state = this.reader.find(sourcePartition.topic as string, sourcePartition.partition as number);
    // Neither an offset sync nor a record of a topic that has since been recreated.
    if (state?.sourcePartition !== sourcePartition || topic !== state.copy.name) return;
    this.written.add(state.topic);
    if (this.config['emitOffset-syncsEnabled']) state.syncs.add(Number(sourceOffset.offset) + 1, offset + 1);
  }

  pause({ topic, sourcePartition, sourceOffset }: SourceRecord, error: Error): void {
    const state = this.reader.find(sourcePartition.topic as string, sourcePartition.partition as number);
    if (state === undefined) return;
    // An offset sync has the offset of the record before it.
    const next = Number(sourceOffset.offset) + (topic === state.copy.name ? 0 : 1);
    this.reader.pause(state, next, error);
  }

  committed(): void {
    for (const topic of this.written) this.reader.succeeded(topic);
    this.written.clear();
  }

  private async refresh(signal: AbortSignal): Promise<void> {
    const found = await this.copier.refresh(signal);
    for (const { copy } of found) this.checkCopy(copy.name, copy.topicId);
    this.failure.throwIfAborted();
    this.topics = found;
    await this.reader.update(this.topics, signal);
    if (this.config['emitOffset-syncsEnabled']) await this.addFirstSyncs(signal);
  }

  /** Records in flight must not reach a new copy ahead of its history, so the task starts again at its committed offsets. */
  private checkCopy(name: string, topicId: string | undefined): void {
    const knownId = this.reader.copyIds.get(name);
    if (knownId !== undefined && knownId !== topicId)
      this.failing.abort(new RetriableError(`The copy ${name} was deleted`));
  }

  /** Lets groups be translated in partitions that get no records. After an error, the next refresh tries again. */
  private async addFirstSyncs(signal: AbortSignal): Promise<void> {
    const states = this.reader.partitions.filter(({ syncs }) => syncs.isEmpty);
    if (states.length === 0) return;
    const placeOf = ({ copy, partition }: MirroredPartition) => ({ topic: copy.name, partition });
    const queries = states.map((state) => ({ ...placeOf(state), at: 'latest' as const }));
    const ends = await this.copier.target.listOffsets(queries, { signal, timeoutMs: CHECK_MS }).settled();
    for (const state of states) {
      const end = ends.get(partitionKey(placeOf(state)));
      if (end instanceof KafkaError) this.context.progress.of(state.topic).failed(end);
      else if (end !== undefined && state.syncs.isEmpty) state.syncs.add(state.next, end.offset);
    }
  }

  private offsetSyncs(): SourceRecord[] {
    const nowMs = this.context.env.clock.monotonicMs();
    const isDue = nowMs >= this.dueMs.syncs;
    if (isDue) this.dueMs.syncs = nowMs + SYNC_INTERVAL_MS;
    return this.reader.partitions.flatMap((state) =>
      state.syncs.take(isDue).map(([key, sync]) => ({
        topic: syncsTopic(this.config.sourceClusterAlias),
        partition: 0,
        key: Buffer.from(key),
        value: Buffer.from(JSON.stringify(sync)),
        ...positionOf(state),
      })),
    );
  }

  /** Runs beside the polls, because consumers and producers retry in silence. Ends with an outage or a deleted copy. */
  private async watch(signal: AbortSignal): Promise<never> {
    const options = { signal, timeoutMs: CHECK_MS };
    for (;;) {
      await this.source.describeCluster({ signal, timeoutMs: 2 * CHECK_MS }).catch((error: unknown) => {
        const message = `The source cluster ${this.config.sourceClusterAlias} is unavailable: ${errorMessage(error)}`;
        throw error instanceof KafkaError && !error.retriable && error.code !== 'TIMED_OUT'
          ? error
          : new RetriableError(message, { cause: error });
      });
      await this.reader.measure(options);
      const names = [...this.reader.copyIds.keys()];
      const copies =
        names.length === 0 ? [] : await this.copier.target.describeTopics(names, options).settled();
      for (const [name, copy] of copies) {
        if (!(copy instanceof KafkaError)) this.checkCopy(name, copy.topicId);
        else if (copy.code === 'UNKNOWN_TOPIC_OR_PARTITION') this.checkCopy(name, undefined);
      }
      await pause(this.context.env.timers, CHECK_MS, signal);
    }
  }

  async close(): Promise<void> {
    await Promise.all([this.reader.close(), this.source.close(), this.copier.close()]);
  }
}

export const mirrorSource = sourceConnector({
  name: 'MirrorSource',
  config: MIRROR_SOURCE_KEYS,
  defaults: BYTE_CONVERTERS,
  validate(config, context) {
    const problems = mirrorProblems(config, context, {
      'config.properties.exclude': config.configPropertiesExclude,
    });
    if (config.syncTopicAclsEnabled) {
      problems.push({
        key: 'sync.topic.acls.enabled',
        message: 'ACLs are not copied. Set sync.topic.acls.enabled to false.',
      });
    }
    if (config['emitOffset-syncsEnabled'] && hasTransforms(context.settings)) {
      problems.push({
        key: 'transforms',
        message:
          'Transforms would change the offset syncs. Remove them, or set emit.offset-syncs.enabled to false.',
      });
    }
    return problems;
  },
  taskConfigs: (config, maxTasks, context) =>
    enabledTasks(
      config,
      context,
      Array.from({ length: maxTasks }, () => ({ 'task.count': String(maxTasks) })),
    ),
  createsTopics: (settings) => !hasTransforms(settings),
  open: (config, context) => new MirrorSourceTask(config, context),
  alterOffsets(_config, offsets) {
    for (const {
      partition: { cluster, topic, partition },
      offset,
    } of offsets) {
      const isPartition =
        typeof cluster === 'string' && typeof topic === 'string' && Number.isInteger(partition);
      if (
        offset === null ||
        (isPartition && Number.isSafeInteger(offset.offset) && Number(offset.offset) >= -1)
      )
        continue;
      throw new DataError(
        'Give the partition as {"cluster", "topic", "partition"} and the last copied offset as {"offset": N}.',
      );
    }
  },
});
