import type { Clock } from '../../env/clock.ts';
import type { Log } from '../../env/log.ts';
import type { Random } from '../../env/random.ts';
import type { Timers } from '../../env/timers.ts';
import type { EventRecorder } from '../../events/event.ts';
import type { ControllerCounts } from './controller-counts.ts';
import type {
  BrokerChannel,
  ControllerStore,
  FeatureProtocol,
  ReplicaEndsPort,
  TopicDefaults,
} from './ports.ts';

/** What `inter.broker.protocol.version` allows. */
export interface ControllerProtocol {
  /** Whether topics without an id get one (KIP-516). */
  topicIds: boolean;
  /** Whether partition states record the leader recovery state (KIP-704). */
  leaderRecovery: boolean;
  features: FeatureProtocol;
}

export interface TermDependencies {
  controllerId: number;
  counts: ControllerCounts;
  events: EventRecorder;
  epoch: number;
  epochZkVersion: number;
  /** The broker epochs that earlier controllers have handled, by broker id. Null if unknown. */
  settledEpochs: ReadonlyMap<number, number> | null;
  store: ControllerStore;
  channel: BrokerChannel;
  replicaEnds: ReplicaEndsPort;
  random: Random;
  clock: Clock;
  timers: Timers;
  log: Log;
  deleteTopicEnable: boolean;
  topicDefaults: () => TopicDefaults;
  recoveryWaitMs: () => number;
  protocol: ControllerProtocol;
  knownTopicId: (topic: string) => string | undefined;
  /** Whether this broker's last shutdown was clean. */
  hasStoppedCleanly: boolean;
  firstLeaderEpoch?: ((topic: string) => number) | undefined;
  /** Queues an event. It is dropped if the term ends before it runs. */
  enqueue(name: string, run: () => Promise<void>): void;
}
