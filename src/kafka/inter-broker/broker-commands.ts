import type { Log } from '../../env/log.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import type {
  CommandHeader,
  CommandResult,
  CommandTarget,
  LeaderAndIsrCommand,
  StopReplicaCommand,
  UpdateMetadataCommand,
} from '../metadata/controller-commands.ts';
import type { MetadataCache } from '../metadata/metadata-cache.ts';
import { isRefused } from '../replica/partition/partition.ts';
import type { ReplicaManager } from '../replica/replica-manager.ts';
import type { EarlyResponses } from './early-responses.ts';

/** Sent by controllers that predate broker epochs (KIP-380). */
const NO_BROKER_EPOCH = -1;

export interface BrokerCommandsDependencies {
  readonly brokerId: number;
  readonly log: Log;
  readonly metadata: MetadataCache;
  readonly replicas: Pick<
    ReplicaManager,
    'lookup' | 'accepts' | 'applyLeaderAndIsr' | 'applyStopReplica' | 'unassign'
  >;
  /**
   * Resolves when this process has registered. Earlier commands may be meant for a previous process, whose
   * registration lasts until its session expires, so they wait and are checked then.
   */
  readonly registered: Promise<void>;
  /** Returns the current broker epoch. */
  readonly brokerEpoch: () => number;
  /** Loads a topic's configuration before this broker creates a replica of it. */
  readonly loadTopic: (topic: string) => Promise<void>;
  /** Takes part in each LeaderAndIsr, for replicas whose logs may be incomplete. */
  readonly logReport?:
    | { applying<T>(controllerEpoch: number, apply: () => Promise<T>): Promise<T> }
    | undefined;
  readonly earlyResponses?: EarlyResponses | undefined;
}

/**
 * Applies controller commands, whether local or from the network, one at a time. Rejects commands with a
 * stale broker epoch or controller epoch.
 */
export class BrokerCommands implements CommandTarget {
  private readonly deps: BrokerCommandsDependencies;
  private tail: Promise<unknown>;

  constructor(deps: BrokerCommandsDependencies) {
    this.deps = deps;
    this.tail = deps.registered;
  }

  leaderAndIsr(command: LeaderAndIsrCommand): Promise<CommandResult> {
    const { replicas, loadTopic, logReport, earlyResponses } = this.deps;
    const missing = () => command.partitions.filter((partition) => isRefused(replicas.lookup(partition)));
    const run = async (): Promise<CommandResult> => {
      // A new replica's log needs its topic's configuration, for which there has been no notification yet.
      await Promise.all([...new Set(missing().map(({ topic }) => topic))].map(loadTopic));
      this.logCommand('LeaderAndIsr', command, command.partitions);
      const apply = (): Promise<CommandResult> => replicas.applyLeaderAndIsr(command);
      const result = await (logReport?.applying(command.controllerEpoch, apply) ?? apply());
      return earlyResponses?.wereSent === true ? this.confirmRoles(command, result) : result;
    };
    const early = () =>
      missing().map(({ topic, partition }) => ({
        topic,
        partition,
        errorCode: ErrorCode.KAFKA_STORAGE_ERROR,
      }));
    return this.enqueue(command, run, early);
  }

  /** A role that a replica already has is normally reported as stale, but only NONE brings an offline replica back. */
  private confirmRoles(command: LeaderAndIsrCommand, result: CommandResult): CommandResult {
    const partitions = result.partitions.map((each, index) => {
      const own = this.deps.replicas.lookup(each);
      const hasRole =
        !isRefused(own) && !own.isStopped && own.leaderEpoch === command.partitions[index]?.leaderEpoch;
      const isKnown = hasRole && each.errorCode === ErrorCode.STALE_CONTROLLER_EPOCH;
      return isKnown ? { ...each, errorCode: ErrorCode.NONE } : each;
    });
    return { ...result, partitions };
  }

  stopReplica(command: StopReplicaCommand): Promise<CommandResult> {
    const run = (): Promise<CommandResult> => {
      this.logCommand('StopReplica', command, command.partitions);
      return this.deps.replicas.applyStopReplica(command);
    };
    // A deletion counts only once its rename is durable. The controller repeats one that has failed.
    const early = () =>
      command.partitions.map(({ topic, partition, deletePartition }) => ({
        topic,
        partition,
        errorCode: deletePartition ? ErrorCode.KAFKA_STORAGE_ERROR : ErrorCode.NONE,
      }));
    return this.enqueue(command, run, early);
  }

  updateMetadata(command: UpdateMetadataCommand): Promise<CommandResult> {
    return this.enqueue(command, () => {
      const { replicas, metadata } = this.deps;
      if (!replicas.accepts(command)) return refused(ErrorCode.STALE_CONTROLLER_EPOCH);
      this.logCommand('UpdateMetadata', command, command.change.partitions ?? []);
      metadata.apply(command.change);
      this.abandonReplaced(command);
      return { errorCode: ErrorCode.NONE, partitions: [] };
    });
  }

  /**
   * Drops replicas that were reassigned while the previous controller could not reach this broker. The new
   * controller contacts only the current replicas, so Apache's broker keeps serving them until it restarts.
   */
  private abandonReplaced({ change }: UpdateMetadataCommand): void {
    const { replicas, brokerId, log } = this.deps;
    for (const state of change.partitions ?? []) {
      if (state.replicas.includes(brokerId)) continue;
      const own = replicas.lookup(state);
      if (isRefused(own) || own.leaderEpoch >= state.leaderEpoch) continue;
      const { topic, partition } = state;
      log.info('a partition has been reassigned to other brokers', { topic, partition });
      replicas.unassign(state);
    }
  }

  private logCommand(
    name: string,
    { controllerId, controllerEpoch }: CommandHeader,
    partitions: readonly object[],
  ): void {
    const { log } = this.deps;
    log.debug(`handling ${name}`, { controllerId, controllerEpoch, partitions: partitions.length });
    if (!log.isEnabled('trace')) return;
    for (const state of partitions) log.trace(`partition state in ${name}`, { controllerEpoch, ...state });
  }

  private enqueue(
    { controllerId, controllerEpoch, brokerEpoch }: CommandHeader,
    apply: () => CommandResult | Promise<CommandResult>,
    early: () => CommandResult['partitions'] = () => [],
  ): Promise<CommandResult> {
    const result = this.tail.then(() => {
      const current = this.deps.brokerEpoch();
      // A larger epoch can arrive before this broker has seen the result of its new registration.
      if (brokerEpoch !== NO_BROKER_EPOCH && brokerEpoch < current) {
        const from = { controllerId, controllerEpoch, brokerEpoch, current };
        this.deps.log.info('rejected a controller request with a stale broker epoch', from);
        return refused(ErrorCode.STALE_BROKER_EPOCH);
      }
      return apply();
    });
    this.tail = result.catch(() => undefined);
    return this.deps.earlyResponses?.to(result, early) ?? result;
  }
}

function refused(errorCode: ErrorCode): CommandResult {
  return { errorCode, partitions: [] };
}
