import { CommandBatch } from './command-batch.ts';
import type { PartitionContext } from './controller-context.ts';
import { inSlices } from './in-slices.ts';
import type { MachineDependencies } from './partition-states.ts';

/** Sends brokers an UpdateMetadata with these partitions and the live brokers. */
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
