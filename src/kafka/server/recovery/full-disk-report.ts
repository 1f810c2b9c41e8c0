import type { Env } from '../../../env/env.ts';
import type { LogManager } from '../../log/log-manager.ts';
import type { MetadataCache } from '../../metadata/metadata-cache.ts';
import type { ZkStores } from '../../zk/stores.ts';
import type { FullLogDirs } from '../../zk/znodes/full-disks.ts';

export interface FullDiskReportDependencies {
  readonly env: Env;
  readonly brokerId: number;
  readonly brokerEpoch: () => number;
  readonly logs: LogManager;
  readonly metadata: MetadataCache;
  readonly stores: Pick<ZkStores, 'brokers'>;
}

/** Tells the other brokers that this one is full, so that new partitions and the leader balance avoid it. */
export class FullDiskReport {
  private readonly deps: FullDiskReportDependencies;
  private stored: { readonly full: FullLogDirs; readonly brokerEpoch: number } | undefined;
  private isWriting = false;

  constructor(deps: FullDiskReportDependencies) {
    this.deps = deps;
  }

  get isEmpty(): boolean {
    return this.stored === undefined && !this.isWriting;
  }

  /** Call it periodically until no directory is full and the report is empty. */
  async update(): Promise<void> {
    const { env, brokerId, stores } = this.deps;
    const full = this.fullLogDirs();
    // A new epoch means that the znode has gone with its session.
    const brokerEpoch = this.deps.brokerEpoch();
    const isStored = full === this.stored?.full && (!full || brokerEpoch === this.stored?.brokerEpoch);
    if (isStored || this.isWriting) return;
    this.isWriting = true;
    try {
      await stores.brokers.setFullDisks(brokerId, full);
      this.stored = full && { full, brokerEpoch };
    } catch (error) {
      env.log.warn('cannot tell the other brokers whether the disk is full', { error });
    }
    this.isWriting = false;
  }

  private fullLogDirs(): FullLogDirs | undefined {
    const { logs, metadata } = this.deps;
    const count = logs.liveLogDirs.filter((logDir) => logs.space.of(logDir).isFull).length;
    if (count === 0 || metadata.image.brokers.size < 2) return undefined;
    return count === logs.liveLogDirs.length ? 'all' : 'some';
  }
}
