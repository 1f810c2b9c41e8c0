import { ErrorCode } from '../../wire/kafka/errors.ts';
import { CommandBatch } from './command-batch.ts';
import type { PartitionContext } from './controller-context.ts';
import type { Machines } from './machines.ts';
import { sendUpdateMetadata } from './send-update-metadata.ts';

/** Broker epoch in requests from brokers that predate KIP-380. */
const unknownBrokerEpoch = -1;

export interface ControlledShutdownResult {
  errorCode: number;
  /** Partitions that the broker still leads because no other replica is eligible. */
  remaining: readonly { topic: string; partition: number }[];
}

/**
 * Prepares a broker for shutdown: moves its leaderships to other in-sync replicas and removes it from all
 * other ISRs (`KafkaController.doControlledShutdown`, 3.9). From then on it is not elected leader.
 */
export async function shutDownBroker(
  machines: Machines,
  brokerId: number,
  brokerEpoch: number,
): Promise<ControlledShutdownResult> {
  const { context, log } = machines;
  const known = context.brokers.get(brokerId);
  if (known === undefined) return { errorCode: ErrorCode.BROKER_NOT_AVAILABLE, remaining: [] };
  if (brokerEpoch !== unknownBrokerEpoch && brokerEpoch < known.epoch) {
    log.info('rejected a controlled shutdown request with a stale broker epoch', {
      broker: brokerId,
      brokerEpoch,
    });
    return { errorCode: ErrorCode.STALE_BROKER_EPOCH, remaining: [] };
  }
  log.info('a broker is shutting down', { broker: brokerId });
  machines.events.brokerStopping(brokerId);
  context.shuttingDown.add(brokerId);
  const led: PartitionContext[] = [];
  const followed: PartitionContext[] = [];
  for (const { partition } of context.replicasOn(new Set([brokerId]))) {
    const { assignment, leadership, topic } = partition;
    if (assignment.replicas.length < 2 || leadership === null || topic.deletion !== 'none') continue;
    (leadership.leader === brokerId ? led : followed).push(partition);
  }
  await machines.partitions.moveOnline(led, { kind: 'controlledShutdown' });
  const batch = new CommandBatch(context, machines.controllerId);
  for (const partition of followed) batch.stopReplica(brokerId, partition, false);
  machines.send(batch);
  await machines.replicas.move(
    followed.map((partition) => ({ partition, brokerId })),
    'offline',
  );
  const remaining = [...context.partitions()].filter(
    ({ leadership, topic, assignment }) =>
      leadership?.leader === brokerId && topic.deletion === 'none' && assignment.replicas.length > 1,
  );
  // From their offline replicas, the broker learns whether a follower could still take over.
  if (remaining.length > 0) await sendUpdateMetadata(machines, [brokerId], remaining);
  return {
    errorCode: ErrorCode.NONE,
    remaining: remaining.map(({ topic, partition }) => ({ topic: topic.name, partition })),
  };
}
