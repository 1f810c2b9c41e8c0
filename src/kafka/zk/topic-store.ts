import { mapConcurrently } from '../../base/concurrency-limiter.ts';
import {
  ControllerMovedError,
  checkedWrites,
  controllerCheck,
  fencedWrite,
  fencedWrites,
} from './fenced-writes.ts';
import { createRecursive, ensurePath } from './paths.ts';
import { isZooKeeperError, type Watch, type Znode, ZooKeeperError, type ZooKeeperOp } from './port.ts';
import { MAX_IN_FLIGHT_REQUESTS, type ZkConnection } from './zk-connection.ts';
import { deleteTopicPath, deleteTopicsPath, type TopicPartition } from './znodes/admin.ts';
import { encodeEntityConfig, entityConfigPath } from './znodes/entity-config.ts';
import {
  decodePartitionState,
  encodePartitionState,
  type PartitionState,
  partitionPath,
  partitionStatePath,
  partitionsPath,
} from './znodes/partition-state.ts';
import { decodeTopic, encodeTopic, type TopicAssignment, topicPath, topicsPath } from './znodes/topic.ts';

/** A topic and the version of its node. */
export interface VersionedTopic extends TopicAssignment {
  zkVersion: number;
}

/** The state of a partition and the version of its node. */
export interface VersionedPartitionState extends PartitionState {
  partitionEpoch: number;
  /** Zxid of the last write; a broker whose epoch is greater has registered since. */
  writtenZxid: number;
}

export interface PartitionStateWrite extends TopicPartition {
  state: PartitionState;
  /** Version that the node must have; not looked at when creating. */
  partitionEpoch: number;
}

/**
 * What became of one guarded write: the new version of the node, `conflict` when the node had another version or was there
 * already (also by the write itself, when the first answer to it was lost), or any other refusal.
 */
export type PartitionWriteResult =
  | { kind: 'written'; partitionEpoch: number }
  | { kind: 'conflict' }
  | { kind: 'failed'; reason: string };

/** Topics, their partitions' states and their deletion: `/brokers/topics` and `/admin/delete_topics`. */
export class TopicStore {
  readonly #zk: ZkConnection;

  constructor(zk: ZkConnection) {
    this.#zk = zk;
  }

  /** Names of all topics. The watch waits for topics to come or go. */
  topics(watch?: Watch): Promise<string[]> {
    return this.#children(topicsPath, watch);
  }

  /**
   * Names of all topics, at least as new as all that this process has heard of: the server that it is connected to may be
   * behind, and catches up with a write, be it of nothing.
   */
  async currentTopics(): Promise<string[]> {
    await this.#zk.run((session) => session.multi([{ op: 'check', path: topicsPath, version: -1 }]));
    return this.topics();
  }

