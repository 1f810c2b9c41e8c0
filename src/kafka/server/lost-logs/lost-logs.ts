import { CoalescedTask } from '../../../base/coalesced-task.ts';
import { mapConcurrently } from '../../../base/concurrency-limiter.ts';
import { pause } from '../../../base/pause.ts';
import type { Env } from '../../../env/env.ts';
import {
  furthestReplica,
  isAhead,
  type ReplicaEnd,
  uncleanElectionCommand,
} from '../../../wire/kafka/replica-ends.ts';
import { type TopicPartition, topicPartitionKey } from '../../../wire/kafka/topic-partition.ts';
import type { BrokerReplicaEnd, ReplicaEndsPort } from '../../controller/ports.ts';
import { ListOffsetsTimestamp } from '../../log/common/log-types.ts';
import type { LogManager } from '../../log/log-manager.ts';
import type { LeaderAndIsrPartition } from '../../metadata/controller-commands.ts';
import type { MetadataCache } from '../../metadata/metadata-cache.ts';
import { noLeader } from '../../metadata/model.ts';
import type { ZkStores } from '../../zk/stores.ts';
import type { VersionedPartitionState } from '../../zk/topic-store.ts';
import { MAX_IN_FLIGHT_REQUESTS } from '../../zk/zk-connection.ts';
import type { BrokerLogs } from '../../zk/znodes/broker-logs.ts';
import { CAUSES, findLostLogs, type LostLog, unlessMalformed } from './find-lost-logs.ts';

const CHECK_INTERVAL_MS = 500;
const REPORT_TIMEOUT_MS = 2_000;
/** How often the other replicas of a waiting partition are asked again while the same brokers are live. */
const COMPARE_INTERVAL_MS = 5_000;
/** The znode's list is limited by `jute.maxbuffer`. Missing logs, which need no entry, come last. */
const MAX_RECORDED_CHARACTERS = 512 * 1024;
const LISTED_IN_LOG = 20;

export interface LostLogsDependencies {
  readonly env: Env;
  readonly brokerId: number;
  readonly logs: LogManager;
  readonly metadata: MetadataCache;
  readonly stores: Pick<ZkStores, 'brokers' | 'topics'>;
  readonly replicaEnds: ReplicaEndsPort;
  readonly allowsUncleanElection: (topic: string) => boolean;
  readonly minInsyncReplicas: (topic: string) => number;
  /** How long a topic that allows unclean elections waits for another replica to start. */
  readonly uncleanWaitMs: number;
  /** Asks the controller to resend the roles of this broker's replicas. */
  readonly askController: () => void;
}

interface Waiting extends LostLog {
  /** The last message about this partition, which is logged only when it changes. */
  reported?: string;
  /** The replica has opened outside the ISR. If it is in the ISR again, it has caught up with a leader. */
  hasOpened?: boolean;
}

/** What the other replicas of a partition have reported. */
interface Comparison {
  /** In the order of the assignment. */
  readonly ends: readonly BrokerReplicaEnd[];
  /** The one with the most data, if it has more than this broker. */
  readonly ahead: BrokerReplicaEnd | undefined;
  /** The brokers that have not reported. */
  readonly silent: readonly number[];
}

/**
 * Keeps replicas that have lost committed records from leading, which would make the others truncate. It
 * needs nothing from the controller that Apache's does not do.
 *
 * 1. Before the broker registers, such a replica leaves each ISR that has another member.
 * 2. While it is still in the ISR, it fails LeaderAndIsr like a replica on a failed disk. The controller then
 *    takes it offline, but keeps it as the last ISR member, so it leads again if its disk returns.
 * 3. It opens once another replica leads, or once all others have reported that they have no more data. If one
 *    has more and the loss is final, that replica replaces it in the ISR. Otherwise an operator decides.
 */
export class LostLogs {
  private readonly deps: LostLogsDependencies;
  private readonly waiting = new Map<string, Waiting>();
  /** For partitions whose ISR this broker left: commands below this leader epoch predate that. */
  private readonly leftInEpoch = new Map<string, number>();
  private readonly abort = new AbortController();
  private readonly writes = new CoalescedTask(() => this.write());
  private stored: BrokerLogs | null = null;
  private directories: Pick<BrokerLogs, 'brokerEpoch' | 'logDirs'> = { brokerEpoch: -1, logDirs: 0 };
  private stopListening: (() => void) | undefined;

