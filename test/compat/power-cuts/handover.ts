/**
 * After a crash of today's broker, a broker that does not know the write-ahead journal gets the log directory. Apache's refuses
 * it until today's has stopped cleanly. Release 13 uses it, and today's then finds its old journal beside the other one's records.
 */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { createAdmin, createProducer } from '../../../src/clients/index.ts';
import { JOURNAL_DIRECTORY } from '../../../src/kafka/log/common/directory-names.ts';
import { buildRelease } from '../../../tools/peers/earlier-release.ts';
import type { Daemon } from '../../../tools/peers/process.ts';
import {
  freePorts,
  startApacheBroker,
  startOurBroker,
  startOurZooKeeper,
} from '../../../tools/peers/targets.ts';
import type { Toolbox } from '../../../tools/peers/toolbox.ts';
import { until } from '../../../tools/until.ts';
import type { Workspace } from '../../../tools/workspace.ts';
import { registrationGone } from '../broker-registration.ts';
import { readPartitions, type StoredRecord } from './read-partitions.ts';
import type { Volume } from './volume.ts';

type Program = 'today' | 'release 13' | 'Apache';

type Topic = 'kept' | 'recreated';
type Contents = Record<Topic, StoredRecord[][]>;
/** A number of records for each partition. */
type Counts = Record<Topic, readonly number[]>;

/** Half of the partitions have records that a clean stop has synced. */
const BEFORE_CLEAN_STOP: Counts = { kept: [0, 0, 0, 0, 10, 10, 10, 10], recreated: [0, 0] };
const BEFORE_CRASH: Counts = { kept: [20, 20, 20, 20, 20, 20, 20, 20], recreated: [20, 20] };
/** None, fewer than the journal has, as many, and more. */
const BY_OTHER: Counts = { kept: [0, 5, 20, 30, 0, 5, 20, 30], recreated: [0, 5] };
const ONE_EACH: Counts = { kept: [1, 1, 1, 1, 1, 1, 1, 1], recreated: [1, 1] };

const CHECKPOINT_MS = 200;
const CONFIG = {
  'log.initial.task.delay.ms': '100',
  'log.flush.offset.checkpoint.interval.ms': `${CHECKPOINT_MS}`,
  'replica.high.watermark.checkpoint.interval.ms': `${CHECKPOINT_MS}`,
};

interface Site {
  readonly toolbox: Toolbox;
  readonly workspace: Workspace;
  readonly zookeeperPort: number;
  /** The volume whose power is cut. Without one, the crash is a `kill -9`. */
  readonly volume: Volume | undefined;
}

/** A log directory, and the broker that is using it. */
class LogDirectory {
  readonly path: string;
  private readonly site: Site;
  private readonly port: number;
  private readonly bootstrapServers: string;
  private broker: Daemon | undefined;
  private serial = 0;

  constructor(site: Site, port: number) {
    this.site = site;
    this.port = port;
    this.bootstrapServers = `127.0.0.1:${port}`;
    this.path = join((site.volume ?? site.workspace).path, `logs-${port}`);
  }

  async start(program: Program): Promise<void> {
    const { toolbox, workspace, zookeeperPort } = this.site;
    await registrationGone(zookeeperPort);
    this.broker = await (program === 'Apache' ? startApacheBroker : startOurBroker)(toolbox, {
      workspace,
      logDir: this.path,
      port: this.port,
      zookeeper: `127.0.0.1:${zookeeperPort}/cluster-${this.port}`,
      config: { ...CONFIG, 'zookeeper.session.timeout.ms': program === 'Apache' ? '10000' : '3000' },
      checkout: program === 'release 13' ? await buildRelease(toolbox, 13) : undefined,
    });
  }

  async stop(signal: NodeJS.Signals): Promise<void> {
    await this.broker?.stop(signal);
  }

  async create(name: Topic): Promise<void> {
    await using admin = createAdmin({ bootstrapServers: this.bootstrapServers });
    await admin.createTopics([{ name, partitions: BEFORE_CRASH[name].length }]);
  }

  async recreate(name: Topic): Promise<void> {
    await using admin = createAdmin({ bootstrapServers: this.bootstrapServers });
    await admin.deleteTopics([name]);
    // Apache's broker responds before the deletion is complete.
    await until('the topic is created again', () =>
      this.create(name).then(
        () => true,
        (error: { code?: string }) => (error.code === 'TOPIC_ALREADY_EXISTS' ? false : Promise.reject(error)),
      ),
    );
  }

  /**
   * Returns `contents` with the acknowledged records added. All batches have the same size, so that one of the other
   * broker starts wherever one of the journal does.
   */
  async write(contents: Contents, counts: Counts): Promise<Contents> {
    await using producer = createProducer({ bootstrapServers: this.bootstrapServers });
    const writeTopic = (topic: Topic): Promise<StoredRecord[][]> =>
      Promise.all(
        counts[topic].map(async (count, partition) => {
          const records = [...(contents[topic][partition] ?? [])];
          for (let index = 0; index < count; index++) {
            const value = `${this.serial++}`.padEnd(100, '.');
            const { offset } = await producer.send({ topic, partition, value });
            assert.equal(offset, records.length, `the next offset of ${topic}-${partition}`);
            records.push({ offset, value });
          }
          return records;
        }),
      );
    return { kept: await writeTopic('kept'), recreated: await writeTopic('recreated') };
  }

