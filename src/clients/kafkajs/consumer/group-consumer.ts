import type { PartitionMetrics } from '../../kafka/consumer/consumer-metrics.ts';
import { AssignerProtocol } from '../assigner-protocol.ts';
import { EARLIEST_OFFSET } from '../constants.ts';
import { CooperativeAssigner } from '../cooperative-assigner.ts';
import { describeGroups } from '../describe-groups.ts';
import { hasType, isOfMembership } from '../error-kinds.ts';
import { KafkaJSError, KafkaJSNonRetriableError } from '../errors.ts';
import { Limiter } from '../limiter.ts';
import { Bail, createRetrier, type Retrier } from '../retrier.ts';
import type { Offsets } from '../types/common.ts';
import type { ConsumerSettings, RunSettings } from './consumer-settings.ts';
import { GroupSession, type OffsetsToCommit } from './group-session.ts';
import { JoinGate } from './join-gate.ts';
import { OffsetTracker } from './offset-tracker.ts';
import { SubscriptionState } from './subscription-state.ts';
import { type Origin, partitionKey, type Tenure, Tenures } from './tenures.ts';

interface Seek {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** The generation in which its partition was found to be between two members. */
  awaitedIn?: number;
}

/**
 * A member of a group: joins and joins again, beats when it is time to and somebody calls, knows what it was given and
 * how far it got, and commits. Does nothing by itself: the runner drives it.
 *
 * An eager member is told of a rebalance by the failure of a beat or a commit, which ends all work. For a cooperative one
 * those do not fail: it {@link GroupConsumer.mustJoin}, and works on meanwhile.
 */
export class GroupConsumer {
  readonly subscriptions = new SubscriptionState();
  readonly tenures = new Tenures();
  /** Holds until a join has ended in an assignment. */
  mustJoin = false;
  private readonly gate = new JoinGate();
  private readonly settings: ConsumerSettings;
  private readonly run: RunSettings;
  private readonly session: GroupSession;
  private readonly retrier: Retrier;
  private readonly topics: string[];
  /** Where users want to go on, until that has taken effect. */
  private readonly seeks = new Map<string, Seek>();
  /** The loops of all brokers settle offsets: one that looked up a partition beside another's seek would undo it. */
  private readonly settling = new Limiter(1);
  private offsets: OffsetTracker;
  /** How many partitions the subscribed topics had when the group was joined. */
  private partitionCounts: ReadonlyMap<string, number> | undefined;
  private lastBeatMs: number;
  private beating: Promise<void> | undefined;
  private lastCommitMs: number;
  private isOver = false;

  constructor(settings: ConsumerSettings, run: RunSettings) {
    this.settings = settings;
    this.run = run;
    this.session = new GroupSession(settings.cluster, settings.groupId, settings.groupInstanceId);
    this.retrier = createRetrier(settings.env, settings.retry);
    this.topics = [...settings.fromBeginning.keys()];
    this.offsets = new OffsetTracker(settings.committed, new Map());
    this.lastBeatMs = this.nowMs;
    this.lastCommitMs = this.nowMs;
  }

  get memberFacts(): { groupId: string; memberId: string } {
    return { groupId: this.settings.groupId, memberId: this.session.memberId };
  }

  async connect(): Promise<void> {
    const { cluster, instrumentation } = this.settings;
    await cluster.connect();
    instrumentation.emit(instrumentation.events.CONNECT);
    await cluster.refreshMetadataIfNecessary();
  }

  /** Becomes a member with an assignment; again after a rebalance. What does not concern the group's state bails out. */
  joinAndSync(): Promise<void> {
    return this.settings.isCooperative
      ? this.gate.closeFor(() => this.joinUntilSynced())
      : this.joinUntilSynced();
  }

  /** Lets go of what was revoked, once its handlers have ended and their work is committed. */
  async handOver(): Promise<void> {
    const revoked = this.tenures.in('revoked');
    await Promise.allSettled(revoked.map(({ work }) => work));
    // Also what the partitions that stay have left uncommitted during the join.
    try {
      if (this.run.autoCommit) await this.commitOf(this.offsets.uncommitted().topics)();
    } catch (error) {
      // The group waits for this member's join, and takes no commit before.
      if (!hasType(error, 'REBALANCE_IN_PROGRESS')) throw error;
    }
    this.giveUp(revoked);
  }