  constructor(deps: LostLogsDependencies) {
    this.deps = deps;
  }

  /** Call it after the logs are loaded and before the broker registers. */
  async find(newLogDirs: ReadonlySet<string>): Promise<void> {
    const { env, brokerId, logs, stores } = this.deps;
    this.stored = await unlessMalformed(stores.brokers.logs(brokerId));
    this.directories = this.stored ?? this.directories;
    // The broker stops if all its directories have failed. Their logs may be complete at the next start.
    if (logs.loadFindings().length === 0) return;
    const lost = await findLostLogs(stores.topics, { ...this.deps, stored: this.stored, newLogDirs });
    if (lost.length === 0) return;
    const live = new Set(await stores.brokers.ids());
    const inSync = await mapConcurrently(lost, MAX_IN_FLIGHT_REQUESTS, (log) => this.leaveIsr(log, live));
    for (const [cause, { text }] of Object.entries(CAUSES)) {
      const keys = lost.filter((log, index) => log.cause === cause && inSync[index]).map(topicPartitionKey);
      if (keys.length === 0 || cause === 'uncreated') continue;
      env.log.warn(`an in-sync replica may have lost records: ${text}`, {
        count: keys.length,
        partitions: keys.slice(0, LISTED_IN_LOG),
      });
    }
    if (this.waiting.size > 0) await this.writes.run();
  }

  /** Whether the replica must stay closed in this state. */
  refuses(state: LeaderAndIsrPartition): boolean {
    const { brokerId } = this.deps;
    const key = topicPartitionKey(state);
    if (state.isNew) this.leftInEpoch.delete(key);
    if (state.leader === brokerId && state.leaderEpoch < (this.leftInEpoch.get(key) ?? -1)) return true;
    this.leftInEpoch.delete(key);
    const log = this.waiting.get(key);
    if (log === undefined) return false;
    // Only `watch` ends a wait, because the controller may have taken the replica offline meanwhile.
    log.hasOpened ||= !state.isr.includes(brokerId);
    return !log.hasOpened;
  }

  /** Call it once the broker has metadata. `address` is where operators reach this broker. */
  async start(brokerEpoch: number, address: string): Promise<void> {
    const { metadata } = this.deps;
    this.inBackground(this.watch(address));
    if (this.stored !== null || metadata.image.brokers.size > 1) return this.markLogDirs(brokerEpoch);
    // A cluster that has only ever had one broker has no other replicas to protect.
    this.stopListening = metadata.listen(({ brokers }) => {
      if (brokers.size < 2) return;
      this.stopListening?.();
      this.inBackground(this.markLogDirs(brokerEpoch));
    });
  }

  close(): void {
    this.stopListening?.();
    this.abort.abort();
  }

  private inBackground(work: Promise<void>): void {
    work.catch((error: unknown) => {
      if (!this.abort.signal.aborted) this.deps.env.log.error('the check for lost logs failed', { error });
    });
  }

  /** Returns whether the replica was in the ISR. If it cannot leave, it waits. */
  private async leaveIsr(log: LostLog, live: ReadonlySet<number>): Promise<boolean> {
    const { brokerId, stores, allowsUncleanElection } = this.deps;
    for (;;) {
      const state = await unlessMalformed(stores.topics.partitionState(log.topic, log.partition));
      if (state === null || !state.isr.includes(brokerId))
        return this.leftInEpoch.has(topicPartitionKey(log));
      const others = state.isr.filter((id) => id !== brokerId);
      // An unclean election could otherwise prefer a replica that has even less data.
      const isBestGuess =
        CAUSES[log.cause].isFinal && log.cause !== 'uncreated' && allowsUncleanElection(log.topic);
      if (others.length === 0 && (log.replicas === 1 || isBestGuess)) return true;
      // A live leader would not learn of a state that the controller did not write.
      if (others.length === 0 || live.has(state.leader)) {
        this.waiting.set(topicPartitionKey(log), log);
        return true;
      }
      if (await this.replaceIsr(log, state, others)) return true;
    }
  }

