import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { checkReplicaFiles } from '../../../src/cli/doctor/replica-files.ts';
import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import type { SimDisk } from '../../../src/env/sim/sim-disk.ts';
import { loadBrokerConfig } from '../../../src/kafka/config/broker-config.ts';
import { offsetFileName } from '../../../src/kafka/log/common/file-names.ts';
import { startBroker } from '../../../src/kafka/server/broker.ts';
import { buildRelease } from '../../../tools/peers/earlier-release.ts';
import { ClusterSimulation, type Servers } from '../../support/kafka/cluster-simulation.ts';
import { removeTree } from '../../support/kafka/lose-log.ts';
import { ignoreKilledProcesses } from '../../swarm/run-seed.ts';
import { Site, VICTIM } from '../comparison/files/site.ts';
import { serversOf } from '../comparison/side-servers.ts';
import type { Context } from '../scenario.ts';

const FOLDER = '/kafka/orders-0';
/** Each record has its own segment. */
const RECORDS = 6;

const segment = (offset: number): string => `${FOLDER}/${offsetFileName(offset, '.log')}`;
const strayOf = ({ tree }: SimDisk): string | undefined =>
  tree.list('/kafka').find((name) => name.endsWith('-stray'));
const hasFetched = (disk: SimDisk, offset: number): boolean =>
  strayOf(disk) !== undefined && (disk.tree.stat(segment(offset))?.size ?? 0) > 0;

type Moment = (disk: SimDisk) => boolean;

/** Once the repair has begun, the broker is killed at its first disk write at which the condition holds. */
const MOMENTS: Readonly<Record<string, Moment>> = {
  'before the rename': () => true,
  'after the rename': (disk) => strayOf(disk) !== undefined,
  'with an empty new directory': (disk) =>
    strayOf(disk) !== undefined && disk.tree.stat(FOLDER) !== undefined,
  'with an empty first segment': ({ tree }) => tree.stat(segment(0)) !== undefined,
  'with half of the records': (disk) => hasFetched(disk, RECORDS / 2 - 1),
  'with all records': (disk) => hasFetched(disk, RECORDS - 1),
};

async function killDuringRepair(site: Site, hasCome: Moment): Promise<void> {
  const { cluster } = site;
  const { disk } = cluster.host(VICTIM);
  await cluster.createTopic(site.topic, [[VICTIM, 2, 3]], { 'segment.bytes': '150' });
  for (let count = 0; count < RECORDS; count++) await site.write();
  await cluster.stop(VICTIM);
  removeTree(disk, segment(0));
  await site.start(VICTIM);
  assert.equal(strayOf(disk), undefined);
  const beforeWrite = (): void => {
    const hasBegun = cluster.sim.logLines.some(({ text }) => text.startsWith('Fetching orders-0 again'));
    if (hasBegun && hasCome(disk)) cluster.kill(VICTIM);
    else disk.crashWithin(0, beforeWrite);
  };
  disk.crashWithin(0, beforeWrite);
  await cluster.until('release 7 is killed', async () => !cluster.brokers.has(VICTIM));
}

async function assertOpensWhole(site: Site): Promise<void> {
  const { cluster } = site;
  const stray = strayOf(cluster.host(VICTIM).disk);
  await site.start(VICTIM);
  await site.write();
  await site.electPreferred();
  const [state] = await cluster.partitions(site.topic);
  assert.deepEqual(state?.isr.toSorted(), [VICTIM, 2, 3]);
  assert.deepEqual([site.exits, site.failedWrites, await site.countUnreadable()], [0, 0, 0]);
  await using admin = new Admin(cluster.sim.host('client').env, { bootstrapServers: 'broker-1:9092' });
  const messages = (await checkReplicaFiles(admin, [VICTIM, 2, 3])).map(({ message }) => message);
  assert.deepEqual(
    { leader: state?.leader, missing: site.countMissingOnVictim(), messages },
    // Before the rename, the repair has changed no file, so the replica still lacks its first segment.
    stray === undefined
      ? { leader: 2, missing: 1, messages: [`broker 1: older segments are missing from ${FOLDER}`] }
      : {
          leader: VICTIM,
          missing: 0,
          messages: [`broker 1: unused logs take disk space in /kafka/${stray}`],
        },
  );
}

function upgradeAt(moment: Moment, release7: Servers): Promise<void> {
  const servers = { ...release7 };
  return new ClusterSimulation(1, {}, servers).run(3, async (cluster) => {
    const site = new Site(cluster, 'orders');
    await killDuringRepair(site, moment);
    Object.assign(servers, { loadBrokerConfig, startBroker });
    await assertOpensWhole(site);
  });
}

export async function checkInterruptedRepairs({ toolbox, say }: Context): Promise<string> {
  const checkout = await buildRelease(toolbox, 7);
  const release7 = await serversOf({ name: 'release 7', checkout, toolbox });
  const restore = ignoreKilledProcesses();
  try {
    for (const [name, moment] of Object.entries(MOMENTS)) {
      say(`killed ${name}`);
      await upgradeAt(moment, release7);
    }
  } finally {
    // Node reports the rejections of a killed broker only when the event loop turns.
    await setImmediate();
    restore();
  }
  return `all records are readable after kills at ${Object.keys(MOMENTS).length} moments`;
}
