import assert from 'node:assert/strict';
import { pause } from '../../../../src/base/pause.ts';
import type { DiskFile, OpenMode } from '../../../../src/env/disk.ts';
import type { Env } from '../../../../src/env/env.ts';
import { FileSystemError } from '../../../../src/env/memory/file-system-error.ts';
import { MemoryDisk } from '../../../../src/env/memory/memory-disk.ts';
import { createNodeEnv } from '../../../../src/env/node/create-node-env.ts';
import type * as Handlers from '../../../../src/kafka/api/common/handler.ts';
import { APACHE_DURABILITY } from '../../../../src/kafka/config/apache-defaults.ts';
import type { RequestInterceptor } from '../../../../src/kafka/network/request-dispatcher.ts';
import type { Broker } from '../../../../src/kafka/server/broker.ts';
import { overriding } from '../../../../src/testkit/faults/overriding.ts';
import { ApiKey } from '../../../../src/wire/kafka/apis.ts';
import type { ProduceRequest } from '../../../../src/wire/kafka/messages/00-produce.ts';
import { batchesOf, type RecordBatch } from '../../../../src/wire/kafka/records/batch.ts';
import type { Infer } from '../../../../src/wire/kafka/schema/index.ts';
import type { RunningZooKeeperServer } from '../../../../src/zookeeper/server/start.ts';
import { serversOf } from '../side-servers.ts';
import { importFrom, type Side } from '../table.ts';

export const TOPIC = 'orders';
export const FIRST_LEADER = 3;
/** A full leader asks its followers for their free space. The delay lets a batch arrive before it resigns. */
const DESCRIBE_LOG_DIRS_DELAY_MS = 400;

/** Refuses a write that exceeds its capacity. */
class LimitedDisk extends MemoryDisk {
  override open(path: string, mode: OpenMode): DiskFile {
    const file = super.open(path, mode);
    const write = (chunks: readonly Uint8Array[], position: number): undefined => {
      const end = chunks.reduce((sum, { length }) => sum + length, position);
      if (end - file.size() > this.volume().usableBytes)
        throw new FileSystemError('ENOSPC', `no space left for ${path}`);
      file.write(chunks, position);
    };
    return overriding(file, { write, writeAsync: write });
  }
}

/** A side's ZooKeeper server and three brokers in this process, with real sockets and time, and disks in memory. */
export class Site {
  readonly env: Env = { ...createNodeEnv({ logLevel: 'silent' }), threads: undefined };
  /** The batches for {@link TOPIC}, as they arrived. */
  readonly sent: RecordBatch[] = [];
  private readonly members = new Map<number, { broker: Broker; disk: MemoryDisk }>();
  private readonly exits = new Map<number, Promise<void> | undefined>();
  private zookeeper: RunningZooKeeperServer | undefined;

  get bootstrapServers(): string {
    return [...this.members.values()].map(({ broker }) => broker.bootstrapServers).join();
  }

  /** The leader of {@link TOPIC}, according to the controller. */
  get leader(): number {
    return this.members.get(1)?.broker.metadata.image.partition(TOPIC, 0)?.leader ?? -1;
  }

  /** The batches in the leader's log. */
  get stored(): RecordBatch[] {
    const member = this.members.get(this.leader);
    assert.ok(member, `${TOPIC} has no leader`);
    return batchesOf(member.disk.readFile(`/kafka/${TOPIC}-0/00000000000000000000.log`));
  }

  async start(side: Side, leaderVolumeBytes: number | undefined): Promise<void> {
    const { env } = this;
    const servers = await serversOf(side);
    const { closeConnection } = await importFrom<typeof Handlers>(side, 'src/kafka/api/common/handler.js');
    this.zookeeper = await servers.startZooKeeperServer(
      { ...env, disk: new MemoryDisk(env.clock) },
      { dataDir: '/zookeeper', clientPort: 0, clientPortAddress: '127.0.0.1' },
    );
    for (const id of [1, 2, FIRST_LEADER]) {
      const given = Object.entries({
        ...APACHE_DURABILITY,
        'broker.id': String(id),
        listeners: 'PLAINTEXT://127.0.0.1:0',
        'log.dirs': '/kafka',
        'zookeeper.connect': this.zookeeper.address,
        'min.insync.replicas': '2',
        'auto.create.topics.enable': 'false',
        'auto.leader.rebalance.enable': 'false',
        'controlled.shutdown.enable': 'false',
      }).map(([key, value]) => ({ key, value, where: 'the table' }));
      const disk = new LimitedDisk(env.clock, id === FIRST_LEADER ? leaderVolumeBytes : undefined);
      const intercept: RequestInterceptor = async (request, { apiKey }, next) => {
        if (apiKey === ApiKey.Produce) this.record(request as Infer<typeof ProduceRequest>);
        if (apiKey === ApiKey.DescribeLogDirs) await pause(env.timers, DESCRIBE_LOG_DIRS_DELAY_MS);
        const response = await next();
        // A process that has exited sends no responses.
        return this.exits.has(id) ? closeConnection : response;
      };
      const broker = await servers.startBroker({ ...env, disk }, servers.loadBrokerConfig(given).config, {
        interceptors: [intercept],
        onFatal: () => this.exit(id),
      });
      this.members.set(id, { broker, disk });
    }
  }

  async close(): Promise<void> {
    for (const id of this.members.keys()) this.exit(id);
    await Promise.all(this.exits.values()).finally(() => this.zookeeper?.close());
  }

  private exit(id: number): void {
    if (!this.exits.has(id)) this.exits.set(id, this.members.get(id)?.broker.close());
  }

  private record({ topicData }: Infer<typeof ProduceRequest>): void {
    for (const { records } of topicData.find(({ name }) => name === TOPIC)?.partitionData ?? []) {
      assert.ok(Buffer.isBuffer(records));
      this.sent.push(...batchesOf(Buffer.from(records)));
    }
  }
}