  /** Returns false if the state has changed since it was read. */
  private async replaceIsr(log: LostLog, state: VersionedPartitionState, isr: number[]): Promise<boolean> {
    const next = { ...state, isr, leader: noLeader, leaderEpoch: state.leaderEpoch + 1 };
    this.leftInEpoch.set(topicPartitionKey(log), next.leaderEpoch);
    return this.deps.stores.topics.replaceState(log, next, state.partitionEpoch);
  }

  /** The files come first: a znode that is newer than a directory marks that directory as an older copy. */
  private async markLogDirs(brokerEpoch: number): Promise<void> {
    const logDirs = await this.deps.logs.writeBrokerEpoch(brokerEpoch);
    // If every write has failed, the broker stops, and its directories are still the ones that it last used.
    if (this.abort.signal.aborted || logDirs === 0) return;
    this.directories = { brokerEpoch, logDirs };
    await this.writes.run();
  }

  private async write(): Promise<void> {
    const { stores, brokerId } = this.deps;
    let characters = 0;
    const recorded = [...this.waiting]
      .filter(([, { cause }]) => cause !== 'uncreated')
      .sort(([, a], [, b]) => Number(a.cause === 'missing') - Number(b.cause === 'missing'))
      .filter(([key]) => {
        characters += `"${key}",`.length;
        return characters <= MAX_RECORDED_CHARACTERS;
      });
    const keysOf = (isFinal: boolean): string[] =>
      recorded.filter(([, { cause }]) => CAUSES[cause].isFinal === isFinal).map(([key]) => key);
    await stores.brokers.setLogs(brokerId, {
      ...this.directories,
      lost: keysOf(false),
      unverified: keysOf(true),
    });
  }

  private async watch(address: string): Promise<void> {
    const { env, metadata, askController } = this.deps;
    const startedMs = env.clock.monotonicMs();
    let compared = { atMs: Number.NEGATIVE_INFINITY, brokers: '' };
    while (this.waiting.size > 0) {
      await pause(env.timers, CHECK_INTERVAL_MS, this.abort.signal);
      const before = this.waiting.size;
      try {
        const leaderless = await this.endObsoleteWaits();
        const atMs = env.clock.monotonicMs();
        const live = Array.from(metadata.image.brokers.values(), ({ epoch }) => epoch);
        const brokers = `${live} ${leaderless.length}`;
        if (brokers !== compared.brokers || atMs - compared.atMs >= COMPARE_INTERVAL_MS) {
          compared = { atMs, brokers };
          await this.compare(leaderless, atMs - startedMs, address);
        }
        if (this.waiting.size < before) await this.writes.run();
      } catch (error) {
        if (this.abort.signal.aborted) return;
        env.log.warn('cannot check the partitions whose logs are lost; retrying', { error });
      }
      if (this.waiting.size < before) askController();
    }
  }

  /** Ends the waits of replicas that have left the ISR or are being deleted. Returns those without a leader. */
  private async endObsoleteWaits(): Promise<Waiting[]> {
    const { brokerId, metadata, stores } = this.deps;
    const deleting = new Set(await stores.topics.deletions());
    const topics = new Set(await stores.topics.topics());
    return [...this.waiting].flatMap(([key, log]) => {
      const state = metadata.image.partition(log.topic, log.partition);
      const hasLeftIsr = log.hasOpened === true || state?.isr.includes(brokerId) === false;
      const isObsolete = hasLeftIsr || deleting.has(log.topic) || !topics.has(log.topic);
      if (isObsolete) this.waiting.delete(key);
      return !isObsolete && state?.leader === noLeader && state.isr.length === 1 ? [log] : [];
    });
  }

