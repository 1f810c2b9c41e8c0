import type { WaitingDeletion } from '../../wire/kafka/waiting-deletions.ts';
import type { CommandResult } from '../metadata/controller-commands.ts';
import {
  mayMoveReplica,
  type Replica,
  type ReplicaPhase,
  replicaPhase,
  type TopicContext,
} from './controller-context.ts';
import { inSlices } from './in-slices.ts';
import type { MachineDependencies } from './machine-dependencies.ts';
import type { PartitionStates } from './partition-states.ts';
import type { ReplicaStates } from './replica-states.ts';
import { sendUpdateMetadata } from './send-update-metadata.ts';

/**
 * Deletes the topics listed in `/admin/delete_topics`, like `kafka.controller.TopicDeletionManager` (3.9).
 *
 * Steps: queue the topic -> remove its partitions from all brokers' metadata -> stop and delete every replica
 * -> delete its znodes (topic, configuration and request). An offline replica, or one that could not be
 * deleted, makes the topic ineligible until {@link TopicDeletion.resume} or {@link TopicDeletion.retire}.
 */
export class TopicDeletion {
  readonly #parts: MachineDependencies;
  readonly #partitions: PartitionStates;
  readonly #replicas: ReplicaStates;

  constructor(deps: MachineDependencies, partitions: PartitionStates, replicas: ReplicaStates) {
    this.#parts = deps;
    this.#partitions = partitions;
    this.#replicas = replicas;
  }

  /** Marks topics for deletion without starting it, because those with an offline replica must wait. */
  queue(topics: Iterable<TopicContext>): void {
    for (const topic of topics) {
      if (topic.deletion === 'none') topic.deletion = 'queued';
    }
  }

  markIneligible(topics: Iterable<TopicContext>, reason: string): void {
    for (const topic of topics) {
      if (topic.deletion === 'none' || topic.deletionIneligible) continue;
      topic.deletionIneligible = true;
      this.#parts.log.info('topic deletion is postponed', { topic: topic.name, reason });
    }
  }

  /** Retries the deletion of topics that may have become eligible. */
  async resume(topics: Iterable<TopicContext>): Promise<void> {
    let any = false;
    for (const topic of topics) {
      if (topic.deletion === 'none') continue;
      topic.deletionIneligible = false;
      any = true;
    }
    if (any) await this.proceed();
  }

  /** The deletions that wait for brokers that are not registered. */
  waiting(): WaitingDeletion[] {
    return this.#queued().flatMap((topic) => {
      const brokers = [...new Set(this.#absentReplicas(topic).map(({ brokerId }) => brokerId))];
      return brokers.length === 0 ? [] : [{ topic: topic.name, brokers: brokers.sort((a, b) => a - b) }];
    });
  }

  /**
   * Completes the deletions that wait only for these brokers, whose files stay. Others are left as they are,
   * because the next controller would not know of the retirement.
   */
  async retire(brokerIds: ReadonlySet<number>): Promise<void> {
    const released: TopicContext[] = [];
    for (const topic of this.#queued()) {
      const absent = this.#absentReplicas(topic);
      if (absent.length === 0 || !absent.every(({ brokerId }) => brokerIds.has(brokerId))) continue;
      this.#parts.log.warn('deleting a topic without its replicas on drained brokers', { topic: topic.name });
      // Not a transition of the state machine, which would send commands.
      for (const { partition, brokerId } of absent)
        partition.replicaPhases.set(brokerId, 'deletionSuccessful');
      released.push(topic);
    }
    await this.resume(released);
  }