  private joinUntilSynced(): Promise<void> {
    const { instrumentation, logger } = this.settings;
    const startMs = this.nowMs;
    return this.retrier(async () => {
      if (this.isOver) throw new Bail(new KafkaJSNonRetriableError('The consumer was stopped'));
      try {
        await this.join();
        await this.sync();
      } catch (error) {
        if (!isOfMembership(error)) throw new Bail(error);
        this.takeNoteOf(error);
        throw new KafkaJSError(error as Error);
      }
      this.settings.counts.rebalances++;
      const { leaderId, isLeader, groupProtocol } = this.session;
      const payload = {
        ...this.memberFacts,
        leaderId,
        isLeader,
        memberAssignment: Object.fromEntries(
          this.subscriptions.assigned().map(({ topic, partitions }) => [topic, partitions]),
        ),
        groupProtocol,
        duration: this.nowMs - startMs,
      };
      instrumentation.emit(instrumentation.events.GROUP_JOIN, payload);
      logger.namespace('ConsumerGroup').info('Consumer has joined the group', payload);
    });
  }

  /** Joins no more, but for the attempt that may be under way. */
  end(): void {
    this.isOver = true;
  }

  /** Draws the consequences of what the coordinator has answered. */
  takeNoteOf(error: unknown): void {
    // The next join is that of a newcomer.
    if (hasType(error, 'UNKNOWN_MEMBER_ID')) this.session.memberId = '';
    if (hasType(error, 'UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION')) {
      // Others may have its partitions by now.
      if (this.settings.isCooperative) this.giveUp(this.tenures.in('held', 'revoked'));
      this.mustJoin = true;
    }
    if (hasType(error, 'REBALANCE_IN_PROGRESS')) this.mustJoin = true;
  }

  leave(): Promise<void> {
    return this.session.leave();
  }

  /** Beats when `heartbeatInterval` is over. Calls at the same time share one beat. */
  heartbeat(): Promise<void> {
    this.beating ??= this.beatIfDue().finally(() => {
      this.beating = undefined;
    });
    return this.beating;
  }

  /** The member must join when a subscribed topic has more partitions than when the group was joined. */
  checkForStaleAssignment(): void {
    const counts = this.countPartitions();
    for (const [topic, count] of this.partitionCounts ?? counts) {
      if (this.mustJoin || (counts.get(topic) ?? 0) <= count) continue;
      this.settings.logger.namespace('ConsumerGroup').warn('Topic has been updated, resync group', { topic });
      this.mustJoin = true;
    }
  }

  /** Takes up seeks, and looks up where partitions begin that nothing is known of. During a join these have to wait. */
  settleOffsets(): Promise<void> {
    return this.settling.run(async () => {
      if (this.gate.isClosed) return;
      await this.ask(async () => {
        await this.takeUpSeeks();
        await this.lookUpOffsets();
      });
    });
  }

  private async takeUpSeeks(): Promise<void> {
    const others: Seek[] = [];
    for (const seek of [...this.seeks.values()]) {
      const tenure = this.tenures.of(seek.topic, seek.partition);
      if (tenure !== undefined) {
        await this.moveTo(tenure, seek.offset);
        this.forget(seek);
      } else if (seek.awaitedIn !== this.session.generationId) others.push(seek);
    }
    if (others.length === 0) return;
    // A cooperative member gets its share in a later round, where others have to give it up first.
    const isUnowned = this.settings.isCooperative ? await this.askForUnowned() : () => false;
    for (const seek of others) {
      if (isUnowned(seek)) seek.awaitedIn = this.session.generationId;
      else this.forget(seek);
    }
  }

  /** Unless a later one has taken its place. */
  private forget(seek: Seek): void {
    const key = partitionKey(seek.topic, seek.partition);
    if (this.seeks.get(key) === seek) this.seeks.delete(key);
  }