  private async compare(logs: readonly Waiting[], waitedMs: number, address: string): Promise<void> {
    const { brokerId, metadata, replicaEnds, allowsUncleanElection, uncleanWaitMs } = this.deps;
    const { image } = metadata;
    const othersOf = ({ topic, partition }: TopicPartition): number[] =>
      (image.partition(topic, partition)?.replicas ?? []).filter((id) => id !== brokerId);
    const reports = await replicaEnds.of(
      logs.map((log) => ({ ...log, brokerIds: othersOf(log).filter((id) => image.brokers.has(id)) })),
      REPORT_TIMEOUT_MS,
    );
    await mapConcurrently([...logs.entries()], MAX_IN_FLIGHT_REQUESTS, async ([index, log]) => {
      if (this.abort.signal.aborted) return;
      const ends = reports[index] ?? [];
      const silent = othersOf(log).filter((id) => !ends.some((end) => end.brokerId === id));
      const best = furthestReplica(ends);
      const ahead = best !== undefined && isAhead(best, await this.ownEnd(log)) ? best : undefined;
      const acceptsRisk = allowsUncleanElection(log.topic) && waitedMs >= uncleanWaitMs;
      if (ahead === undefined && (silent.length === 0 || acceptsRisk)) this.resume(log, silent);
      else if (ahead !== undefined && silent.length === 0 && CAUSES[log.cause].isFinal)
        await this.handOver(log, ahead);
      else this.report(log, { ends, ahead, silent }, address);
    });
  }

  private async ownEnd(partition: TopicPartition): Promise<ReplicaEnd> {
    const log = this.deps.logs.get(partition);
    const newest = await log?.offsetForTimestamp(ListOffsetsTimestamp.MAX_TIMESTAMP);
    return { endOffset: log?.logEndOffset ?? 0, leaderEpoch: newest?.leaderEpoch ?? -1 };
  }

  private resume(log: Waiting, unknownReplicas: readonly number[]): void {
    const partition = topicPartitionKey(log);
    this.waiting.delete(partition);
    if (log.cause === 'uncreated' && unknownReplicas.length === 0) return;
    const reason =
      unknownReplicas.length === 0 ? 'no other replica has more data' : 'unclean elections are enabled';
    this.deps.env.log.warn(`a replica that may have lost records can lead again, because ${reason}`, {
      partition,
    });
  }

  private async handOver(log: Waiting, best: BrokerReplicaEnd): Promise<void> {
    const { env, brokerId, stores } = this.deps;
    const partition = topicPartitionKey(log);
    const state = await stores.topics.partitionState(log.topic, log.partition);
    if (state === null || state.leader !== noLeader) return;
    // The write of an earlier attempt may have succeeded without a response.
    if (state.isr.includes(brokerId) && !(await this.replaceIsr(log, state, [best.brokerId]))) return;
    this.waiting.delete(partition);
    env.log.warn(`the replica with the most data replaces this one in the ISR: ${CAUSES[log.cause].text}`, {
      partition,
      broker: best.brokerId,
      endOffset: best.endOffset,
    });
  }

  private report(log: Waiting, { ends, ahead, silent }: Comparison, address: string): void {
    const { isFinal, text } = CAUSES[log.cause];
    const partition = topicPartitionKey(log);
    const sentences = [`${partition} has no leader: this broker has the last in-sync replica, but ${text}`];
    if (!isFinal) sentences.push('If the disk can be repaired or mounted, restart this broker with it');
    if (silent.length > 0) {
      sentences.push(`Start the brokers that have not reported their replicas: ${silent.join(', ')}`);
    }
    const preceding = ends
      .slice(0, ahead === undefined ? 0 : ends.indexOf(ahead))
      .map(({ brokerId }) => brokerId);
    if (preceding.length > 0) {
      sentences.push(
        `If the controller is Apache's, stop broker ${preceding.join(' and ')} before an election`,
      );
    }
    sentences.push(
      ahead === undefined
        ? "To continue with this broker's log instead, set unclean.leader.election.enable=true for the topic"
        : `Broker ${ahead.brokerId} has the most data, up to offset ${ahead.endOffset}. To elect it and ` +
            `give up any later records, run: ${uncleanElectionCommand(address, log)}`,
    );
    const message = sentences.join('. ');
    if (message !== log.reported) this.deps.env.log.error(message, { partition });
    log.reported = message;
  }
}
