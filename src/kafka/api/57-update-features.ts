import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  UpdateFeaturesRequest,
  UpdateFeaturesResponse,
} from '../../wire/kafka/messages/57-update-features.ts';
import { mayOnCluster } from '../authorizer/access.ts';
import type { FeatureLevel } from '../config/feature-levels.ts';
import type { Controller } from '../controller/controller.ts';
import type { FeatureChange, FeatureUpdate } from '../controller/feature-updates.ts';
import { type ApiError, apiError, noError, withText } from './common/api-error.ts';
import { type Handler, handler } from './common/handler.ts';

export interface UpdateFeaturesDependencies {
  readonly controller: Pick<Controller, 'updateFeatures' | 'isActive'>;
  /** Whether `inter.broker.protocol.version` supports finalized features. */
  readonly isFeatureVersioningSupported: () => boolean;
  /** Kafka 4's features. If they are defined, any broker responds, and ZooKeeper is not involved. */
  readonly configured: ReadonlyMap<string, FeatureLevel> | undefined;
}

/** `FeatureUpdate.UpgradeType` by its code. */
const changes: readonly FeatureChange[] = ['unknown', 'upgrade', 'safeDowngrade', 'unsafeDowngrade'];

/** UpdateFeatures: changes finalized features (KIP-584). */
export function updateFeaturesHandler(deps: UpdateFeaturesDependencies): Handler {
  return handler({
    request: UpdateFeaturesRequest,
    response: UpdateFeaturesResponse,
    versions: [0, 2],
    kafka4From: 2,
    async handle({ featureUpdates }, context) {
      if (!mayOnCluster(context, 'ALTER')) return refused(withText(ErrorCode.CLUSTER_AUTHORIZATION_FAILED));
      const updates = featureUpdates.map(
        ({ feature, maxVersionLevel: level, allowDowngrade, upgradeType }) => {
          const legacyChange = allowDowngrade ? 'safeDowngrade' : 'upgrade';
          const change = context.apiVersion > 0 ? (changes[upgradeType] ?? 'unknown') : legacyChange;
          return { feature, level, change };
        },
      );
      if (deps.configured !== undefined) return confirm(deps.configured, updates);
      if (!deps.controller.isActive) return refused(apiError(ErrorCode.NOT_CONTROLLER));
      if (!deps.isFeatureVersioningSupported()) {
        return refused(apiError(ErrorCode.INVALID_REQUEST, 'Feature versioning system is disabled.'));
      }
      const results = await deps.controller.updateFeatures(updates);
      if (results === null) return refused(apiError(ErrorCode.NOT_CONTROLLER));
      return { throttleTimeMs: 0, ...noError, results };
    },
  });
}

/** Succeeds if every feature already has the requested level. As in Kafka 4, one error fails all updates. */
function confirm(configured: ReadonlyMap<string, FeatureLevel>, updates: readonly FeatureUpdate[]) {
  for (const update of updates) {
    const reason = updateError(update, configured.get(update.feature));
    if (reason === null) continue;
    // The name is the client's text, and may fill a whole string of the protocol.
    const text = `Invalid update version ${update.level} for feature ${update.feature.slice(0, 255)}. ${reason}`;
    return refused(apiError(ErrorCode.INVALID_UPDATE_VERSION, text));
  }
  // Apache's controller (4.3) sends the name of the code as the message.
  const results = updates.map(({ feature }) => ({ feature, ...apiError(ErrorCode.NONE, 'NONE') }));
  return { throttleTimeMs: 0, ...noError, results };
}

function updateError({ level, change }: FeatureUpdate, current: FeatureLevel | undefined): string | null {
  if (change === 'unknown') return 'The upgrade type is unknown.';
  if (current === undefined) return 'The feature is unknown.';
  if (level === current.level) return null;
  return current.level > 0 && level > current.level
    ? `The highest level is ${current.level}.`
    : current.reason;
}

function refused(error: ApiError) {
  return { throttleTimeMs: 0, ...error, results: [] };
}
