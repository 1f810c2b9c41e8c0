import { CommandBatch } from './command-batch.ts';
import type { PartitionContext } from './controller-context.ts';
import { inSlices } from './in-slices.ts';
import type { MachineDependencies } from './machine-dependencies.ts';

/** Sends brokers an UpdateMetadata with these partitions and the live brokers. */
export async function sendUpdateMetadata(
  deps: MachineDependencies,
  brokerIds: Iterable<number>,
  partitions: Iterable<PartitionContext>,
): Promise<void> {
  const batch = new CommandBatch(deps.context, deps.controllerId);
  batch.updateMetadata(brokerIds, []);
  await inSlices(deps, partitions, (partition) => batch.updateMetadata([], [partition]));
  deps.send(batch);
}
