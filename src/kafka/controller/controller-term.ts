import { getOrPut } from '../../base/collections.ts';
import { MalformedError } from '../../base/malformed-error.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import { ZERO_UUID } from '../../wire/kafka/schema/index.ts';
import { topicNameError } from '../../wire/kafka/topic-name.ts';
import type { TopicPartition } from '../../wire/kafka/topic-partition.ts';
import type { AlterPartitionCommand, AlterPartitionResult } from '../metadata/alter-partition.ts';
import type { CommandResult } from '../metadata/controller-commands.ts';
import type { Broker } from '../metadata/model.ts';
import { randomUuid } from '../metadata/uuid.ts';
import type { CommandBatch } from './command-batch.ts';
import { type ControlledShutdownResult, shutDownBroker } from './controlled-shutdown.ts';
import {
  ControllerContext,
  type PartitionContext,
  type Replica,
  type ReplicaPhase,
  replicaPhase,
  replicasOfPartition,
  type TopicContext,
} from './controller-context.ts';
import { type FeatureOutcome, type FeatureUpdate, updateFeatures } from './feature-updates.ts';
import { inSlices } from './in-slices.ts';
import { alterIsrs } from './isr-alterations.ts';
import { type ElectionOutcome, type ElectionType, LeaderElections } from './leader-elections.ts';
import type { MachineDependencies } from './machine-dependencies.ts';
import type { Machines } from './machines.ts';
import { PartitionStates, readStates } from './partition-states.ts';
import type { StoredTopic, VersionedTopic } from './ports.ts';
import {
  type OngoingReassignment,
  type ReassignmentOutcome,
  type ReassignmentRequest,
  Reassignments,
} from './reassignments.ts';
import { Recovery } from './recovery.ts';
import { ReplicaStates } from './replica-states.ts';
import { sendUpdateMetadata } from './send-update-metadata.ts';
import type { TermDependencies } from './term-dependencies.ts';
import { TermEvents } from './term-events.ts';
import { TopicDeletion } from './topic-deletion.ts';
import { UnseenRestarts } from './unseen-restarts.ts';
import { WatchSlot } from './watch-slot.ts';

export interface ProducerIdAllocation {
  readonly errorCode: number;
  readonly first: bigint;
  readonly count: number;
}

/**
 * This broker's term as controller, from winning the election to resigning. Each method handles one event: it
 * reads what changed, updates the state machines and notifies the brokers. The caller runs one event at a
 * time.
 */
export class ControllerTerm {
  readonly context: ControllerContext;
  readonly #parts: TermDependencies;
  readonly #events: TermEvents;
  readonly #partitions: PartitionStates;
  readonly #replicas: ReplicaStates;
  readonly #deletion: TopicDeletion;
  readonly #machines: Machines;
  readonly #reassignments: Reassignments;
  readonly #elections: LeaderElections;
  readonly #recovery: Recovery;
  readonly #restarts: UnseenRestarts;
  readonly #brokersWatch: WatchSlot;
  readonly #topicsWatch: WatchSlot;
  readonly #deletionsWatch: WatchSlot;
  readonly #logDirWatch: WatchSlot;
  readonly #isrWatch: WatchSlot;
  readonly #reassignmentWatch: WatchSlot;
  readonly #preferredWatch: WatchSlot;
  readonly #brokerWatches = new Map<number, WatchSlot>();
  readonly #topicWatches = new Map<string, WatchSlot>();