  #absentReplicas(topic: TopicContext): Replica[] {
    const { context } = this.#parts;
    return [...context.replicasOf(topic)].filter(
      (replica) => !context.brokers.has(replica.brokerId) && replicaPhase(replica) !== 'deletionSuccessful',
    );
  }

  /** Handles a broker's response to a request to delete replicas. */
  async replicasDeleted(brokerId: number, result: CommandResult): Promise<void> {
    const { context } = this.#parts;
    const deleted: Replica[] = [];
    const failed: Replica[] = [];
    await inSlices(this.#parts, result.partitions, (item) => {
      const partition = context.partition(item.topic, item.partition);
      if (partition === undefined || partition.topic.deletion === 'none') return;
      (item.errorCode === 0 ? deleted : failed).push({ partition, brokerId });
    });
    if (failed.length > 0) await this.fail(failed, 'a replica could not be deleted');
    await this.#replicas.move(deleted, 'deletionSuccessful');
    await this.proceed();
  }

  /** Handles failed or offline replicas of topics that are being deleted. */
  async fail(replicas: readonly Replica[], reason: string): Promise<void> {
    const queued = replicas.filter(({ partition }) => partition.topic.deletion !== 'none');
    if (queued.length === 0) return;
    await this.#replicas.move(queued, 'deletionIneligible');
    this.markIneligible(new Set(queued.map(({ partition }) => partition.topic)), reason);
    await this.proceed();
  }

  /** Advances every queued deletion as far as possible. */
  async proceed(): Promise<void> {
    const retry: Replica[] = [];
    const start: TopicContext[] = [];
    for (const topic of this.#queued()) {
      const replicas = [...this.#parts.context.replicasOf(topic)];
      const anyIn = (phase: ReplicaPhase) => replicas.some((replica) => replicaPhase(replica) === phase);
      if (replicas.every((replica) => replicaPhase(replica) === 'deletionSuccessful')) {
        await this.#complete(topic, replicas);
        continue;
      }
      const inProgress = anyIn('deletionStarted');
      if (!inProgress)
        retry.push(...replicas.filter((replica) => replicaPhase(replica) === 'deletionIneligible'));
      if (!inProgress && !topic.deletionIneligible) start.push(topic);
    }
    await this.#replicas.move(retry, 'offline');
    if (start.length > 0) await this.#start(start);
  }

  #queued(): TopicContext[] {
    return [...this.#parts.context.topics.values()].filter((topic) => topic.deletion !== 'none');
  }

  async #start(topics: readonly TopicContext[]): Promise<void> {
    const { context, log } = this.#parts;
    log.info('deleting topics', { topics: topics.map((topic) => topic.name) });
    const unseen = topics.filter((topic) => topic.deletion === 'queued');
    const unseenPartitions = unseen.flatMap((topic) => [...topic.partitions.values()]);
    this.#partitions.move(unseenPartitions, 'offline');
    this.#partitions.move(unseenPartitions, 'nonExistent');
    for (const topic of unseen) topic.deletion = 'started';

    await sendUpdateMetadata(
      this.#parts,
      context.brokers.keys(),
      topics.flatMap((topic) => [...topic.partitions.values()]),
    );
    await this.#deleteReplicas(topics);
  }

  async #deleteReplicas(topics: readonly TopicContext[]): Promise<void> {
    const { context } = this.#parts;
    const dead: Replica[] = [];
    const alive: Replica[] = [];
    for (const replica of topics.flatMap((topic) => [...context.replicasOf(topic)])) {
      if (replicaPhase(replica) === 'deletionSuccessful') continue;
      if (!context.isOnline(replica.brokerId, replica.partition)) dead.push(replica);
      else alive.push(replica);
    }
    // A replica that was created on a stopped broker never went offline. It keeps its state until that broker starts.
    await this.#replicas.move(
      dead.filter((replica) => mayMoveReplica(replicaPhase(replica), 'deletionIneligible')),
      'deletionIneligible',
    );
    await this.#replicas.move(alive, 'offline');
    await this.#replicas.move(alive, 'deletionStarted');
    this.markIneligible(new Set(dead.map(({ partition }) => partition.topic)), 'a replica is offline');
  }

  async #complete(topic: TopicContext, replicas: readonly Replica[]): Promise<void> {
    const { context, topics, log } = this.#parts;
    await this.#replicas.move(replicas, 'nonExistent');
    await topics.deleteTopic(topic.name, context.epochZkVersion);
    context.removeTopic(topic.name);
    this.#parts.events.topicDeleted(topic.name, 'requested');
    log.info('deleted a topic', { topic: topic.name });
  }
}
