import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import type { NewTopic } from '../../../src/clients/kafka/admin/topics.ts';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { type Broker, KafkaCluster } from '../../../tools/peers/kafka-cluster.ts';
import type { Toolbox } from '../../../tools/peers/toolbox.ts';
import { until } from '../../../tools/until.ts';
import { UNSYNCED } from '../brokers.ts';
import { watchIdle } from './idle-watch.ts';

type BedOptions = Partial<Parameters<typeof KafkaCluster.start>[1]>;

/** A cluster for one trial, by default of ours; broker 0 is the one that is watched. */
export class BrokerBed {
  readonly cluster: KafkaCluster;
  readonly broker: Broker;
  readonly admin: Admin;

  private constructor(cluster: KafkaCluster) {
    this.cluster = cluster;
    this.broker = cluster.broker(0);
    this.admin = new Admin(createNodeEnv({ logLevel: 'silent' }), { bootstrapServers: cluster.bootstrap });
  }

  static async use<T>(
    toolbox: Toolbox,
    options: BedOptions,
    trial: (bed: BrokerBed) => Promise<T>,
  ): Promise<T> {
    const config = { ...UNSYNCED, 'log.segment.delete.delay.ms': '0', ...options.config };
    const bed = new BrokerBed(
      await KafkaCluster.start({ toolbox }, { brokers: ['ours'], zookeeper: ['ours'], ...options, config }),
    );
    try {
      return await trial(bed);
    } finally {
      await bed.admin.close().finally(() => bed.cluster.stop());
    }
  }

  /** As {@link watchIdle}. */
  watch(action: () => Promise<unknown>, start?: () => Promise<void>): Promise<number> {
    return watchIdle({ speaks: 'kafka', port: this.broker.port }, action, start);
  }

  async createTopic(topic: NewTopic): Promise<void> {
    await this.admin.createTopics([topic]);
    await this.endOffset(topic.name, (topic.partitions ?? 1) - 1);
  }

  /** Resolves when its files are gone. */
  async deleteTopic(topic: string): Promise<void> {
    await this.admin.deleteTopics([topic]);
    await until(`the logs of ${topic} are gone`, () => this.logsOf(topic).length === 0, { everyMs: 200 });
  }

  /** Waits until a leader returns the offset. */
  async endOffset(topic: string, partition = 0): Promise<number> {
    const found = await this.admin.listOffsets([{ topic, partition, at: 'latest' }]);
    return Number([...found.values()][0]?.offset);
  }

  /** The directories of a topic's logs, those that are marked as deleted included. */
  logsOf(topic: string): string[] {
    return this.broker.logDirs.flatMap((logDir) =>
      readdirSync(logDir)
        .filter((name) => name.startsWith(`${topic}-`))
        .map((name) => join(logDir, name)),
    );
  }
}