  constructor(deps: TermDependencies) {
    this.#parts = deps;
    this.context = new ControllerContext(deps.epoch, deps.epochZkVersion);
    this.#events = new TermEvents(this.context, deps.events);
    const machines: MachineDependencies = {
      controllerId: deps.controllerId,
      context: this.context,
      counts: deps.counts,
      events: this.#events,
      topics: deps.store.topics,
      configs: deps.store.configs,
      replicaEnds: deps.replicaEnds,
      topicDefaults: deps.topicDefaults,
      leaderRecovery: deps.protocol.leaderRecovery,
      firstLeaderEpoch: deps.firstLeaderEpoch,
      send: (batch) => this.#send(batch),
      recoveryWaitMs: deps.recoveryWaitMs,
      clock: deps.clock,
      timers: deps.timers,
      log: deps.log,
    };
    this.#partitions = new PartitionStates(machines);
    this.#replicas = new ReplicaStates(machines);
    this.#deletion = new TopicDeletion(machines, this.#partitions, this.#replicas);
    this.#machines = {
      ...machines,
      partitions: this.#partitions,
      replicas: this.#replicas,
      deletion: this.#deletion,
    };
    this.#reassignments = new Reassignments(this.#machines, deps.store.admin, () => this.brokersChanged());
    this.#elections = new LeaderElections(this.#machines, deps.store);
    this.#recovery = new Recovery(this.#machines, deps, {
      checkBrokers: () => this.brokersChanged(),
      elected: (partitions) => this.#reassignments.isrsChanged(partitions),
    });
    this.#restarts = new UnseenRestarts(this.#machines, deps);
    this.#brokersWatch = this.#slot('brokers changed', () => this.brokersChanged());
    this.#topicsWatch = this.#slot('topics changed', () => this.topicsChanged());
    this.#deletionsWatch = this.#slot('topic deletions changed', () => this.deletionsChanged());
    this.#logDirWatch = this.#slot('log directory events', () => this.logDirEvents());
    this.#isrWatch = this.#slot('ISR changes', () => this.isrChanges());
    this.#reassignmentWatch = this.#slot('reassignments', async () => {
      await this.brokersChanged();
      await this.#reassignments.requested(this.#reassignmentWatch.arm());
    });
    this.#preferredWatch = this.#slot('preferred elections', async () => {
      await this.brokersChanged();
      await this.#elections.requested(this.#preferredWatch.arm());
    });
  }

  get deletion(): Pick<TopicDeletion, 'waiting' | 'retire'> {
    return this.#deletion;
  }

  /** Handles failover: loads the cluster state, elects missing leaders and resumes topic deletions. */
  async start(previousController: number | null): Promise<void> {
    const { store, channel } = this.#parts;
    await store.election.setUpFeatures(this.#parts.protocol.features);
    await this.#dropNotifications();
    for (const broker of await this.#readBrokers()) this.context.brokers.set(broker.id, broker);
    channel.setBrokers([...this.context.brokers.values()]);
    const names = await store.topics.topics(this.#topicsWatch.arm());
    const topics = (await Promise.all(names.map((name) => this.#readTopic(name)))).flatMap(
      (topic) => topic ?? [],
    );
    await this.#readLeaders(topics);
    this.#events.loaded();
    this.#events.lostBeforeElection(previousController);
    await this.#queueDeletions(await store.topics.deletions(this.#deletionsWatch.arm()));
    // Send full metadata first. Later steps send single partitions, so a newly started broker would show
    // clients incomplete topics.
    const staying = [...this.context.partitions()].filter(({ topic }) => topic.deletion === 'none');
    await sendUpdateMetadata(this.#machines, this.context.brokers.keys(), staying);
    await this.#restarts.startMachines();
    await this.#restarts.settle();
    this.#recovery.compareLogs();
    await this.brokersChanged();
    await this.#reassignments.start(this.#reassignmentWatch.arm());
    await this.#deletion.proceed();
    await this.#elections.requested(this.#preferredWatch.arm());
  }

  /**
   * Handles brokers that started, stopped or restarted. A restarted broker may have lost records, so it must
   * not become leader or the only ISR member. This therefore runs before any step that elects leaders or
   * removes replicas, since the watch event for the restart may still be queued.
   */
  async brokersChanged(): Promise<void> {
    const { context } = this;
    const found = new Map((await this.#readBrokers()).map((broker) => [broker.id, broker]));
    const added = [...found.values()].filter((broker) => !context.brokers.has(broker.id));
    const dead = [...context.brokers.keys()].filter((id) => !found.has(id));
    const bounced = [...found.values()].filter((broker) => {
      const known = context.brokers.get(broker.id);
      return known !== undefined && broker.epoch > known.epoch;
    });
    if (added.length + dead.length + bounced.length === 0) return;
    const ids = (brokers: readonly Broker[]) => brokers.map((broker) => broker.id);
    this.#parts.log.info('brokers changed', { added: ids(added), dead, bounced: ids(bounced) });
    const elected = this.#parts.counts.beginElections();
    this.#parts.channel.setBrokers([...found.values()]);
    await this.#brokersStarted(added);
    await this.#brokersFailed(ids(bounced), 'restarted');
    await this.#brokersStarted(bounced);
    await this.#brokersFailed(dead, 'session-ended');
    elected();
    await this.#restarts.settle();
    this.#recovery.compareLogs();
  }

  close(): void {
    this.#recovery.close();
  }

  /** Gives new topics leaders and, if needed, an id. Forgets deleted topics. */
  async topicsChanged(): Promise<void> {
    const names = new Set(await this.#parts.store.topics.topics(this.#topicsWatch.arm()));
    for (const name of [...this.context.topics.keys()]) {
      if (names.has(name)) continue;
      this.context.removeTopic(name);
      this.#events.topicDeleted(name, 'unknown');
    }
    for (const name of [...this.#topicWatches.keys()]) if (!names.has(name)) this.#topicWatches.delete(name);
    const unknown = [...names].filter((name) => !this.context.topics.has(name));
    const topics = (await Promise.all(unknown.map((name) => this.#readTopic(name)))).flatMap(
      (topic) => topic ?? [],
    );
    for (const topic of topics) this.#events.topicCreated(topic);
    await this.#createPartitions(topics.flatMap((topic) => [...topic.partitions.values()]));
  }

  /** Handles a changed topic assignment, such as added partitions. */
  async topicModified(name: string): Promise<void> {
    const topic = this.context.topics.get(name);
    if (topic === undefined) return this.topicsChanged();
    const stored = await this.#readAssignment(name);
    if (stored === null) return;
    const added = [...stored.partitions].filter(([partition]) => !topic.partitions.has(partition));
    if (topic.deletion !== 'none') {
      if (added.length > 0) await this.#restoreAssignment(topic, stored);
      return;
    }
    if (stored.topicId === null && topic.id !== null) {
      const repaired = { topicId: topic.id, partitions: stored.partitions };
      await this.#replaceAssignment(name, repaired, stored);
    }
    const partitions = added.map(([partition, assignment]) =>
      this.context.addPartition(topic, partition, assignment),
    );
    await this.#createPartitions(partitions);
  }

  async deletionsChanged(): Promise<void> {
    await this.#queueDeletions(await this.#parts.store.topics.deletions(this.#deletionsWatch.arm()));
    await this.#deletion.proceed();
  }

  /** Handles a log directory failure. The broker's LeaderAndIsr response identifies the affected replicas. */
  async logDirEvents(): Promise<void> {
    const { notifications } = this.#parts.store;
    const events = await notifications.logDirEvents(this.#logDirWatch.arm());
    const brokers = new Set(events.map((event) => event.value));
    const replicas = [...this.context.replicasOn(brokers)];
    await this.#replicas.move(replicas, 'online');
    // A broker also sends this event when its disk has resumed, after it could not delete a replica.
    await this.#deletion.resume(new Set(replicas.map(({ partition }) => partition.topic)));
    await notifications.removeLogDirEvents(nodesOf(events), this.context.epochZkVersion);
  }

  /** Handles ISR changes that leaders with a protocol before 2.7 wrote to ZooKeeper themselves. */
  async isrChanges(): Promise<void> {
    const { notifications, topics } = this.#parts.store;
    const events = await notifications.isrChanges(this.#isrWatch.arm());
    const notified: PartitionContext[] = [];
    const changed: PartitionContext[] = [];
    for (const { topic, partition } of events.flatMap((event) => event.value)) {
      const context = this.context.partition(topic, partition);
      if (context !== undefined) notified.push(context);
      const state = context && (await topics.partitionState(topic, partition));
      if (!context || !state || state.partitionEpoch <= (context.leadership?.partitionEpoch ?? -1)) continue;
      this.#events.changed(context, state);
      context.leadership = state;
      changed.push(context);
    }
    if (changed.length > 0) await sendUpdateMetadata(this.#machines, this.context.brokers.keys(), changed);
    // Include partitions whose new state this controller already read while changing it: their reassignments
    // wait for this.
    await this.#reassignments.isrsChanged(notified);
    await notifications.removeIsrChanges(nodesOf(events), this.context.epochZkVersion);
  }

  async alterPartition(command: AlterPartitionCommand): Promise<AlterPartitionResult> {
    const { result, altered } = await alterIsrs(this.#machines, command);
    // Queue the follow-up work, so that the leader gets its response first.
    this.#parts.enqueue('ISRs changed', () => this.#reassignments.isrsChanged(altered));
    return result;
  }

  async controlledShutdown(brokerId: number, brokerEpoch: number): Promise<ControlledShutdownResult> {
    await this.brokersChanged();
    return shutDownBroker(this.#machines, brokerId, brokerEpoch);
  }

  async alterReassignments(requests: readonly ReassignmentRequest[]): Promise<ReassignmentOutcome[]> {
    await this.brokersChanged();
    return this.#reassignments.alter(requests);
  }

  async listReassignments(partitions: readonly TopicPartition[] | null): Promise<OngoingReassignment[]> {
    return this.#reassignments.list(partitions);
  }

  async electLeaders(partitions: readonly TopicPartition[], type: ElectionType): Promise<ElectionOutcome[]> {
    await this.brokersChanged();
    return this.#elections.elect(partitions, type);
  }

  /** Called when unclean election is enabled for a topic or (null) as the default. */
  uncleanElectionsAllowed(topic: string | null): Promise<void> {
    return this.#elections.uncleanAllowed(topic);
  }

  async balanceLeaders(percentage: number): Promise<void> {
    await this.brokersChanged();
    return this.#elections.balance(percentage);
  }

  updateFeatures(updates: readonly FeatureUpdate[]): Promise<FeatureOutcome[]> {
    return updateFeatures(this.#parts.store.election, updates);
  }

  /** Allocates a block of producer ids to a broker. */
  async allocateProducerIds(brokerId: number, brokerEpoch: number): Promise<ProducerIdAllocation> {
    const known = this.context.brokers.get(brokerId);
    if (known === undefined) return { errorCode: ErrorCode.BROKER_ID_NOT_REGISTERED, first: 0n, count: 0 };
    if (known.epoch !== brokerEpoch) return { errorCode: ErrorCode.STALE_BROKER_EPOCH, first: 0n, count: 0 };
    const { first, last } = await this.#parts.store.producerIds.nextBlock(brokerId);
    return { errorCode: ErrorCode.NONE, first, count: Number(last - first + 1n) };
  }

  async #leaderAndIsrDone(brokerId: number, result: CommandResult): Promise<void> {
    if (result.errorCode !== ErrorCode.NONE) {
      const remedy =
        result.errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED
          ? ": add the brokers' principal to super.users on all of them, or allow it ClusterAction on the cluster"
          : '';
      this.#parts.log.error(`a broker refused LeaderAndIsr${remedy}`, {
        broker: brokerId,
        errorCode: result.errorCode,
      });
      return;
    }
    if (result.partitions.some(({ errorCode }) => errorCode === ErrorCode.KAFKA_STORAGE_ERROR)) {
      const epochBefore = this.context.brokers.get(brokerId)?.epoch;
      await this.brokersChanged();
      if (this.context.brokers.get(brokerId)?.epoch !== epochBefore) return;
    }
    const offline: Replica[] = [];
    const back: Replica[] = [];
    await inSlices(this.#parts, result.partitions, (item) => {
      const partition = this.context.partition(item.topic, item.partition);
      if (partition === undefined) return;
      if (item.errorCode === ErrorCode.NONE && this.context.isOnFailedDir(brokerId, partition)) {
        this.context.setOnFailedDir(brokerId, partition, false);
        back.push({ partition, brokerId });
      }
      if (item.errorCode !== ErrorCode.KAFKA_STORAGE_ERROR) return;
      if (this.context.isOnFailedDir(brokerId, partition)) return;
      this.context.setOnFailedDir(brokerId, partition, true);
      offline.push({ partition, brokerId });
    });
    if (offline.length > 0) {
      await this.#replicasFailed(offline);
      this.#recovery.compareLogs();
    }
    if (await this.#recovery.leaderResponded(brokerId)) await this.#restarts.settle();
    if (back.length === 0) return;
    // These replicas may have missed an election meanwhile, and the other brokers still list them as offline.
    const staying = back.filter(({ partition }) => partition.topic.deletion === 'none');
    await this.#replicas.move(staying, 'online');
    // The broker has now opened replicas that it had refused, and one may be the last ISR member.
    await this.#partitions.electForOffline();
    this.#recovery.compareLogs();
    await this.#deletion.resume(new Set(back.map(({ partition }) => partition.topic)));
  }

  async #brokersStarted(brokers: readonly Broker[]): Promise<void> {
    if (brokers.length === 0) return;
    const { context } = this;
    const before = [...context.brokers.keys()];
    for (const broker of brokers) {
      context.forgetFailedDirs(broker.id);
      context.stopped.delete(broker.id);
      context.brokers.set(broker.id, broker);
      this.#events.brokerRegistered(broker.id);
    }
    const ids = new Set(brokers.map((broker) => broker.id));
    await this.#recovery.readReports(ids);
    await sendUpdateMetadata(this.#machines, before, []);
    // A broker with a new session has not yet been notified of topics whose deletion has started.
    const notified = [...context.partitions()].filter(({ topic }) => topic.deletion !== 'queued');
    await sendUpdateMetadata(this.#machines, ids, notified);
    const replicas = [...context.replicasOn(ids)];
    await this.#replicas.move([...replicas, ...this.#recovery.unconfirmedLeaders], 'online');
    await this.#partitions.electForOffline();
    // Deferred, because other brokers that stopped or restarted at the same time are still in ISRs.
    this.#parts.enqueue('resume reassignments', () => this.#reassignments.brokersStarted(ids));
    await this.#deletion.resume(new Set(replicas.map(({ partition }) => partition.topic)));
  }

  async #brokersFailed(brokerIds: readonly number[], seen: 'restarted' | 'session-ended'): Promise<void> {
    if (brokerIds.length === 0) return;
    for (const id of brokerIds) {
      this.#events.brokerLost(id, seen);
      this.context.brokers.delete(id);
      if (this.context.shuttingDown.delete(id)) this.context.stopped.add(id);
      this.context.forgetFailedDirs(id);
      this.#brokerWatches.delete(id);
    }
    await this.#replicasFailed([...this.context.replicasOn(new Set(brokerIds))]);
  }

  /** Elects new leaders for partitions that lost theirs, then removes the replicas from their ISRs. */
  async #replicasFailed(replicas: readonly Replica[]): Promise<void> {
    const { context } = this;
    const leaderless = [...context.partitions()].filter(
      (partition) =>
        partition.topic.deletion === 'none' &&
        partition.leadership !== null &&
        !context.isOnline(partition.leadership.leader, partition),
    );
    this.#partitions.move(leaderless, 'offline');
    const elected = await this.#partitions.electForOffline();
    const deleting = replicas.filter(({ partition }) => partition.topic.deletion !== 'none');
    const staying = replicas.filter(({ partition }) => partition.topic.deletion === 'none');
    await this.#replicas.move(staying, 'offline');
    const inPhase = (...phases: ReplicaPhase[]) =>
      deleting.filter((replica) => phases.includes(replicaPhase(replica)));
    await this.#replicas.move(inPhase('new', 'online'), 'offline');
    await this.#deletion.fail(inPhase('offline', 'deletionStarted'), 'a replica went offline');
    if (staying.length === 0 && elected.length === 0)
      await sendUpdateMetadata(this.#machines, context.brokers.keys(), []);
  }

  async #createPartitions(partitions: readonly PartitionContext[]): Promise<void> {
    if (partitions.length === 0) return;
    this.#partitions.move(partitions, 'new');
    const replicas: Replica[] = [];
    await inSlices(this.#parts, partitions, (partition) => replicas.push(...replicasOfPartition(partition)));
    await this.#replicas.move(replicas, 'new');
    await this.#partitions.moveOnline(partitions, { kind: 'offline', allowUnclean: false });
    await this.#replicas.move(replicas, 'online');
  }

  async #queueDeletions(names: readonly string[]): Promise<void> {
    const { store, deleteTopicEnable, log } = this.#parts;
    for (const name of names) {
      const topic = this.context.topics.get(name);
      if (topic === undefined || !deleteTopicEnable) {
        log.warn(
          topic === undefined
            ? 'a topic to delete does not exist'
            : 'ignoring a topic deletion because delete.topic.enable is false',
          {
            topic: name,
          },
        );
        await store.topics.removeDeletion(name, this.context.epochZkVersion);
      } else this.#deletion.queue([topic]);
    }
  }

  async #readBrokers(): Promise<Broker[]> {
    const ids = await this.#parts.store.brokers.ids(this.#brokersWatch.arm());
    return (await Promise.all(ids.map((id) => this.#readBroker(id)))).flatMap((broker) => broker ?? []);
  }

  async #readBroker(id: number): Promise<Broker | null> {
    const watch = getOrPut(this.#brokerWatches, id, () =>
      this.#slot(`broker ${id} modified`, () => this.#brokerModified(id)),
    );
    try {
      const found = await this.#parts.store.brokers.broker(id, watch.arm());
      if (found !== null) return { id, epoch: found.epoch, rack: found.rack, endpoints: found.endpoints };
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      this.#parts.log.error('ignoring the registration of a broker', { broker: id, error });
      return null;
    }
    this.#brokerWatches.delete(id);
    return null;
  }

  /** Handles a change to a broker's listeners. */
  async #brokerModified(id: number): Promise<void> {
    const found = await this.#readBroker(id);
    const known = this.context.brokers.get(id);
    if (found === null || known === undefined || found.epoch !== known.epoch) return;
    this.context.brokers.set(id, found);
    this.#parts.channel.setBrokers([...this.context.brokers.values()]);
    await sendUpdateMetadata(this.#machines, this.context.brokers.keys(), []);
  }

  /** Returns null for a topic that was deleted or is malformed. */
  async #readTopic(name: string): Promise<TopicContext | null> {
    const nameError = topicNameError(name);
    if (nameError !== null) {
      this.#parts.log.error('ignoring a topic', { topic: name, reason: nameError });
      return null;
    }
    const stored = await this.#readAssignment(name);
    if (stored === null) return null;
    const { topicIds } = this.#parts.protocol;
    if (stored.topicId === null && topicIds) {
      // Old admin clients erase the id (KAFKA-14190). Restore it, or brokers would no longer match their logs
      // to the topic.
      const { random, knownTopicId, store } = this.#parts;
      const known = knownTopicId(name) ?? ZERO_UUID;
      // A topic without partition states was recreated, and old logs must not be mistaken for its own.
      const isSame = known !== ZERO_UUID && (await store.topics.partitionsWithNode(name)).size > 0;
      const withId = { ...stored, topicId: isSame ? known : randomUuid(random) };
      return (await this.#replaceAssignment(name, withId, stored))
        ? this.#addTopic(name, withId)
        : this.#readTopic(name);
    }
    return this.#addTopic(name, stored);
  }

  async #addTopic(name: string, stored: StoredTopic): Promise<TopicContext> {
    const topic = this.context.addTopic(name, stored.topicId);
    await inSlices(this.#parts, stored.partitions, ([partition, assignment]) => {
      this.context.addPartition(topic, partition, assignment);
    });
    return topic;
  }

  async #readAssignment(name: string): Promise<VersionedTopic | null> {
    const watch = getOrPut(this.#topicWatches, name, () =>
      this.#slot(`topic ${name} modified`, () => this.topicModified(name)),
    );
    try {
      const stored = await this.#parts.store.topics.assignment(name, watch.arm());
      if (stored === null) this.#topicWatches.delete(name);
      return stored;
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      this.#parts.log.error('ignoring a topic until its znode is fixed', { topic: name, error });
      return null;
    }
  }

  /** Returns false on a version conflict. The topic's watch then reports the new assignment. */
  #replaceAssignment(name: string, next: StoredTopic, { zkVersion }: VersionedTopic): Promise<boolean> {
    return this.#parts.store.topics.setAssignment(name, next, zkVersion, this.context.epochZkVersion);
  }

  /** Removes partitions that were added to a topic that is being deleted. */
  async #restoreAssignment(topic: TopicContext, stored: VersionedTopic): Promise<void> {
    const { store } = this.#parts;
    const existing = await store.topics.partitionsWithNode(topic.name);
    const partitions = new Map(
      [...topic.partitions.values()]
        .filter(({ partition }) => existing.has(partition) && stored.partitions.has(partition))
        .map((context) => [context.partition, context.assignment]),
    );
    await this.#replaceAssignment(topic.name, { topicId: topic.id, partitions }, stored);
  }

  async #readLeaders(topics: readonly TopicContext[]): Promise<void> {
    const partitions = topics.flatMap((topic) => [...topic.partitions.values()]);
    const states = await readStates(this.#parts.store.topics, partitions);
    await inSlices(this.#parts, partitions, (partition, index) => {
      const state = states[index];
      if (state === null || state === undefined) return;
      const { writtenZxid: _, ...leadership } = state;
      partition.leadership = leadership;
    });
    await this.#recovery.readReports(new Set(this.context.brokers.keys()));
    await inSlices(this.#parts, partitions, (partition, index) =>
      this.#restarts.find(partition, states[index]?.writtenZxid ?? 0),
    );
  }

  /** Deletes notifications from before this term. The initial load covers them. */
  async #dropNotifications(): Promise<void> {
    const { notifications } = this.#parts.store;
    const { epochZkVersion } = this.context;
    const logDirs = await notifications.logDirEvents(this.#logDirWatch.arm());
    await notifications.removeLogDirEvents(nodesOf(logDirs), epochZkVersion);
    const isrs = await notifications.isrChanges(this.#isrWatch.arm());
    await notifications.removeIsrChanges(nodesOf(isrs), epochZkVersion);
  }

  #send(batch: CommandBatch): void {
    const { channel, enqueue } = this.#parts;
    batch.send((brokerId, command, done) => channel.send(brokerId, command, done), {
      leaderAndIsrDone: (brokerId, result) =>
        enqueue('LeaderAndIsr response', () => this.#leaderAndIsrDone(brokerId, result)),
      replicasDeleted: (brokerId, result) => {
        if (result.partitions.length === 0) return;
        enqueue('StopReplica response', () => this.#deletion.replicasDeleted(brokerId, result));
      },
    });
  }

  #slot(name: string, run: () => Promise<void>): WatchSlot {
    return new WatchSlot(() => this.#parts.enqueue(name, run));
  }
}

function nodesOf(events: readonly { node: string }[]): string[] {
  return events.map(({ node }) => node);
}
