import { ErrorCode, errorOf } from '../../wire/kafka/errors.ts';
import {
  UpdateFeaturesRequest,
  UpdateFeaturesResponse,
} from '../../wire/kafka/messages/57-update-features.ts';
import { mayOnCluster } from '../authorizer/access.ts';
import type { Controller } from '../controller/controller.ts';
import type { FeatureChange } from '../controller/feature-updates.ts';
import { apiError, noError } from './common/api-error.ts';
import { type Handler, handler } from './common/handler.ts';

export interface UpdateFeaturesDependencies {
  readonly controller: Pick<Controller, 'updateFeatures' | 'isActive'>;
  /** Whether `inter.broker.protocol.version` supports finalized features. */
  readonly isFeatureVersioningSupported: () => boolean;
}

/** `FeatureUpdate.UpgradeType` by its code. */
const changes: readonly FeatureChange[] = ['unknown', 'upgrade', 'safeDowngrade', 'unsafeDowngrade'];

/** UpdateFeatures: changes finalized features (KIP-584). */
export function updateFeaturesHandler(parts: UpdateFeaturesDependencies): Handler {
  return handler({
    request: UpdateFeaturesRequest,
    response: UpdateFeaturesResponse,
    versions: [0, 1],
    async handle({ featureUpdates }, context) {
      if (!mayOnCluster(context, 'ALTER'))
        return refused(
          ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
          errorOf(ErrorCode.CLUSTER_AUTHORIZATION_FAILED).text,
        );
      const { apiVersion } = context;
      const updates = featureUpdates.map(
        ({ feature, maxVersionLevel, allowDowngrade, upgradeType }) =>
          ({
            feature,
            level: maxVersionLevel,
            change:
              apiVersion > 0
                ? (changes[upgradeType] ?? 'unknown')
                : allowDowngrade
                  ? 'safeDowngrade'
                  : 'upgrade',
          }) as const,
      );
      if (!parts.controller.isActive) return refused(ErrorCode.NOT_CONTROLLER, null);
      if (!parts.isFeatureVersioningSupported()) {
        return refused(ErrorCode.INVALID_REQUEST, 'Feature versioning system is disabled.');
      }
      const results = await parts.controller.updateFeatures(updates);
      if (results === null) return refused(ErrorCode.NOT_CONTROLLER, null);
      return { throttleTimeMs: 0, ...noError, results };
    },
  });
}

function refused(errorCode: ErrorCode, errorMessage: string | null) {
  return { throttleTimeMs: 0, ...apiError(errorCode, errorMessage), results: [] };
}
