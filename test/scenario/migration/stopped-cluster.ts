/** A stopped cluster of two brokers on a simulated disk, and the commands that convert it. */
import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import type { Disk } from '../../../src/env/disk.ts';
import type { SimHost } from '../../../src/env/sim/sim-host.ts';
import { Simulation } from '../../../src/env/sim/simulation.ts';
import { migrate } from '../../../src/migration/plan/migrate.ts';
import { readProperties } from '../../../src/migration/plan/node-files.ts';
import type { MigrationRequest } from '../../../src/migration/plan/request.ts';
import { writeZooKeeperDirectory } from '../../../src/migration/zookeeper/write-state.ts';
import { buildBatch } from '../../../src/wire/kafka/records/builder.ts';
import { overwriteDurably, SECTOR_BYTES } from '../../support/damage-block.ts';
import { StoredServer } from '../../support/zookeeper/stored-server.ts';
import { ORDERS_ID, sampleState } from '../../unit/migration/kraft/sample.ts';

export type Request = Partial<MigrationRequest>;

export const TOPIC = '__consumer_offsets';
export const LOG = `/k1/${TOPIC}-0`;
export const SEGMENT = '00000000000000000000.log';
export const SOURCE = { kind: 'directory', dataDir: '/zookeeper' } as const;
export const PARTITION = { replicas: [1, 2], isr: [1, 2], leader: 1, leaderEpoch: 3, partitionEpoch: 3 };
export const STATE = {
  ...sampleState(),
  brokers: [1, 2],
  ...{ brokerConfigs: new Map(), quotas: [], scramCredentials: [], delegationTokens: [] },
  topics: [{ name: TOPIC, id: ORDERS_ID, partitions: [PARTITION], config: new Map() }],
};

export function node(id: number, properties = new Map([['listeners', `PLAINTEXT://host:900${id}`]])) {
  return { id, properties, logDirs: [`/k${id}`], metadataDir: `/k${id}` };
}

export function write(disk: Disk, path: string, content: string | Buffer): void {
  disk.makeDirectory(dirname(path));
  disk.remove(path);
  const file = disk.open(path, 'create');
  file.write([Buffer.from(content)], 0);
  file.syncNow();
  file.close();
  disk.syncDirectory(dirname(path));
}

/** The files outside ZooKeeper's directories and the journal, without the random parts of their names. */
export function filesOf(
  { disk, env }: SimHost,
  skipped = /\/version-2\/|journal\.json/,
): Record<string, string> {
  const paths = [...disk.tree.files()].map(([path]) => path).filter((path) => !skipped.test(path));
  const entries = paths.map((path) => [
    path.replace(/\.\w{32}-/, '-'),
    env.disk.readFile(path).toString('hex'),
  ]);
  return Object.fromEntries(entries);
}

export function run(host: SimHost, mode: MigrationRequest['mode'], request: Request = {}) {
  const usual = { direction: 'to-kraft', out: '/kraft', nodes: [node(1), node(2)], source: SOURCE } as const;
  return migrate(host.env, { ...usual, mode, progress: () => {}, ...request });
}

export async function succeeds(host: SimHost, mode: 'apply' | 'undo', request: Request = {}): Promise<void> {
  const { outcome, findings } = await run(host, mode, request);
  assert.equal(outcome, mode === 'apply' ? 'applied' : 'undone', JSON.stringify(findings));
}

export async function isRefused(
  host: SimHost,
  mode: MigrationRequest['mode'],
  reason: RegExp,
  request: Request = {},
) {
  const before = filesOf(host, /^$/);
  const { outcome, findings } = await run(host, mode, request);
  const blockers = findings.filter(({ severity }) => severity === 'blocker');
  assert.match(blockers.map(({ message, remedy }) => `${message} / ${remedy}`).join('\n'), reason);
  assert.equal(outcome, 'refused');
  assert.deepEqual(filesOf(host, /^$/), before);
}

/** Leaves what Apache Kafka leaves after a run, and returns the request for the way back. */
export function runKraft({ env: { disk } }: SimHost): Request {
  const nodes = [1, 2].map((id) => {
    write(disk, `/k${id}/__cluster_metadata-0/${SEGMENT}`, disk.readFile('/k1/bootstrap.checkpoint'));
    write(disk, `/k${id}/__cluster_metadata-0/quorum-state`, '{"currentVoters":[{"voterId":1}]}');
    return node(id, readProperties(disk, `/kraft/server-${id}.properties`));
  });
  return { direction: 'from-kraft', out: '/back', nodes, source: undefined };
}

/** Runs `test` on a stopped cluster of two brokers. `copy` returns a new host with the same files. */
export function withCluster(
  test: (host: SimHost, copy: (from?: SimHost) => SimHost) => Promise<void>,
): Promise<void> {
  const sim = new Simulation({ seed: 1 });
  return sim.run(async () => {
    const host = sim.host('original');
    await writeZooKeeperDirectory(host.env, '/zookeeper', STATE);
    for (const id of [1, 2]) {
      const files = {
        'meta.properties': `version=0\nbroker.id=${id}\ncluster.id=cluster\n`,
        '.kafka_cleanshutdown': '',
        '.lock': '',
        [`${TOPIC}-0/partition.metadata`]: `version: 0\ntopic_id: ${ORDERS_ID}`,
        [`${TOPIC}-0/${SEGMENT}`]: buildBatch([{ timestamp: 0, key: Buffer.from('key'), value: null }]),
      };
      for (const [name, content] of Object.entries(files)) write(host.env.disk, `/k${id}/${name}`, content);
    }
    await test(host, (from = host) => {
      const other = sim.host(`copy-of-${from.name}`);
      other.kill();
      other.disk.copyFrom(from.disk);
      // Every copy must make the same number of disk calls.
      other.disk.faults.asideProbability = 0;
      other.restart();
      return other;
    });
  });
}

/** Zeroes a sector in the log of the transactions that `append` writes. */
export async function damageZooKeeperLog(host: SimHost, append: (server: StoredServer) => Promise<void>) {
  const server = new StoredServer(host.env, { dataDir: SOURCE.dataDir });
  await server.recover();
  await append(server);
  const path = server.store.log.openPath ?? assert.fail();
  await server.store.close();
  const file = host.disk.tree.file(path) ?? assert.fail();
  overwriteDurably(file, 2 * SECTOR_BYTES, Buffer.alloc(SECTOR_BYTES));
  return file;
}
