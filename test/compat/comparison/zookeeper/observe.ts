import assert from 'node:assert/strict';
import { type History, OPERATIONS, SERVERS, type ZooKeeperCell } from './conditions.ts';
import { DataDirectory } from './data-directory.ts';
import { type Hosts, IDS } from './hosts.ts';
import { Site } from './site.ts';

export type Observed = {
  /** Acknowledged znodes that are on no server's disk. */
  lost: string[];
  /** The acknowledged znodes that each server lacks, as `ID:PATH`. */
  notOnDisk: string[];
  notServed: string[];
  /** Znodes that a client could not create. */
  refused: string[];
  serversDown: number;
  failsAtShutdown: boolean;
  /** The most logs and snapshots that a server has. */
  dataFiles: number;
  treesDiffer: boolean;
  lossWithoutWarning: boolean;
  /** The distinct warnings since the operation, if every server serves all znodes. */
  warningsWithoutLoss: string[];
};

export async function observe(cell: ZooKeeperCell, hosts: Hosts): Promise<Observed> {
  const { after } = SERVERS[cell.servers];
  const { on, apply } = OPERATIONS[cell.files];
  const site = new Site(hosts);
  const directory = (id: number) => new DataDirectory(hosts, id);
  for (const id of IDS) directory(id).create();
  const earlier = await writeHistory(cell, hosts, site);

  if (cell.while === 'stopped') await site.stop();
  hosts.takeWarnings();
  site.warnings.length = 0;
  const history = { ...earlier, current: directory(1).backUp() };
  for (const id of on) apply(directory(id), history);
  if (cell.while === 'running') {
    await site.wait(hosts.noticeMs);
    await site.create(1, 'after-operation');
  }
  if (cell.while !== 'stopped') await site.stop();

  const order = cell.order
    .split(' ')
    .map(Number)
    .filter((id) => after.includes(id));
  await site.start(order, after.length > 1);
  const served = new Map<number, string[] | undefined>();
  for (const id of after) served.set(id, await site.list(id));
  await site.stop();

  const trees = [...served.values()].filter((tree) => tree !== undefined);
  const missing = (has: (id: number, path: string) => boolean | undefined): string[] =>
    after.flatMap((id) => site.acknowledged.filter((path) => !has(id, path)).map((path) => `${id}:${path}`));
  const notServed = missing((id, path) => served.get(id)?.includes(path));
  return {
    lost: site.acknowledged.filter((path) => !after.some((id) => directory(id).contains(path))),
    notOnDisk: missing((id, path) => directory(id).contains(path)),
    notServed,
    refused: site.refused,
    serversDown: after.length - trees.length,
    failsAtShutdown: site.hasFailedShutdown,
    dataFiles: Math.max(...after.map((id) => directory(id).countDataFiles())),
    treesDiffer: new Set(trees.map(String)).size > 1,
    lossWithoutWarning: notServed.length > 0 && site.warnings.length === 0,
    warningsWithoutLoss: notServed.length > 0 ? [] : [...new Set(site.warnings)],
  };
}

/** Creates a znode in each run and one after the backup, and leaves the servers running. */
async function writeHistory(
  cell: ZooKeeperCell,
  hosts: Hosts,
  site: Site,
): Promise<Omit<History, 'current'>> {
  const { before, wereMembers } = SERVERS[cell.servers];
  const writers = wereMembers ? [1] : before;
  let lastStartMs = 0;
  for (let run = 1; run <= OPERATIONS[cell.files].runs; run++) {
    if (run > 1) await site.stop();
    lastStartMs = hosts.client.clock.nowMs();
    await site.start(before, wereMembers);
    for (const id of writers) await site.create(id, `run-${run}`);
  }
  const backup = new DataDirectory(hosts, 1).backUp();
  for (const id of writers) await site.create(id, 'after-backup');
  assert.deepEqual(site.refused, [], 'the servers accept writes before the operation');
  return { backup, lastStartMs };
}
