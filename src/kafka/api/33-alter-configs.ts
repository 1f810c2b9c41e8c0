import { AlterConfigsRequest, AlterConfigsResponse } from '../../wire/kafka/messages/33-alter-configs.ts';
import { type Handler, handler } from './common/handler.ts';
import { type AppliedConfigs, awaitApplied } from './configs/await-applied.ts';
import type { ConfigAdmin } from './configs/config-admin.ts';
import { eachResourceOnce } from './configs/each-resource-once.ts';

/** AlterConfigs: replaces all overrides of a topic, of this broker or of all brokers. */
export function alterConfigsHandler(
  parts: AppliedConfigs & { configAdmin: Pick<ConfigAdmin, 'replace'> },
): Handler {
  return handler({
    request: AlterConfigsRequest,
    response: AlterConfigsResponse,
    versions: [0, 2],
    async handle({ resources, validateOnly }, context) {
      const responses = await eachResourceOnce(context, resources, (resource) =>
        parts.configAdmin.replace(resource, resource.configs, validateOnly),
      );
      await awaitApplied(parts, { resources, validateOnly }, responses);
      return { throttleTimeMs: 0, responses };
    },
  });
}