  async exists(topic: string): Promise<boolean> {
    return (await this.#zk.run((session) => session.exists(topicPath(topic)))) !== null;
  }

  /** Null when the topic does not exist. The watch waits for a change of its assignment. */
  async assignment(topic: string, watch?: Watch): Promise<VersionedTopic | null> {
    const node = await this.#node(topicPath(topic), watch);
    return node === null ? null : { ...decodeTopic(topic, node.data), zkVersion: node.stat.version };
  }

  /**
   * Creates a topic with its configuration, only while the controller that stood at the start still stands; fails with
   * NODEEXISTS, and has written nothing then. Apache's broker (`AdminZkClient.createTopicWithAssignment`, 3.9) writes the
   * configuration first, over that of a topic that somebody else has just created.
   */
  async create(
    topic: string,
    assignment: TopicAssignment,
    config: ReadonlyMap<string, string> = new Map(),
  ): Promise<void> {
    const path = topicPath(topic);
    const data = encodeTopic(assignment);
    const configPath = entityConfigPath('topics', topic);
    const check = await controllerCheck(this.#zk, path);
    for (;;) {
      // Without its topic it may have been left by Apache's tools.
      const isLeft = (await this.#zk.run((session) => session.exists(configPath))) !== null;
      const encoded = { path: configPath, data: encodeEntityConfig(config) };
      try {
        await checkedWrites(this.#zk, check, [
          { op: 'create', path, data, mode: 'persistent' },
          isLeft
            ? { op: 'setData', ...encoded, version: -1 }
            : { op: 'create', ...encoded, mode: 'persistent' },
        ]);
        return;
      } catch (error) {
        if (isZooKeeperError(error, 'NONODE')) {
          // The folders are there since the first broker began, unless somebody has removed them.
          for (const each of [path, configPath]) {
            await ensurePath(this.#zk, each.slice(0, each.lastIndexOf('/')));
          }
          continue;
        }
        if (!isZooKeeperError(error, 'NODEEXISTS')) throw error;
        if (error.opIndex === 2) continue;
        // Whose answer was lost has created it all the same.
        if ((await this.#node(path))?.data?.equals(data)) return;
        throw error;
      }
    }
  }

  /**
   * Rewrites a topic that still has the version with which it was read, for the controller of an epoch, or for anyone with
   * `epochZkVersion` null. False when somebody else has rewritten it: partitions are added and moved in the same node, and
   * Apache (`KafkaZkClient.setTopicAssignment`, 3.9) loses the one change or the other.
   */
  async setAssignment(
    topic: string,
    assignment: TopicAssignment,
    zkVersion: number,
    epochZkVersion: number | null,
  ): Promise<boolean> {
    const path = topicPath(topic);
    const data = encodeTopic(assignment);
    try {
      if (epochZkVersion === null) await this.#zk.run((session) => session.setData(path, data, zkVersion));
      else await fencedWrite(this.#zk, epochZkVersion, { op: 'setData', path, data, version: zkVersion });
      return true;
    } catch (error) {
      if (!isZooKeeperError(error, 'BADVERSION')) throw error;
      // Whose answer was lost has written it all the same.
      return (await this.#node(path))?.data?.equals(data) === true;
    }
  }

  /** Null for a partition that has no state yet. */
  async partitionState(topic: string, partition: number): Promise<VersionedPartitionState | null> {
    const path = partitionStatePath(topic, partition);
    const node = await this.#node(path);
    if (node === null) return null;
    const { version: partitionEpoch, mzxid: writtenZxid } = node.stat;
    return { partitionEpoch, writtenZxid, ...decodePartitionState(path, node.data) };
  }

  /** Partitions that have a node, whether or not they have a state. */
  async partitionsWithNode(topic: string): Promise<Set<number>> {
    return new Set((await this.#children(partitionsPath(topic))).map(Number));
  }

  /** Writes the first states of new partitions, parents first; results are in the order of `writes`. */
  async createPartitionStates(
    writes: readonly PartitionStateWrite[],
    epochZkVersion: number,
  ): Promise<PartitionWriteResult[]> {
    const parents = (paths: Iterable<string>) =>
      mapConcurrently([...new Set(paths)], MAX_IN_FLIGHT_REQUESTS, (path) =>
        this.#createEmpty(path, epochZkVersion),
      );
    await parents(writes.map((write) => partitionsPath(write.topic)));
    await parents(writes.map((write) => partitionPath(write.topic, write.partition)));
    return this.#writeStates(writes, epochZkVersion, (write) => ({
      op: 'create',
      path: partitionStatePath(write.topic, write.partition),
      data: encodePartitionState(write.state),
      mode: 'persistent',
    }));
  }

  /** Replaces states that still have the given versions; results are in the order of `writes`. */
  updatePartitionStates(
    writes: readonly PartitionStateWrite[],
    epochZkVersion: number,
  ): Promise<PartitionWriteResult[]> {
    return this.#writeStates(writes, epochZkVersion, (write) => ({
      op: 'setData',
      path: partitionStatePath(write.topic, write.partition),
      data: encodePartitionState(write.state),
      version: write.partitionEpoch,
    }));
  }

  /**
   * Replaces the ISR of a partition as its leader, if the state still has the version that the leader knows; what
   * stands then, or null when it has another. A write whose answer was lost is recognised by what it left
   * (`ReplicationUtils.updateLeaderAndIsr`).
   */
  async changeIsr(
    { topic, partition }: TopicPartition,
    change: { isr: readonly number[]; leaderEpoch: number; controllerEpoch: number; partitionEpoch: number },
  ): Promise<VersionedPartitionState | null> {
    const path = partitionStatePath(topic, partition);
    for (;;) {
      const before = await this.partitionState(topic, partition);
      if (before === null || before.leaderEpoch !== change.leaderEpoch) return null;
      const isDone =
        before.isr.length === change.isr.length && before.isr.every((id) => change.isr.includes(id));
      if (isDone) return before;
      if (before.partitionEpoch !== change.partitionEpoch) return null;
      const { isr, controllerEpoch } = change;
      const state = { ...before, isr, controllerEpoch };
      try {
        const data = encodePartitionState(state);
        const { version } = await this.#zk.run((session) =>
          session.setData(path, data, change.partitionEpoch),
        );
        return { ...state, partitionEpoch: version };
      } catch (error) {
        if (!isZooKeeperError(error, 'BADVERSION') && !isZooKeeperError(error, 'NONODE')) throw error;
      }
    }
  }

  /** Topics that are to be deleted. The watch waits for more. */
  deletions(watch?: Watch): Promise<string[]> {
    return this.#children(deleteTopicsPath, watch);
  }

  /** Asks the controller to delete a topic; fails with NODEEXISTS when that is under way. */
  requestDeletion(topic: string): Promise<void> {
    return createRecursive(this.#zk, deleteTopicPath(topic), null);
  }

  async removeDeletion(topic: string, epochZkVersion: number): Promise<void> {
    await this.#deleteNode(deleteTopicPath(topic), epochZkVersion);
  }

  /**
   * Removes a topic: what is below it, leaves first, then at once the topic, its configuration and the request, so that
   * none of them is taken from a topic of that name that is created next. Every step is guarded.
   */
  async deleteTopic(topic: string, epochZkVersion: number): Promise<void> {
    const path = topicPath(topic);
    const stat = (of: string) => this.#zk.run((session) => session.exists(of));
    const created = (await stat(path))?.czxid;
    for (;;) {
      const children = await this.#children(path);
      await Promise.all(children.map((child) => this.#deleteTree(`${path}/${child}`, epochZkVersion)));
      const last = [path, entityConfigPath('topics', topic), deleteTopicPath(topic)];
      const found = await Promise.all(last.map(stat));
      const left = last.filter((_, index) => found[index] !== null);
      if (left.length === 0) return;
      try {
        const deletions = left.map((each) => ({ op: 'delete', path: each, version: -1 }) as const);
        await fencedWrites(this.#zk, epochZkVersion, deletions);
        return;
      } catch (error) {
        if (!isZooKeeperError(error, 'NONODE') && !isZooKeeperError(error, 'NOTEMPTY')) throw error;
        // The first answer may have been lost, and another topic of that name been created since.
        if ((await stat(path))?.czxid !== created) return;
      }
    }
  }

  #writeStates(
    writes: readonly PartitionStateWrite[],
    epochZkVersion: number,
    toOp: (write: PartitionStateWrite) => ZooKeeperOp,
  ): Promise<PartitionWriteResult[]> {
    return mapConcurrently(writes, MAX_IN_FLIGHT_REQUESTS, async (write): Promise<PartitionWriteResult> => {
      try {
        const { stat } = await fencedWrite(this.#zk, epochZkVersion, toOp(write));
        return { kind: 'written', partitionEpoch: stat?.version ?? 0 };
      } catch (error) {
        if (error instanceof ControllerMovedError || !(error instanceof ZooKeeperError)) throw error;
        const isConflict = error.code === 'BADVERSION' || error.code === 'NODEEXISTS';
        return isConflict ? { kind: 'conflict' } : { kind: 'failed', reason: error.message };
      }
    });
  }

  async #createEmpty(path: string, epochZkVersion: number): Promise<void> {
    try {
      await fencedWrite(this.#zk, epochZkVersion, { op: 'create', path, data: null, mode: 'persistent' });
    } catch (error) {
      if (!isZooKeeperError(error, 'NODEEXISTS')) throw error;
    }
  }

  async #deleteTree(path: string, epochZkVersion: number): Promise<void> {
    const children = await this.#children(path);
    await mapConcurrently(children, MAX_IN_FLIGHT_REQUESTS, (child) =>
      this.#deleteTree(`${path}/${child}`, epochZkVersion),
    );
    await this.#deleteNode(path, epochZkVersion);
  }

  async #deleteNode(path: string, epochZkVersion: number): Promise<void> {
    try {
      await fencedWrite(this.#zk, epochZkVersion, { op: 'delete', path, version: -1 });
    } catch (error) {
      if (!isZooKeeperError(error, 'NONODE')) throw error;
    }
  }

  async #children(path: string, watch?: Watch): Promise<string[]> {
    try {
      return await this.#zk.run((session) => session.getChildren(path, watch));
    } catch (error) {
      if (isZooKeeperError(error, 'NONODE')) return [];
      throw error;
    }
  }

  /** Null when there is none. */
  async #node(path: string, watch?: Watch): Promise<Znode | null> {
    try {
      return await this.#zk.run((session) => session.getData(path, watch));
    } catch (error) {
      if (isZooKeeperError(error, 'NONODE')) return null;
      throw error;
    }
  }
}
