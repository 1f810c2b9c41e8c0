import { CommandBatch } from './command-batch.ts';
import type { PartitionContext } from './controller-context.ts';
import { inSlices } from './in-slices.ts';
import type { MachineDependencies } from './partition-states.ts';

/** Tells brokers how these partitions stand, and which brokers there are. */
export async function sendUpdateMetadata(
  parts: MachineDependencies,
  brokerIds: Iterable<number>,
  partitions: Iterable<PartitionContext>,
): Promise<void> {
  const batch = new CommandBatch(parts.context, parts.controllerId);
  batch.updateMetadata(brokerIds, []);
  await inSlices(parts, partitions, (partition) => batch.updateMetadata([], [partition]));
  parts.send(batch);
}
