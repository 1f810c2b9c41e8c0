import type { Admin } from '../../clients/kafka/admin/admin.ts';
import type { CommittedOffset } from '../../clients/kafka/admin/group-offsets.ts';
import { partitionKey } from '../../clients/kafka/admin/item-results.ts';
import type { TopicPartition } from '../../clients/kafka/cluster/cluster-metadata.ts';
import type { AssignedTask, TaskAssignment } from '../assignment/assignor.ts';
import type { Layout } from '../assignment/layout.ts';
import {
  committedWatermark,
  DELAY_ENTRY,
  decodeOffsetMetadata,
  NEXT_ENTRY,
} from '../task/offset-metadata.ts';
import type { TaskOffset } from '../task/options.ts';
import { LOOKUP_CALL, type LogOffsets } from './log-offsets.ts';

/** How far a task is, whichever instance runs it. */
export interface TaskProgress extends AssignedTask {
  readonly streamTime: number;
  /** Its stream time, if it has no watermark. */
  readonly watermark: number;
  /** The lowest time of its inputs that have unread records and are not repartition topics, or Infinity. */
  readonly unreadTime: number;
  /** The lowest timestamp of the output that it has not sent yet, or Infinity. */
  readonly unsentTime: number;
  /** By how much the timestamps of its output for a sub-topology can lag behind its watermark. */
  delayMs(reader: number): number;
  /** Whether it has unsent output, or an input has or may have unread records. */
  readonly hasInput: boolean;
  readonly ends: readonly RepartitionInput[];
}

interface RepartitionInput {
  readonly topic: string;
  readonly offset: number;
  /** The high watermark, so open transactions count. Infinity if the leader did not respond. */
  readonly end: number;
}

/** The progress of a task on this instance, which need not be committed. */
export interface LiveProgress extends Pick<TaskProgress, 'unsentTime'> {
  readonly positions: readonly TaskOffset[];
}

/** Looks up how far the tasks of an application are. */
export class UpstreamProgress {
  private readonly admin: Admin;
  private readonly offsets: LogOffsets;
  private readonly applicationId: string;
  private readonly layout: Layout;
  private readonly repartitionTopics: ReadonlySet<string>;
  private readonly untimedTopics: ReadonlySet<string>;
  private readonly partitionCounts: Map<string, number>;

  constructor(
    admin: Admin,
    offsets: LogOffsets,
    applicationId: string,
    layout: Layout,
    repartitionTopics: ReadonlySet<string>,
    untimedTopics: ReadonlySet<string>,
  ) {
    this.admin = admin;
    this.offsets = offsets;
    this.applicationId = applicationId;
    this.layout = layout;
    this.repartitionTopics = repartitionTopics;
    this.untimedTopics = untimedTopics;
    this.partitionCounts = new Map(layout.partitions);
  }

  /** All tasks, including those without an owner and those of partitions that were added after the start. */
  tasks({ instances }: TaskAssignment): AssignedTask[] {
    const owned = instances.flatMap(({ active }) => active);
    return this.layout.subtopologies.flatMap(({ id, tasks, sources }) => {
      const length = Math.max(
        tasks,
        ...sources.map((topic) => this.partitionCounts.get(topic) ?? 0),
        ...owned.map(({ subtopology, partition }) => (subtopology === id ? partition + 1 : 0)),
      );
      return Array.from({ length }, (_, partition) => ({
        id: `${id}_${partition}`,
        subtopology: id,
        partition,
      }));
    });
  }

