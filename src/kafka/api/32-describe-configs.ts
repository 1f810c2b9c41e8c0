import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  DescribeConfigsRequest,
  DescribeConfigsResponse,
} from '../../wire/kafka/messages/32-describe-configs.ts';
import type { Draft } from '../../wire/kafka/schema/index.ts';
import { isApiError, withText } from './common/api-error.ts';
import { type Handler, handler } from './common/handler.ts';
import { configDenial } from './configs/config-access.ts';
import type { ConfigAdmin } from './configs/config-admin.ts';
import type { ConfigEntry } from './configs/config-rules.ts';

type Result = Draft<typeof DescribeConfigsResponse>['results'][number];

const defaultSource = 5;

/** DescribeConfigs: returns the keys of a topic or of this broker, with the source of each value. */
export function describeConfigsHandler(parts: { configAdmin: Pick<ConfigAdmin, 'describe'> }): Handler {
  return handler({
    request: DescribeConfigsRequest,
    response: DescribeConfigsResponse,
    versions: [0, 4],
    async handle({ resources, includeSynonyms, includeDocumentation }, context) {
      const results = resources.map(async ({ resourceType, resourceName, configurationKeys }) => {
        const resource = { resourceType, resourceName };
        const options = { keys: configurationKeys, includeSynonyms, includeDocumentation };
        const denied = configDenial(context, 'DESCRIBE_CONFIGS', resource);
        const found =
          denied !== undefined ? withText(denied) : await parts.configAdmin.describe(resource, options);
        if (isApiError(found)) return { ...resource, ...found, configs: [] } satisfies Result;
        const configs = context.apiVersion === 0 ? found.map(versionZero) : found;
        return { ...resource, errorCode: ErrorCode.NONE, errorMessage: '', configs } satisfies Result;
      });
      return { throttleTimeMs: 0, results: await Promise.all(results) };
    },
  });
}

/** Version 0 reports only whether a value is the default. */
function versionZero(entry: ConfigEntry): ConfigEntry {
  return { ...entry, isDefault: entry.configSource === defaultSource };
}
