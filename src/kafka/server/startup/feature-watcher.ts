import type { Env } from '../../../env/env.ts';
import {
  type FinalizedFeatures,
  kafka4Features,
  noFeatures,
  withTransactionProtocol2,
} from '../../api/common/finalized-features.ts';
import type { BrokerConfig } from '../../config/broker-config.ts';
import { featureLevels } from '../../config/feature-levels.ts';
import type { ZkStores } from '../../zk/stores.ts';
import type { ZkConnection } from '../../zk/zk-connection.ts';

const RETRY_MS = 1000;

/** Watches the cluster's finalized features in ZooKeeper (KIP-584), for ApiVersions responses. */
export class FeatureWatcher {
  private readonly env: Env;
  private readonly store: ZkStores['election'];
  private readonly hasProtocol2: boolean;
  /** Replaces the features in ZooKeeper if the broker serves Kafka 4's API versions. */
  private readonly configured: FinalizedFeatures | undefined;
  private known = noFeatures;
  private tail: Promise<void> = Promise.resolve();
  /** Numbers the reads, so that watches from an earlier read or session are ignored. */
  private reading = 0;
  private stopped = false;

  constructor(env: Env, store: ZkStores['election'], config: BrokerConfig) {
    this.env = env;
    this.store = store;
    this.hasProtocol2 = config.streamkeeperTransactionsV2 === 'on';
    const levels = featureLevels(config);
    this.configured = levels === undefined ? undefined : kafka4Features(levels);
  }

  /** The current features. */
  get features(): FinalizedFeatures {
    return this.configured ?? (this.hasProtocol2 ? withTransactionProtocol2(this.known) : this.known);
  }

  async start(zk: ZkConnection): Promise<void> {
    zk.listen({ sessionRenewed: () => this.enqueue() });
    await this.read();
  }

  stop(): void {
    this.stopped = true;
  }

  private async read(): Promise<void> {
    const reading = ++this.reading;
    const found = await this.store.features(() => {
      if (reading === this.reading) this.enqueue();
    });
    if (found === null || !found.node.enabled) this.known = noFeatures;
    else this.known = { epoch: found.epoch, levels: found.node.features };
  }

  private enqueue(): void {
    if (this.stopped) return;
    this.tail = this.tail
      .then(() => this.read())
      .catch((error: unknown) => {
        if (this.stopped) return;
        this.env.log.error('cannot read the features of the cluster; retrying', {
          error,
          retryMs: RETRY_MS,
        });
        this.env.timers.after(RETRY_MS, () => this.enqueue());
      });
  }
}
