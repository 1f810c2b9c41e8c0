import {
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
} from '../../wire/kafka/messages/44-incremental-alter-configs.ts';
import { type Handler, handler } from './common/handler.ts';
import { type AppliedConfigs, awaitApplied } from './configs/await-applied.ts';
import type { ConfigAdmin } from './configs/config-admin.ts';
import { eachResourceOnce } from './configs/each-resource-once.ts';

/** IncrementalAlterConfigs: changes single overrides of a topic, of this broker or of all brokers (KIP-339). */
export function incrementalAlterConfigsHandler(
  parts: AppliedConfigs & { configAdmin: Pick<ConfigAdmin, 'alter'> },
): Handler {
  return handler({
    request: IncrementalAlterConfigsRequest,
    response: IncrementalAlterConfigsResponse,
    versions: [0, 1],
    async handle({ resources, validateOnly }, context) {
      const responses = await eachResourceOnce(context, resources, (resource) =>
        parts.configAdmin.alter(
          resource,
          resource.configs.map(({ name, value, configOperation }) => ({
            name,
            value,
            operation: configOperation,
          })),
          validateOnly,
        ),
      );
      await awaitApplied(parts, { resources, validateOnly }, responses);
      return { throttleTimeMs: 0, responses };
    },
  });
}
