import type { ClusterSimulation } from './cluster-simulation.ts';

/** Another program leaves this much free on some brokers. It first waits until their journals are gone, which would free more. */
export async function leaveFree(
  cluster: ClusterSimulation,
  ids: readonly number[],
  bytes: number,
): Promise<void> {
  const disks = ids.map((id) => cluster.host(id).disk);
  const hasJournal = () =>
    disks.some(({ tree }) => [...tree.files()].some(([path]) => path.endsWith('.journal')));
  while (hasJournal()) await cluster.sim.advance(1000);
  for (const disk of disks) disk.faults.capacityBytes = disk.usedBytes() + bytes;
}
