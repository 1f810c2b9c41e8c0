import { getOrPut } from '../../../src/base/collections.ts';
import type {
  AdminPort,
  BrokersPort,
  ConfigsPort,
  ControllerStore,
  ElectionPort,
  NotificationsPort,
  ProducerIdsPort,
  StateWrite,
  StateWriteResult,
  TopicsPort,
  VersionedTopic,
  Watch,
} from '../../../src/kafka/controller/ports.ts';
import type { Broker, PartitionLeadership, ReplicaAssignment } from '../../../src/kafka/metadata/model.ts';

type Read<Method extends (...args: never[]) => unknown> = Awaited<ReturnType<Method>>;

/** The error of a write after another controller has been elected. */
export const CONTROLLER_MOVED = new Error('the controller has moved');
export const CONTROLLER_EPOCH = 2;

/** As `4,1,2 +4 -2`. */
function showAssignment({ replicas, addingReplicas, removingReplicas }: ReplicaAssignment): string {
  return [
    replicas.join(),
    ...addingReplicas.map((id) => `+${id}`),
    ...removingReplicas.map((id) => `-${id}`),
  ].join(' ');
}

/** The controller's znodes as fields that a test can set. No watch fires until the test calls `notify`. */
export class MemoryControllerStore implements ControllerStore {
  /** The controller's changes to topics, partition states and requests, in order. */
  readonly writes: string[] = [];
  /** The broker ids in each write of the handled broker epochs. */
  readonly settled: string[] = [];
  readonly registrations = new Map<number, Broker>();
  readonly reports = new Map<number, Read<BrokersPort['logs']>>();
  readonly assignments = new Map<string, VersionedTopic>();
  /** By `topic-partition`. */
  readonly states = new Map<string, PartitionLeadership & { writtenZxid: number }>();
  /** The values of `states` that the controller has written. */
  readonly writtenStates = new WeakSet<PartitionLeadership>();
  readonly deletionRequests = new Set<string>();
  /** Applies to all topics. */
  readonly topicConfig = new Map<string, string>();
  logDirEvents: Read<NotificationsPort['logDirEvents']> = [];
  isrChanges: Read<NotificationsPort['isrChanges']> = [];
  reassignment: Read<AdminPort['reassignment']> = null;
  preferredElection: Read<AdminPort['preferredElection']> = null;
  features: Read<ElectionPort['features']> = null;
  settledEpochs: ReadonlyMap<number, number> | null = null;
  controllerId: number | null = null;
  zxid = 100;
  readonly watches = new Map<string, Watch[]>();

  readonly election: ElectionPort = {
    controllerId: (watch) => this.#read('controller', watch, this.controllerId),
    register: async (brokerId) => {
      this.controllerId = brokerId;
      return { epoch: CONTROLLER_EPOCH, epochZkVersion: 0, settledEpochs: this.settledEpochs };
    },
    settleEpochs: async ({ brokerEpochs }) => {
      this.settled.push([...brokerEpochs.keys()].sort().join());
    },
    resign: async () => {
      this.controllerId = null;
      this.writes.push('resign');
    },
    abandon: async () => {
      await this.election.resign(0);
      return true;
    },
    setUpFeatures: async () => {},
    features: async () => this.features,
    setFeatures: async (features) => {
      this.writes.push(`features: ${[...features.keys()]}`);
    },
  };

  readonly brokers: BrokersPort = {
    fullDisks: async () => new Map(),
    ids: (watch) => this.#read('brokers', watch, [...this.registrations.keys()]),
    broker: (id, watch) => this.#read(`broker ${id}`, watch, this.registrations.get(id) ?? null),
    logs: async (id) => this.reports.get(id) ?? null,
  };

  readonly topics: TopicsPort = {
    topics: (watch) => this.#read('topics', watch, [...this.assignments.keys()]),
    assignment: (topic, watch) => {
      const stored = this.assignments.get(topic);
      // As in ZooKeeper, reading a missing znode sets no watch.
      return this.#read(`topic ${topic}`, stored && watch, stored ?? null);
    },
    setAssignment: async (topic, next, zkVersion) => {
      this.assignments.set(topic, { ...next, zkVersion: zkVersion + 1 });
      this.writes.push(`${topic}: ${[...next.partitions.values()].map(showAssignment).join('; ')}`);
      return true;
    },
    partitionsWithNode: async (topic) => {
      const partitions = [...(this.assignments.get(topic)?.partitions.keys() ?? [])];
      return new Set(partitions.filter((partition) => this.states.has(`${topic}-${partition}`)));
    },
    partitionState: async (topic, partition) => this.states.get(`${topic}-${partition}`) ?? null,
    createPartitionStates: async (writes) => writes.map((write) => this.#writeState(write, -1)),
    updatePartitionStates: async (writes) =>
      writes.map((write) => this.#writeState(write, write.partitionEpoch)),
    deletions: (watch) => this.#read('deletions', watch, [...this.deletionRequests]),
    removeDeletion: async (topic) => {
      this.deletionRequests.delete(topic);
      this.writes.push(`remove the deletion request of ${topic}`);
    },
    deleteTopic: async (topic) => {
      this.deletionRequests.delete(topic);
      this.assignments.delete(topic);
      this.writes.push(`delete ${topic}`);
    },
  };

  readonly admin: AdminPort = {
    reassignment: (watch) => this.#read('reassignment', watch, this.reassignment),
    setReassignment: async (partitions) => {
      this.reassignment &&= { ...this.reassignment, partitions: [...partitions] };
      this.writes.push(
        `reassignment request: ${partitions.map((each) => `${each.topic}-${each.partition}`)}`,
      );
    },
    removeReassignment: async () => {
      this.reassignment = null;
      this.writes.push('remove the reassignment request');
    },
    preferredElection: (watch) => this.#read('preferred election', watch, this.preferredElection),
    removePreferredElection: async () => {
      this.preferredElection = null;
      this.writes.push('remove the election request');
    },
  };

  readonly notifications: NotificationsPort = {
    logDirEvents: (watch) => this.#read('log directories', watch, this.logDirEvents),
    removeLogDirEvents: async () => {
      this.logDirEvents = [];
    },
    isrChanges: (watch) => this.#read('ISR changes', watch, this.isrChanges),
    removeIsrChanges: async () => {
      this.isrChanges = [];
    },
  };

  readonly configs: ConfigsPort = { get: async () => this.topicConfig };
  readonly producerIds: ProducerIdsPort = { nextBlock: async () => ({ first: 1000n, last: 1999n }) };

  isControllerMoved(error: unknown): boolean {
    return error === CONTROLLER_MOVED;
  }

  notify(znode: string): void {
    for (const watch of this.watches.get(znode)?.splice(0) ?? []) watch();
  }

  async #read<T>(znode: string, watch: Watch | undefined, value: T): Promise<T> {
    if (watch !== undefined) getOrPut(this.watches, znode, () => []).push(watch);
    return value;
  }

  #writeState({ topic, partition, state }: StateWrite, version: number): StateWriteResult {
    const name = `${topic}-${partition}`;
    if ((this.states.get(name)?.partitionEpoch ?? -1) !== version) return { kind: 'conflict' };
    const partitionEpoch = version + 1;
    const written = { ...state, partitionEpoch, writtenZxid: ++this.zxid };
    this.states.set(name, written);
    this.writtenStates.add(written);
    const recovering = state.leaderRecovering ? ', recovering' : '';
    this.writes.push(
      `${name}: leader ${state.leader}, epoch ${state.leaderEpoch}, ISR ${state.isr}${recovering}`,
    );
    return { kind: 'written', partitionEpoch };
  }
}
