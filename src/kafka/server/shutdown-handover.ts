import { pause } from '../../base/pause.ts';
import { completesWithin } from '../../base/within.ts';
import type { Env } from '../../env/env.ts';
import { ErrorCode, errorOf } from '../../wire/kafka/errors.ts';
import type { BrokerConfig } from '../config/broker-config.ts';
import type { ControlledShutdownResult } from '../controller/controlled-shutdown.ts';
import type { PartitionImage } from '../metadata/cluster-image.ts';
import type { MetadataCache } from '../metadata/metadata-cache.ts';

const POLL_MS = 50;
/** Leaves time to close the logs within Kubernetes' default grace period of 30 s. */
const MIN_TIMEOUT_MS = 20_000;
/**
 * The part of the timeout for which ZooKeeper may be unreachable. The default of 6 s outlasts a ZooKeeper
 * election, and is below Docker's grace period of 10 s.
 */
const ZOOKEEPER_SHARE = 0.3;

const NO_ELIGIBLE_LEADER =
  'some partitions have no other eligible leader and will be offline until this broker restarts';

export interface ShutdownHandoverDependencies {
  readonly env: Env;
  readonly brokerId: number;
  readonly config: BrokerConfig;
  readonly metadata: MetadataCache;
  readonly zk: { readonly isConnected: boolean };
  /** Sends one ControlledShutdown request. */
  readonly request: () => Promise<ControlledShutdownResult>;
}

/**
 * A broker's side of the controlled shutdown: asks the controller to move its leaderships away. Unlike
 * `KafkaServer.controlledShutdown` (3.9), it has a deadline, and ends as soon as waiting cannot help.
 */
export class ShutdownHandover {
  private readonly deps: ShutdownHandoverDependencies;
  private readonly timeoutMs: number;
  private readonly startedMs: number;
  private zooKeeperSeenMs: number;
  /** The partitions that the broker still led at the last response. */
  private remaining: ControlledShutdownResult['remaining'] = [];

  constructor(deps: ShutdownHandoverDependencies) {
    const { controlledShutdownMaxRetries, controlledShutdownRetryBackoffMs } = deps.config;
    this.deps = deps;
    this.timeoutMs = Math.max(
      MIN_TIMEOUT_MS,
      (controlledShutdownMaxRetries + 1) * controlledShutdownRetryBackoffMs,
    );
    this.startedMs = deps.env.clock.monotonicMs();
    this.zooKeeperSeenMs = this.startedMs;
  }

  async run(): Promise<void> {
    const failure = await this.handOver();
    if (failure === undefined || this.isLastBroker()) return;
    this.deps.env.log.warn(`controlled shutdown is incomplete: ${failure}`);
  }

  /** Returns the reason if leaderships may remain. */
  private async handOver(): Promise<string | undefined> {
    const { env, config, metadata } = this.deps;
    let retriesLeft = config.controlledShutdownMaxRetries - 1;
    if (retriesLeft < 0) return 'controlled.shutdown.max.retries allows no attempt';
    for (;;) {
      const reason = this.reasonToGiveUp();
      if (reason !== undefined) return reason;
      const { controllerEpoch } = metadata.image;
      const isObsolete = (): boolean =>
        this.reasonToGiveUp() !== undefined || metadata.image.controllerEpoch !== controllerEpoch;
      const result = await this.request(isObsolete);
      if (result === undefined) continue;
      const { errorCode, remaining } = result;
      if (errorCode === ErrorCode.NONE && remaining.length === 0) return undefined;
      this.remaining = remaining;
      env.log.info('the controlled shutdown is not complete', {
        errorCode,
        remaining: remaining.length,
        retriesLeft,
      });
      if (retriesLeft === 0) {
        return errorCode === ErrorCode.NONE
          ? NO_ELIGIBLE_LEADER
          : `the request to the controller failed with ${errorOf(errorCode).name}`;
      }
      const retryMs = env.clock.monotonicMs() + config.controlledShutdownRetryBackoffMs;
      while (!isObsolete() && env.clock.monotonicMs() < retryMs) await pause(env.timers, POLL_MS);
      // An early request to a new controller must not shorten the time that followers have to catch up.
      if (env.clock.monotonicMs() >= retryMs) retriesLeft -= 1;
    }
  }

  /** Returns undefined if the request becomes obsolete before its response arrives. */
  private async request(isObsolete: () => boolean): Promise<ControlledShutdownResult | undefined> {
    this.remaining = [];
    const response = this.deps.request();
    while (!(await completesWithin(this.deps.env.timers, POLL_MS, response))) {
      if (isObsolete()) return undefined;
    }
    return response;
  }

  private reasonToGiveUp(): string | undefined {
    const nowMs = this.deps.env.clock.monotonicMs();
    if (this.deps.zk.isConnected) this.zooKeeperSeenMs = nowMs;
    if (nowMs - this.zooKeeperSeenMs >= this.timeoutMs * ZOOKEEPER_SHARE) return 'ZooKeeper is unreachable';
    if (nowMs - this.startedMs >= this.timeoutMs)
      return `the controller has not moved all leaderships within ${this.timeoutMs} ms`;
    const others = this.otherBrokers();
    // The controller lists the replicas of a broker that is shutting down as offline. So metadata that does
    // not list this broker is older than the response, and may miss a follower that has just started.
    const mayHaveFollower = ({ replicas, offlineReplicas }: PartitionImage): boolean =>
      !offlineReplicas.includes(this.deps.brokerId) ||
      replicas.some((id) => others.includes(id) && !offlineReplicas.includes(id));
    const partitions = this.remainingPartitions();
    const canMove = others.length > 0 && (partitions.length === 0 || partitions.some(mayHaveFollower));
    return canMove ? undefined : NO_ELIGIBLE_LEADER;
  }

  /** Whether all other brokers have stopped or are stopping, so that offline partitions are expected. */
  private isLastBroker(): boolean {
    const offline = new Set(this.remainingPartitions().flatMap(({ offlineReplicas }) => offlineReplicas));
    return this.otherBrokers().every((id) => offline.has(id));
  }

  private otherBrokers(): number[] {
    return [...this.deps.metadata.image.brokers.keys()].filter((id) => id !== this.deps.brokerId);
  }

  private remainingPartitions(): PartitionImage[] {
    const { image } = this.deps.metadata;
    return this.remaining.flatMap(({ topic, partition }) => image.partition(topic, partition) ?? []);
  }
}