  /** Which partitions of the subscribed topics no member has. In a rebalance the coordinator names no owners. */
  private async askForUnowned(): Promise<(seek: Seek) => boolean> {
    const [group] = await describeGroups(this.settings.cluster, [this.settings.groupId]);
    const shares = (group?.members ?? []).map(
      ({ memberAssignment }) => AssignerProtocol.MemberAssignment.decode(memberAssignment)?.assignment ?? {},
    );
    const counts = this.countPartitions();
    return ({ topic, partition }) =>
      partition < (counts.get(topic) ?? 0) && !shares.some((share) => share[topic]?.includes(partition));
  }

  private async lookUpOffsets(): Promise<void> {
    const unknown = this.subscriptions
      .assigned()
      .map(({ topic, partitions }) => ({
        topic,
        partitions: partitions.filter((partition) => this.offsets.next(topic, partition) === undefined),
      }))
      .filter(({ partitions }) => partitions.length > 0);
    if (unknown.length === 0) return;
    for (const { topic, partitions } of await this.session.fetchOffsets(unknown)) {
      const without: { partition: number }[] = [];
      for (const { partition, offset } of partitions) {
        if (Number(offset) >= 0) this.offsets.setCommitted(topic, partition, Number(offset));
        else without.push({ partition });
      }
      if (without.length > 0) await this.beginAtDefault(topic, without);
    }
  }

  /** Where the next fetch of a partition begins; undefined for one that is not to be fetched. */
  nextOffset(topic: string, partition: number): number | undefined {
    const waits = this.subscriptions.isPaused(topic, partition) || this.hasSeek(topic, partition);
    return waits ? undefined : this.offsets.next(topic, partition);
  }

  seek(topic: string, partition: number, offset: number): void {
    this.seeks.set(partitionKey(topic, partition), { topic, partition, offset });
  }

  /** Whether a seek has come since something was fetched. */
  isSoughtSince({ tenure, moves }: Origin): boolean {
    return tenure.moves !== moves || this.hasSeek(tenure.topic, tenure.partition);
  }

  resolveOffset({ tenure, moves }: Origin, offset: number): void {
    if (tenure.state !== 'over' && tenure.moves === moves)
      this.offsets.resolve(tenure.topic, tenure.partition, offset);
  }

  private hasSeek(topic: string, partition: number): boolean {
    return this.seeks.has(partitionKey(topic, partition));
  }

  partitionMetrics(): PartitionMetrics[] {
    return this.tenures.in('held').map(({ topic, partition, log, replicaId }) => {
      const position = this.offsets.next(topic, partition);
      const isKnown = position !== undefined && log !== undefined;
      return {
        topic,
        partition,
        position,
        lag: isKnown ? Math.max(0, log.endOffset - position) : undefined,
        lead: isKnown && log.startOffset >= 0 ? Math.max(0, position - log.startOffset) : undefined,
        preferredReplica: replicaId,
      };
    });
  }

  uncommittedOffsets(): Offsets {
    return this.offsets.uncommitted();
  }

  /** Begins a partition anew whose offset its log does not have (any more). */
  async resetOffset(topic: string, partition: number): Promise<void> {
    this.offsets.clear(topic, partition);
    await this.beginAtDefault(topic, [{ partition }]);
  }

  /** Commits these, or all that has been resolved and not committed: that is left for later during a cooperative join. */
  async commitOffsets(offsets?: { readonly topics: readonly OffsetsToCommit[] }): Promise<void> {
    if (offsets !== undefined) await this.commitOf(offsets.topics)();
    else await this.unlessRebalancing(this.commitOf(this.offsets.uncommitted().topics));
  }

  /**
   * A commit that can be tried again and again. A cooperative member may be in a later generation by the time it is sent, and
   * coordinators do not look at whose a partition is: what the member has lost since it was read is left out here.
   */
  commitOf(topics: readonly OffsetsToCommit[]): () => Promise<void> {
    if (!this.settings.isCooperative) return () => this.commit(topics);
    const tenures = topics.flatMap(({ topic, partitions }) =>
      partitions.flatMap(({ partition }) => this.tenures.behind(topic, Number(partition)) ?? []),
    );
    const commit = () => this.commit(this.without(topics, tenures));
    return topics.length === 0 ? commit : () => this.ask(commit);
  }

