import type { BrokerConfig } from '../config/broker-config.ts';
import type { ControllerOptions } from '../controller/controller.ts';
import { interBrokerVersions } from '../inter-broker/inter-broker-versions.ts';

/** The controller's settings, fixed at broker startup. */
export function controllerSettings(
  config: BrokerConfig,
): Pick<ControllerOptions, 'protocol' | 'autoBalance'> {
  const { topicIds, leaderRecovery, featureFormat, isFeatureVersioningSupported } = interBrokerVersions(
    config.interBrokerProtocolVersion,
  );
  return {
    protocol: {
      topicIds,
      leaderRecovery,
      features: { version: featureFormat, enabled: isFeatureVersioningSupported },
    },
    autoBalance: config.autoLeaderRebalanceEnable
      ? {
          intervalMs: config.leaderImbalanceCheckIntervalSeconds * 1000,
          percentage: config.leaderImbalancePerBrokerPercentage,
        }
      : null,
  };
}
