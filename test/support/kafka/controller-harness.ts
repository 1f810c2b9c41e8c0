import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { SimRandom } from '../../../src/env/sim/sim-random.ts';
import { Controller, type ControllerOptions } from '../../../src/kafka/controller/controller.ts';
import type { BrokerReplicaEnd, ReplicaQuery } from '../../../src/kafka/controller/ports.ts';
import type {
  AlterPartitionResult,
  PartitionAlteration,
} from '../../../src/kafka/metadata/alter-partition.ts';
import type { CommandResult, ControllerCommand } from '../../../src/kafka/metadata/controller-commands.ts';
import type { Broker, PartitionLeadership, ReplicaAssignment } from '../../../src/kafka/metadata/model.ts';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import type { TopicPartition } from '../../../src/wire/kafka/topic-partition.ts';
import { recordedLog } from '../recorded-log.ts';
import { settle, turnsUntil } from '../settle.ts';
import { VirtualTime } from '../virtual-time.ts';
import { checkController, StoreRequests } from './controller-invariants.ts';
import { MemoryControllerStore } from './memory-controller-store.ts';

export const CONTROLLER_ID = 9;
export const RECOVERY_WAIT_MS = 12_000;
export const PROTOCOL = {
  topicIds: true,
  leaderRecovery: true,
  features: { version: 2, enabled: true },
} as const;

/** By default, replicas 1, 2 and 3 are in sync, and the first leads in leader epoch 5 and partition epoch 7. */
export type GivenPartition = Partial<ReplicaAssignment & PartitionLeadership & { hasState: boolean }>;
/** By `topic-partition`. */
export type GivenPartitions = Readonly<Record<string, GivenPartition>>;
type Options = Partial<ControllerOptions> & { brokers?: readonly number[] };
type Effect = keyof ControllerHarness['effects'];
export type ExpectedEffects = Partial<Record<Effect, readonly (string | RegExp)[]>>;

export function partitionOf(name: string): TopicPartition {
  const [topic = '', partition] = name.split('-');
  return { topic, partition: Number(partition) };
}

/** Makes the next call of an asynchronous method resolve to `result`, or reject if that is an error. */
export function nextCall<T extends object>(port: T, method: keyof T & string, result: unknown): void {
  const original = Reflect.get(port, method) as (...args: unknown[]) => unknown;
  const respond = (...args: unknown[]): Promise<unknown> => {
    // A read still sets its watch, unless the znode is missing.
    if (typeof args.at(-1) === 'function' && result !== null) original(...args);
    return result instanceof Error ? Promise.reject(result) : Promise.resolve(result);
  };
  mock.method(port as Record<string, typeof respond>, method as string, respond, { times: 1 });
}

/**
 * One controller, whose ZooKeeper state and brokers the test sets directly. A replica is written as `t-0@2`:
 * partition 0 of topic t on broker 2. A broker's first epoch is its id.
 */
export class ControllerHarness {
  readonly store = new MemoryControllerStore();
  readonly time = new VirtualTime();
  readonly controller: Controller;
  readonly effects = {
    writes: this.store.writes,
    settled: this.store.settled,
    leaderAndIsr: [] as string[],
    stopReplica: [] as string[],
    /** The partitions of each UpdateMetadata to `metadataRecipient`. */
    updateMetadata: [] as string[],
    /** The replicas of each query for log ends. */
    queries: [] as string[],
    events: [] as string[],
    problems: [] as string[],
    infos: [] as string[],
  };
  metadataRecipient = 4;
  /** The error codes in the brokers' responses, by replica, or by broker id for a whole command. */
  readonly errors = new Map<string | number, number>();
  /** Brokers whose responses to commands are held back. */
  readonly silent = new Set<number>();
  /** The log end offset that each broker reports, if any. */
  endOffsets: Readonly<Record<number, number>> = {};
  /** Delays the reports of log ends. */
  reportDelayMs = 0;
  /** The test changes the controller's state itself, so its invariants need not hold. */
  isStateForced = false;
  #responses: { brokerId: number; deliver(): void }[] = [];
  #connected: readonly Broker[] = [];
  readonly #requests: StoreRequests = new StoreRequests(() => this.controller.idle());

