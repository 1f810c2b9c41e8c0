/** Cuts the power of the volume of ZooKeeper and a broker while clients write. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { type Admin, createAdmin, createProducer, type Producer } from '../../../src/clients/index.ts';
import type { Daemon } from '../../../tools/peers/process.ts';
import { freePorts, startOurBroker, startOurZooKeeper } from '../../../tools/peers/targets.ts';
import type { Toolbox } from '../../../tools/peers/toolbox.ts';
import { until } from '../../../tools/until.ts';
import type { Workspace } from '../../../tools/workspace.ts';
import { readPartitions } from './read-partitions.ts';
import type { Volume } from './volume.ts';

const PARTITIONS = 24;
const TRANSACTIONAL_ID = 'shop';
const GROUP = 'billing';

const CONFIG = {
  'zookeeper.session.timeout.ms': '2000',
  'offsets.topic.num.partitions': '2',
  'transaction.state.log.num.partitions': '2',
  // Each cut comes after rolls and checkpoints.
  'log.segment.bytes': '200000',
  'log.initial.task.delay.ms': '100',
  'log.flush.offset.checkpoint.interval.ms': '300',
};
const WITHOUT_FSYNC = { 'log.flush.interval.messages': '9223372036854775807' };

/** Plain and transactional records, offset commits, and a topic that is recreated. */
class Load {
  readonly acknowledged = new Set<string>();
  committedOffset = 0;
  private readonly aborted = new Set<string>();
  /** The only record of the topic `scratch`. Undefined while that is being recreated. */
  private scratchValue: string | undefined;
  private transactions = 0;
  private serial = 0;
  private readonly options: { readonly bootstrapServers: string };

  constructor(bootstrapServers: string) {
    this.options = { bootstrapServers };
  }

  /** Writes until `interrupt` has ended. It is called once each kind of write has been acknowledged. */
  async runUntil(interrupt: () => Promise<void>): Promise<void> {
    const plain = createProducer(this.options);
    const transactional = createProducer({ ...this.options, transactionalId: TRANSACTIONAL_ID });
    const admin = createAdmin(this.options);
    const steps = [
      ...Array.from({ length: PARTITIONS }, (_, partition) => () => this.send(plain, partition)),
      () => this.transact(transactional),
      () => this.commitOffset(admin),
      () => this.recreateTopic(admin, plain),
    ];
    const waiting = new Set(steps);
    let isOver = false;
    let firstError: unknown;
    const repeat = async (step: () => Promise<void>): Promise<void> => {
      while (!isOver) {
        await step();
        waiting.delete(step);
        await delay(2);
      }
    };
    try {
      await transactional.initTransactions();
      for (const step of steps) repeat(step).catch((error: unknown) => (firstError ??= error));
      await until('each kind of write is acknowledged', () => waiting.size === 0 || firstError !== undefined);
      await delay(500 + Math.random() * 1500);
      assert.ifError(firstError);
      await interrupt();
    } finally {
      isOver = true;
      await Promise.allSettled([plain, transactional, admin].map((client) => client.close({ timeoutMs: 0 })));
    }
  }

  /** The number of faults of each kind that the broker's data has. */
  async faults(): Promise<Record<string, number>> {
    // Ends the transaction that was open at the cut.
    await using successor = createProducer({ ...this.options, transactionalId: TRANSACTIONAL_ID });
    await successor.initTransactions();
    await using admin = createAdmin(this.options);
    const [committed] = (await admin.listConsumerGroupOffsets([GROUP])).get(GROUP)?.values() ?? [];
    const values = await this.values('orders', PARTITIONS);
    const found = new Set(values);
    const scratch = this.scratchValue === undefined ? undefined : (await this.values('scratch', 1)).join();
    const counts = {
      'lost records': this.missingFrom(found),
      'aborted records': values.filter((value) => this.aborted.has(value)).length,
      'repeated records': values.length - found.size,
      'lost offset commits': this.committedOffset - (committed?.offset ?? 0),
      'recreated topics with other records': Number(scratch !== this.scratchValue),
    };
    return Object.fromEntries(Object.entries(counts).filter(([, count]) => count > 0));
  }

  /**
   * The number of acknowledged records that the broker no longer has. It does not wait for open transactions: without
   * fsync, a cut can keep a transaction's records and lose its state, and such a transaction never ends.
   */
  async lostRecords(): Promise<number> {
    const records = await readPartitions(
      this.options.bootstrapServers,
      'orders',
      PARTITIONS,
      'read_uncommitted',
    );
    return this.missingFrom(new Set(records.flat().map(({ value }) => value)));
  }