  /** By task id. The high watermarks are looked up last, so they include all output up to the tasks' positions. */
  async lookUp(
    tasks: readonly AssignedTask[],
    live: ReadonlyMap<string, LiveProgress | undefined>,
  ): Promise<Map<string, TaskProgress>> {
    await this.findNewPartitions(tasks);
    const { admin, applicationId } = this;
    const isLive = tasks.every(({ id }) => live.get(id) !== undefined);
    const groups = isLive ? undefined : await admin.listConsumerGroupOffsets([applicationId], LOOKUP_CALL);
    const positions = new Map<string, CommittedOffset | TaskOffset>(groups?.get(applicationId) ?? []);
    for (const one of live.values())
      for (const position of one?.positions ?? []) positions.set(partitionKey(position), position);
    const inputs = tasks
      .flatMap((task) => this.inputsOf(task))
      .filter(({ topic }) => !this.untimedTopics.has(topic));
    const highWatermarks = await this.offsets.list(inputs, 'latest');
    const unread = inputs.filter(
      (one) => !positions.has(partitionKey(one)) && highWatermarks.get(partitionKey(one)),
    );
    const starts = await this.offsets.list(unread, 'earliest');
    const progressOf = (task: AssignedTask): TaskProgress => {
      const unsentTime = live.get(task.id)?.unsentTime ?? Infinity;
      const ends: RepartitionInput[] = [];
      let [streamTime, unreadTime, hasInput] = [-1, Infinity, unsentTime < Infinity];
      let times: ReadonlyMap<string, number> | undefined;
      for (const input of this.inputsOf(task)) {
        const key = partitionKey(input);
        const { offset = starts.get(key) ?? 0, metadata } = positions.get(key) ?? {};
        const { partitionTime = -1, times: own } = decodeOffsetMetadata(metadata ?? '') ?? {};
        const end = highWatermarks.get(key) ?? Infinity;
        streamTime = Math.max(streamTime, partitionTime);
        times ??= own;
        if (this.untimedTopics.has(input.topic)) continue;
        hasInput ||= offset < end;
        if (this.repartitionTopics.has(input.topic)) ends.push({ topic: input.topic, offset, end });
        else if (offset < end)
          unreadTime = Math.min(unreadTime, Math.max(partitionTime, own?.get(NEXT_ENTRY) ?? -1));
      }
      const watermark = (times && committedWatermark({ partitionTime: streamTime, times })) ?? streamTime;
      const delayMs = (reader: number): number => times?.get(`${DELAY_ENTRY}${reader}`) ?? 0;
      return { streamTime, watermark, unreadTime, unsentTime, delayMs, hasInput, ends, ...task };
    };
    return new Map(tasks.map((task) => [task.id, progressOf(task)]));
  }

  /** By partition key, the offset before which all records are processed. A partition is missing if that is unknown. */
  async positionsOf(
    partitions: readonly TopicPartition[],
    live: readonly TaskOffset[],
  ): Promise<Map<string, number>> {
    const { admin, applicationId } = this;
    const positions = new Map(live.map((one) => [partitionKey(one), one.offset]));
    const unknown = (): TopicPartition[] => partitions.filter((one) => !positions.has(partitionKey(one)));
    if (unknown().length === 0) return positions;
    const groups = await admin.listConsumerGroupOffsets([applicationId], LOOKUP_CALL);
    for (const [key, { offset }] of groups.get(applicationId) ?? [])
      if (!positions.has(key)) positions.set(key, offset);
    return new Map([...positions, ...(await this.offsets.list(unknown(), 'earliest'))]);
  }

  private async findNewPartitions(tasks: readonly AssignedTask[]): Promise<void> {
    const grown = new Set(
      tasks.flatMap((task) => (this.inputsOf(task).length === 0 ? this.sourcesOf(task) : [])),
    );
    if (grown.size === 0) return;
    for (const [topic, { partitions }] of await this.admin.describeTopics([...grown], LOOKUP_CALL))
      this.partitionCounts.set(topic, partitions.length);
  }

  private sourcesOf({ subtopology }: AssignedTask): readonly string[] {
    return this.layout.subtopologies.find(({ id }) => id === subtopology)?.sources ?? [];
  }

  private inputsOf(task: AssignedTask): TopicPartition[] {
    const { partition } = task;
    return this.sourcesOf(task)
      .filter((topic) => partition < (this.partitionCounts.get(topic) ?? 0))
      .map((topic) => ({ topic, partition }));
  }
}