  constructor(
    partitions: GivenPartitions = { 't-0': {} },
    { brokers = [1, 2, 3, 4], ...options }: Options = {},
  ) {
    const { store, time, effects } = this;
    for (const id of brokers) store.registrations.set(id, { id, epoch: id, rack: null, endpoints: [] });
    for (const [name, given] of Object.entries(partitions)) this.addPartition(name, given);
    this.controller = new Controller({
      hasStoppedCleanly: true,
      env: {
        clock: time,
        timers: time,
        random: new SimRandom(1),
        log: recordedLog(effects.problems, effects.infos),
      },
      brokerId: CONTROLLER_ID,
      store: this.#requests.delayed(store),
      channel: {
        setBrokers: (connected) => {
          this.#connected = connected;
        },
        delivered: () => Promise.resolve(),
        send: (brokerId, command, done) => this.#receive(brokerId, command, done),
      },
      events: {
        record: (event) => {
          const broker = 'broker' in event ? event.broker : null;
          effects.events.push(`${event.type}: ${event.cause} ${broker ?? ''}`.trim());
        },
      },
      replicaEnds: { of: (queries) => this.#reportEnds(queries) },
      deleteTopicEnable: true,
      topicDefaults: () => ({ uncleanLeaderElectionEnable: false, minInsyncReplicas: 1 }),
      recoveryWaitMs: () => RECOVERY_WAIT_MS,
      protocol: PROTOCOL,
      knownTopicId: () => undefined,
      autoBalance: null,
      registerBroker: async () => {
        store.writes.push('register the broker');
      },
      ...options,
    });
  }

  /** Stores a partition, without a notification. */
  addPartition(name: string, given: GivenPartition = { hasState: false }): void {
    const {
      replicas = [1, 2, 3],
      addingReplicas = [],
      removingReplicas = [],
      hasState = true,
      ...state
    } = given;
    const { topic, partition } = partitionOf(name);
    const partitions = new Map(this.store.assignments.get(topic)?.partitions);
    partitions.set(partition, { replicas, addingReplicas, removingReplicas });
    this.store.assignments.set(topic, { topicId: `id of ${topic}`, partitions, zkVersion: 0 });
    if (!hasState) return;
    const { isr = replicas, leader = isr[0] ?? -1 } = state;
    const epochs = { leaderEpoch: 5, partitionEpoch: 7, controllerEpoch: 1, writtenZxid: this.store.zxid };
    this.store.states.set(name, { leader, isr, leaderRecovering: false, ...epochs, ...state });
  }

  /** Changes the stored state of t-0, without a notification. */
  changeState(change: Partial<PartitionLeadership>): void {
    const state = this.store.states.get('t-0');
    assert.ok(state);
    this.store.states.set('t-0', { ...state, partitionEpoch: state.partitionEpoch + 1, ...change });
  }

  /** Starts or restarts a broker. `condition` is what it reports about all of its logs. */
  register(id: number, condition?: 'lost' | 'inDoubt'): void {
    const { store } = this;
    const listed = condition === undefined ? {} : { [condition]: [...store.states.keys()] };
    store.reports.set(id, { lost: [], inDoubt: [], hasUnlisted: false, ...listed });
    store.registrations.set(id, { id, epoch: ++store.zxid, rack: null, endpoints: [] });
    store.notify('brokers');
  }

  unregister(...ids: number[]): void {
    for (const id of ids) this.store.registrations.delete(id);
    this.#responses = this.#responses.filter(({ brokerId }) => !ids.includes(brokerId));
    this.store.notify('brokers');
  }

  requestDeletion(topic = 't'): void {
    this.store.deletionRequests.add(topic);
    this.store.notify('deletions');
  }

  /** A broker reports a log directory event, and from then on responds for t-0 with this error code. */
  logDirEvent(brokerId: number, errorCode: number = ErrorCode.KAFKA_STORAGE_ERROR): void {
    this.errors.set(`t-0@${brokerId}`, errorCode);
    this.store.logDirEvents = [{ node: 'event', value: brokerId }];
    this.store.notify('log directories');
  }

  /** The leader of t-0 asks for another ISR, based on the state that the controller has. */
  alterIsr(
    isr: readonly number[],
    change: Partial<PartitionAlteration> = {},
    sender?: number,
  ): Promise<AlterPartitionResult> {
    const {
      leader = 1,
      leaderEpoch = 0,
      partitionEpoch = 0,
    } = this.controller.context?.partition('t', 0)?.leadership ?? {};
    const member = (brokerId: number) => ({
      brokerId,
      brokerEpoch: this.store.registrations.get(brokerId)?.epoch ?? -1,
    });
    const state = { leaderEpoch, partitionEpoch, isr: isr.map(member), leaderRecovering: false };
    return this.controller.alterPartition({
      ...member(sender ?? leader),
      partitions: [{ topic: '', topicId: 'id of t', partition: 0, ...state, ...change }],
    });
  }

  /** Lets the controller finish its work, checks the invariants, and returns the effects since the last call. */
  async settle(): Promise<Record<string, string[]>> {
    let isIdle = false;
    const turn = async (): Promise<void> => {
      await this.controller.idle();
      await settle();
      if (!this.#requests.isIdle) return;
      const due = this.#responses.filter(({ brokerId }) => !this.silent.has(brokerId));
      isIdle = due.length === 0;
      this.#responses = this.#responses.filter((response) => !due.includes(response));
      for (const { deliver } of due) deliver();
    };
    await turnsUntil('the controller has sent all its requests', () => isIdle, turn);
    assert.deepEqual(this.#requests.violations, []);
    if (!this.isStateForced) checkController(this.controller, this.store, this.#connected);
    return Object.fromEntries(Object.entries(this.effects).map(([kind, lines]) => [kind, lines.splice(0)]));
  }

  /** Settles, and compares the given kinds of effects. Writes and problems are always compared. */
  async expect(given: ExpectedEffects = {}): Promise<void> {
    const effects = await this.settle();
    const expected: ExpectedEffects = { writes: [], problems: [], ...given };
    const actual = Object.entries(expected).map(([kind, patterns]) => [
      kind,
      effects[kind]?.map((line, index) => {
        const pattern = patterns[index];
        return pattern instanceof RegExp && pattern.test(line) ? pattern : line;
      }),
    ]);
    assert.deepEqual(Object.fromEntries(actual), expected);
  }

  #receive(brokerId: number, command: ControllerCommand, done: (result: CommandResult) => void): void {
    const { effects, errors } = this;
    this.#requests.noteStep(command.kind);
    if (command.kind === 'updateMetadata') {
      const names = (command.change.partitions ?? []).map(({ topic, partition }) => `${topic}-${partition}`);
      if (brokerId === this.metadataRecipient) effects.updateMetadata.push(names.join() || 'brokers');
      return;
    }
    const partitions = command.partitions.map((item) => {
      const { topic, partition } = item;
      const replica = `${topic}-${partition}@${brokerId}`;
      if ('isNew' in item) effects.leaderAndIsr.push(item.isNew ? `${replica} new` : replica);
      else effects.stopReplica.push(item.deletePartition ? `${replica} delete` : replica);
      return { topic, partition, errorCode: errors.get(replica) ?? 0 };
    });
    const errorCode = errors.get(brokerId) ?? 0;
    this.#responses.push({
      brokerId,
      deliver: () => done({ errorCode, partitions: errorCode === 0 ? partitions : [] }),
    });
  }

  async #reportEnds(queries: readonly ReplicaQuery[]): Promise<BrokerReplicaEnd[][]> {
    this.effects.queries.push(
      queries.map(({ topic, partition, brokerIds }) => `${topic}-${partition}@${brokerIds}`).join(' '),
    );
    const ends = queries.map(({ brokerIds }) =>
      brokerIds.flatMap((brokerId) => {
        const endOffset = this.endOffsets[brokerId];
        const recentEpochs = [{ epoch: 0, startOffset: 0 }];
        return endOffset === undefined ? [] : { brokerId, endOffset, leaderEpoch: 0, recentEpochs };
      }),
    );
    if (this.reportDelayMs > 0)
      await new Promise<void>((resolve) => this.time.after(this.reportDelayMs, resolve));
    return ends;
  }
}

/** A controller that has finished its failover. */
export async function activeController(
  partitions?: GivenPartitions,
  options?: Options,
): Promise<ControllerHarness> {
  const harness = new ControllerHarness(partitions, options);
  harness.controller.start();
  await harness.settle();
  assert.ok(harness.controller.isActive);
  return harness;
}