  /** But for those of the tenures that are over. */
  private without(
    topics: readonly OffsetsToCommit[],
    tenures: readonly Tenure[],
  ): readonly OffsetsToCommit[] {
    const lost = tenures
      .filter(({ state }) => state === 'over')
      .map(({ topic, partition }) => partitionKey(topic, partition));
    if (lost.length === 0) return topics;
    this.settings.logger
      .namespace('ConsumerGroup')
      .warn('Offsets of partitions that this member has lost are not committed', {
        ...this.memberFacts,
        lost,
      });
    return topics
      .map(({ topic, partitions }) => ({
        topic,
        partitions: partitions.filter(({ partition }) => !lost.includes(partitionKey(topic, partition))),
      }))
      .filter(({ partitions }) => partitions.length > 0);
  }

  private async commit(topics: readonly OffsetsToCommit[]): Promise<void> {
    if (topics.length > 0) {
      await this.session.commit(topics);
      this.settings.counts.commits++;
      const { instrumentation } = this.settings;
      instrumentation.emit(instrumentation.events.COMMIT_OFFSETS, { ...this.generationFacts, topics });
      for (const { topic, partitions } of topics) {
        for (const { partition, offset } of partitions) {
          this.offsets.setCommitted(topic, Number(partition), Number(offset));
        }
      }
    }
    this.lastCommitMs = this.nowMs;
  }

  /** Commits when `autoCommitInterval` is over or `autoCommitThreshold` reached. */
  async commitOffsetsIfNecessary(): Promise<void> {
    const { autoCommitInterval: interval, autoCommitThreshold: threshold } = this.run;
    const isTime = interval !== null && this.nowMs >= this.lastCommitMs + interval;
    if (isTime || (threshold !== null && this.offsets.countUncommitted() >= threshold))
      await this.commitOffsets();
  }

  /** Asks the coordinator. A cooperative member takes note of a refusal before anything else is sent. */
  private ask(request: () => Promise<void>): Promise<void> {
    if (!this.settings.isCooperative) return request();
    return this.gate.pass(() =>
      request().catch((error: unknown) => {
        this.takeNoteOf(error);
        throw error;
      }),
    );
  }

  /** For what is done again and again, and may be left out while a cooperative group changes. */
  private async unlessRebalancing(job: () => Promise<void>): Promise<void> {
    if (this.gate.isClosed) return;
    try {
      await job();
    } catch (error) {
      if (!this.settings.isCooperative || !isOfMembership(error)) throw error;
    }
  }

  private giveUp(tenures: readonly Tenure[]): void {
    for (const tenure of tenures) {
      if (tenure.state === 'over') continue;
      tenure.state = 'over';
      this.offsets.clear(tenure.topic, tenure.partition);
    }
  }

  private get nowMs(): number {
    return this.settings.env.clock.nowMs();
  }

  private get generationFacts(): { groupId: string; memberId: string; groupGenerationId: number } {
    return { ...this.memberFacts, groupGenerationId: this.session.generationId };
  }

  private async join(): Promise<void> {
    const { cluster, groupId, sessionTimeoutMs, rebalanceTimeoutMs, assigners } = this.settings;
    await cluster.coordinatorOf(groupId);
    const { topics, session } = this;
    const claim = {
      ownedPartitions: this.settings.isCooperative ? this.tenures.in('held') : [],
      generationId: session.memberId === '' ? -1 : session.generationId,
    };
    const protocols = assigners.map((assigner) =>
      assigner instanceof CooperativeAssigner
        ? assigner.protocol({ topics }, claim)
        : assigner.protocol({ topics }),
    );
    await session.join({ sessionTimeoutMs, rebalanceTimeoutMs, protocols });
    // A static member that is late for a rebalance stays a member, and others may have worked on its partitions since.
    if (this.settings.isCooperative && session.generationId > claim.generationId + 1)
      this.giveUp(this.tenures.in('held'));
  }

