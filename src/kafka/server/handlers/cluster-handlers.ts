import { leaderAndIsrHandler } from '../../api/04-leader-and-isr.ts';
import { stopReplicaHandler } from '../../api/05-stop-replica.ts';
import { updateMetadataHandler } from '../../api/06-update-metadata.ts';
import { controlledShutdownHandler } from '../../api/07-controlled-shutdown.ts';
import { electLeadersHandler } from '../../api/43-elect-leaders.ts';
import { alterPartitionReassignmentsHandler } from '../../api/45-alter-partition-reassignments.ts';
import { listPartitionReassignmentsHandler } from '../../api/46-list-partition-reassignments.ts';
import { alterPartitionHandler } from '../../api/56-alter-partition.ts';
import { updateFeaturesHandler } from '../../api/57-update-features.ts';
import { allocateProducerIdsHandler } from '../../api/67-allocate-producer-ids.ts';
import type { Handler } from '../../api/common/handler.ts';
import { CommandOrder } from '../../api/common/refused-command.ts';
import { featureLevels } from '../../config/feature-levels.ts';
import { interBrokerVersions } from '../../inter-broker/inter-broker-versions.ts';
import type { HandlerDependencies } from './handler-dependencies.ts';

/** Creates the handlers for requests from and to the controller. */
export function clusterHandlers(deps: HandlerDependencies): Handler[] {
  const { env, config, commands, controller, metadata } = deps;
  const order = new CommandOrder(env.log);
  return [
    leaderAndIsrHandler({ commands, order }),
    stopReplicaHandler({ commands, order }),
    updateMetadataHandler({ commands, order }),
    controlledShutdownHandler({ controller }),
    alterPartitionHandler({ controller }),
    allocateProducerIdsHandler({ controller }),
    electLeadersHandler({ controller, metadata, timers: env.timers }),
    alterPartitionReassignmentsHandler({ controller }),
    listPartitionReassignmentsHandler({ controller }),
    updateFeaturesHandler({
      controller,
      configured: featureLevels(config()),
      isFeatureVersioningSupported: () =>
        interBrokerVersions(config().interBrokerProtocolVersion).isFeatureVersioningSupported,
    }),
  ];
}