  private missingFrom(found: ReadonlySet<string>): number {
    return [...this.acknowledged].filter((value) => !found.has(value)).length;
  }

  private async values(topic: string, partitions: number): Promise<string[]> {
    const records = await readPartitions(this.options.bootstrapServers, topic, partitions);
    return records.flat().map(({ value }) => value);
  }

  /** A few values are large, because a broker may sync large appends in another way. */
  private nextValue(): string {
    this.serial++;
    return `${this.serial}-`.padEnd(this.serial % 97 === 0 ? 150_000 : 300, '.');
  }

  private async send(producer: Producer, partition: number): Promise<void> {
    const value = this.nextValue();
    await producer.send({ topic: 'orders', partition, value });
    this.acknowledged.add(value);
  }

  private async transact(producer: Producer): Promise<void> {
    const number = ++this.transactions;
    const values = [this.nextValue(), this.nextValue()];
    const rollback = number % 3 === 0 ? new Error('rolled back') : undefined;
    if (rollback !== undefined) for (const value of values) this.aborted.add(value);
    try {
      await producer.transaction(async () => {
        await Promise.all(
          values.map((value, index) =>
            producer.send({ topic: 'orders', partition: (number + index) % PARTITIONS, value }),
          ),
        );
        if (rollback !== undefined) throw rollback;
      });
      for (const value of values) this.acknowledged.add(value);
    } catch (error) {
      if (error !== rollback) throw error;
    }
  }

  private async commitOffset(admin: Admin): Promise<void> {
    const offset = this.committedOffset + 1;
    await admin.alterConsumerGroupOffsets(GROUP, [{ topic: 'orders', partition: 0, offset }]);
    this.committedOffset = offset;
  }

  private async recreateTopic(admin: Admin, producer: Producer): Promise<void> {
    this.scratchValue = undefined;
    // The last cut may have come between the deletion and the creation.
    await admin.deleteTopics(['scratch']).catch(() => undefined);
    await admin.createTopics([{ name: 'scratch', partitions: 1 }]);
    const value = this.nextValue();
    await producer.send({ topic: 'scratch', partition: 0, value });
    this.scratchValue = value;
    await delay(400);
  }
}

/** Runs servers on new directories of the volume, and calls `check` after each cut and restart. */
async function cutRepeatedly(
  { toolbox, workspace, volume }: { toolbox: Toolbox; workspace: Workspace; volume: Volume },
  cuts: number,
  config: Record<string, string>,
  check: (load: Load) => Promise<void>,
): Promise<Load> {
  const [zookeeperPort = 0, port = 0] = await freePorts(2);
  const servers: Daemon[] = [];
  const start = async (): Promise<void> => {
    const dataDir = join(volume.path, `zookeeper-${port}`);
    servers.push(
      await startOurZooKeeper(toolbox, {
        workspace,
        dataDir,
        port: zookeeperPort,
        config: { tickTime: '200' },
      }),
    );
    const [logDir, zookeeper] = [join(volume.path, `kafka-${port}`), `127.0.0.1:${zookeeperPort}`];
    servers.push(await startOurBroker(toolbox, { workspace, logDir, port, zookeeper, config }));
  };
  const kill = async (): Promise<void> => {
    await Promise.all(servers.splice(0).map((server) => server.stop('SIGKILL')));
  };
  const bootstrapServers = `127.0.0.1:${port}`;
  const load = new Load(bootstrapServers);
  try {
    await start();
    const admin = createAdmin({ bootstrapServers });
    await admin.createTopics([{ name: 'orders', partitions: PARTITIONS }]).finally(() => admin.close());
    for (let cut = 0; cut < cuts; cut++) {
      await load.runUntil(() => volume.cutPower().then(kill));
      await volume.remount();
      await start();
      await check(load);
    }
    return load;
  } finally {
    await kill();
  }
}

export async function checkPowerCuts(
  toolbox: Toolbox,
  workspace: Workspace,
  volume: Volume,
  cuts: number,
): Promise<string> {
  const site = { toolbox, workspace, volume };
  const load = await cutRepeatedly(site, cuts, CONFIG, async (cut) =>
    assert.deepEqual(await cut.faults(), {}),
  );
  let lost = 0;
  const control = await cutRepeatedly(site, 1, { ...CONFIG, ...WITHOUT_FSYNC }, async (cut) => {
    lost = await cut.lostRecords();
  });
  assert.ok(lost > 0, 'a broker without fsync has lost nothing, so the cuts prove nothing');
  const survivors = `${load.acknowledged.size} records and ${load.committedOffset} offset commits`;
  return `${survivors} survive ${cuts} cut(s); without fsync, one cut loses ${lost} of ${control.acknowledged.size} records`;
}