  async read(): Promise<Contents> {
    const read = (topic: Topic) => readPartitions(this.bootstrapServers, topic, BEFORE_CRASH[topic].length);
    return { kept: await read('kept'), recreated: await read('recreated') };
  }
}

const countOf = ({ kept }: Contents): number => kept.flat().length;

/** Writes with today's broker, and ends it without warning. Returns the acknowledged records. */
async function crash(directory: LogDirectory, volume: Volume | undefined): Promise<Contents> {
  await directory.start('today');
  await directory.create('kept');
  await directory.create('recreated');
  const synced = await directory.write({ kept: [], recreated: [] }, BEFORE_CLEAN_STOP);
  await directory.stop('SIGTERM');
  await directory.start('today');
  const earlier = await directory.write(synced, BEFORE_CRASH);
  // The checkpoint files must not make the other broker trust records that only the journal has.
  await delay(3 * CHECKPOINT_MS);
  const acknowledged = await directory.write(earlier, ONE_EACH);
  await directory.stop('SIGKILL');
  await volume?.cutPower();
  await volume?.remount();
  assert.ok(readdirSync(directory.path).includes(JOURNAL_DIRECTORY), 'the crash leaves a journal');
  return acknowledged;
}

async function handOverToApache(directory: LogDirectory, volume: Volume | undefined): Promise<string> {
  const acknowledged = await crash(directory, volume);
  await assert.rejects(directory.start('Apache'), new RegExp(`'${JOURNAL_DIRECTORY}' is not in the form`));
  await directory.start('today');
  await directory.stop('SIGTERM');
  await directory.start('Apache');
  assert.deepEqual(await directory.read(), acknowledged);
  const served = await directory.write(acknowledged, BY_OTHER);
  await directory.stop('SIGKILL');
  await directory.start('today');
  assert.deepEqual(await directory.read(), served);
  return 'refused until a clean stop, nothing lost';
}

async function handOverToRelease13(
  directory: LogDirectory,
  volume: Volume | undefined,
  signal: NodeJS.Signals,
): Promise<string> {
  const acknowledged = await crash(directory, volume);
  await directory.start('release 13');
  const inherited = await directory.read();
  for (const [partition, records] of inherited.kept.entries()) {
    const length = Math.max(records.length, BEFORE_CLEAN_STOP.kept[partition] ?? 0);
    assert.deepEqual(records, acknowledged.kept[partition]?.slice(0, length));
  }
  await directory.recreate('recreated');
  const served = await directory.write({ ...inherited, recreated: [] }, BY_OTHER);
  assert.deepEqual(await directory.read(), served);
  await directory.stop(signal);

  await directory.start('today');
  const returned = await directory.read();
  // Only a partition that the other broker has not written to may get its lost records back.
  const kept = served.kept.map((records, partition) => {
    const length = Math.max(records.length, returned.kept[partition]?.length ?? 0);
    return BY_OTHER.kept[partition] === 0 ? acknowledged.kept[partition]?.slice(0, length) : records;
  });
  assert.deepEqual(returned, { ...served, kept });
  const continued = await directory.write(returned, ONE_EACH);
  assert.deepEqual(await directory.read(), continued);
  const lacked = countOf(acknowledged) - countOf(inherited);
  assert.ok(volume === undefined || lacked > 0, 'no record was only in the journal');
  return `${countOf(returned) - countOf(served)} of ${lacked} lost records restored`;
}

const HANDOVERS: Record<string, typeof handOverToApache> = {
  'release 13, stopped by SIGTERM': (directory, volume) => handOverToRelease13(directory, volume, 'SIGTERM'),
  'release 13, stopped by SIGKILL': (directory, volume) => handOverToRelease13(directory, volume, 'SIGKILL'),
  Apache: handOverToApache,
};

export async function checkHandovers(
  toolbox: Toolbox,
  workspace: Workspace,
  volume?: Volume,
): Promise<string> {
  await Promise.all([toolbox.apache(), buildRelease(toolbox, 13)]);
  const [zookeeperPort = 0] = await freePorts(1);
  const zookeeper = await startOurZooKeeper(toolbox, {
    workspace,
    dataDir: workspace.dir('zookeeper'),
    port: zookeeperPort,
    config: { tickTime: '500' },
  });
  const results: string[] = [];
  try {
    for (const [name, handOver] of Object.entries(HANDOVERS)) {
      const [port = 0] = await freePorts(1);
      const directory = new LogDirectory({ toolbox, workspace, zookeeperPort, volume }, port);
      const outcome = await handOver(directory, volume)
        .catch((cause: unknown) => {
          throw new Error(name, { cause });
        })
        .finally(() => directory.stop('SIGKILL'));
      results.push(`${name}: ${outcome}`);
    }
  } finally {
    await zookeeper.stop('SIGKILL');
  }
  return results.join('; ');
}