  private async sync(): Promise<void> {
    const bytes = await this.session.sync(this.session.isLeader ? await this.assign() : []);
    this.partitionCounts = this.countPartitions();
    const decoded = AssignerProtocol.MemberAssignment.decode(bytes)?.assignment ?? {};
    const given = new Map(Object.entries(decoded));
    const foreign = [...given.keys()].filter((topic) => !this.topics.includes(topic));
    if (foreign.length > 0) this.tellOfForeignTopics([...given.keys()], foreign);
    for (const topic of foreign) given.delete(topic);
    await this.learnOf(given);
    this.subscriptions.assign(given);
    if (!this.settings.isCooperative) {
      for (const tenure of this.tenures.in('held')) tenure.state = 'over';
      this.offsets = new OffsetTracker(this.settings.committed, given);
    }
    for (const { topic, partition } of this.tenures.assign(given)) this.offsets.add(topic, partition);
    // What is revoked goes to its next member by another rebalance.
    this.mustJoin = this.tenures.in('revoked').length > 0;
  }

  /** The leader may know of partitions that have come after this member's metadata. */
  private async learnOf(assignment: ReadonlyMap<string, readonly number[]>): Promise<void> {
    const counts = this.countPartitions();
    for (const [topic, partitions] of assignment) {
      if (Math.max(-1, ...partitions) < (counts.get(topic) ?? 0)) continue;
      await this.settings.cluster.refreshMetadata();
      this.partitionCounts = this.countPartitions();
      return;
    }
  }

  private async assign(): Promise<{ memberId: string; memberAssignment: Buffer }[]> {
    const { assigners, cluster } = this.settings;
    const { groupProtocol, members } = this.session;
    const assigner = assigners.find(({ name }) => name === groupProtocol);
    if (assigner === undefined) {
      throw new KafkaJSNonRetriableError(
        `Unsupported partition assigner "${groupProtocol}", the assigner wasn't found in the assigners list`,
      );
    }
    await cluster.refreshMetadata();
    return assigner.assign({ members, topics: this.topics });
  }

  private tellOfForeignTopics(assignedTopics: string[], topicsNotSubscribed: string[]): void {
    const { instrumentation, logger } = this.settings;
    const payload = {
      ...this.memberFacts,
      generationId: this.session.generationId,
      assignedTopics,
      topicsSubscribed: this.topics,
      topicsNotSubscribed,
    };
    instrumentation.emit(instrumentation.events.RECEIVED_UNSUBSCRIBED_TOPICS, payload);
    logger.namespace('ConsumerGroup').warn('Consumer group received unsubscribed topics', payload);
  }

  private countPartitions(): ReadonlyMap<string, number> {
    const { cluster } = this.settings;
    return new Map(this.topics.map((topic) => [topic, cluster.findTopicPartitionMetadata(topic).length]));
  }

  private async beatIfDue(): Promise<void> {
    const { heartbeatIntervalMs, instrumentation } = this.settings;
    if (this.session.memberId === '' || this.nowMs < this.lastBeatMs + heartbeatIntervalMs) return;
    await this.unlessRebalancing(async () => {
      const payload = this.generationFacts;
      await this.ask(() => this.session.heartbeat());
      instrumentation.emit(instrumentation.events.HEARTBEAT, payload);
      this.lastBeatMs = this.nowMs;
    });
  }

  private async moveTo(tenure: Tenure, offset: number): Promise<void> {
    const { topic, partition } = tenure;
    let target = offset;
    if (offset < 0) {
      const [found] = await this.settings.cluster.fetchTopicsOffset([
        { topic, partitions: [{ partition }], fromBeginning: offset === EARLIEST_OFFSET },
      ]);
      target = Number(found?.partitions[0]?.offset);
    }
    tenure.moves++;
    this.offsets.clear(topic, partition);
    if (this.run.autoCommit) {
      await this.session.commit([{ topic, partitions: [{ partition, offset: String(target) }] }]);
      this.offsets.setCommitted(topic, partition, target);
    } else this.offsets.resolve(topic, partition, target - 1);
  }

  /** Where the group has nothing, the subscription says where to begin. */
  private async beginAtDefault(topic: string, partitions: { partition: number }[]): Promise<void> {
    const fromBeginning = this.settings.fromBeginning.get(topic) ?? false;
    const found = await this.settings.cluster.fetchTopicsOffset([{ topic, partitions, fromBeginning }]);
    for (const { partition, offset } of found.flatMap((each) => each.partitions)) {
      this.offsets.setCommitted(topic, partition, Number(offset));
    }
  }
}
