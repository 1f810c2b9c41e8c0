import { isKafkaError } from '../../clients/kafka/common/kafka-error.ts';
import { asExecutionError } from '../java/kafka-failure.ts';
import type { BootstrapFrom } from '../tool/client-settings.ts';
import { firstCall, firstFuture, withAdmin } from './with-admin.ts';

/** Prints `Cluster ID: ...`. Throws the same JavaError as Apache's ClusterTool. */
export async function printClusterId(from: BootstrapFrom): Promise<void> {
  await withAdmin(from, async (admin) => {
    const { clusterId } = await firstFuture('listNodes', () => admin.describeCluster());
    const reported = clusterId === null ? undefined : `Cluster ID: ${clusterId}`;
    console.log(reported ?? 'No cluster ID found. Brokers report one from Kafka 0.10.1 on.');
  });
}

/** Unregisters a broker and prints the result. */
export async function unregisterBroker(from: BootstrapFrom, brokerId: number): Promise<void> {
  await withAdmin(from, async (admin) => {
    try {
      await firstCall('unregisterBroker', () => admin.unregisterBroker(brokerId));
      console.log(`Broker ${brokerId} is no longer registered.`);
    } catch (error) {
      const isUnknown = isKafkaError(error, 'UNSUPPORTED') || isKafkaError(error, 'UNSUPPORTED_VERSION');
      if (!isUnknown) throw asExecutionError(error);
      console.log('The target cluster does not support the broker unregistration API.');
    }
  });
}
