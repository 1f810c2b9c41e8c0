import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  AlterClientQuotasRequest,
  AlterClientQuotasResponse,
} from '../../wire/kafka/messages/49-alter-client-quotas.ts';
import type { Draft } from '../../wire/kafka/schema/index.ts';
import { mayOnCluster } from '../authorizer/access.ts';
import { withText } from './common/api-error.ts';
import { type Handler, handler } from './common/handler.ts';
import type { AppliedConfigs } from './configs/await-applied.ts';
import type { ClientQuotaAdmin } from './quotas/client-quota-admin.ts';

type Entry = Draft<typeof AlterClientQuotasResponse>['entries'][number];

/** AlterClientQuotas: sets and removes quotas of users, clients and addresses, entity by entity (KIP-546). */
export function alterClientQuotasHandler(
  parts: AppliedConfigs & { quotas: Pick<ClientQuotaAdmin, 'alter'> },
): Handler {
  return handler({
    request: AlterClientQuotasRequest,
    response: AlterClientQuotasResponse,
    versions: [0, 1],
    async handle({ entries, validateOnly }, context) {
      if (!mayOnCluster(context, 'ALTER_CONFIGS')) {
        const error = withText(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
        return { throttleTimeMs: 0, entries: entries.map(({ entity }) => ({ entity, ...error })) };
      }
      // A duplicate entity is altered once per occurrence but gets a single result.
      const results = new Map<string, Entry>();
      for (const { entity, ops } of entries) {
        const changes = ops.map(({ key, value, remove }) => ({ key, value: remove ? null : value }));
        const error = await parts.quotas.alter(entity, changes, validateOnly);
        const byType = new Map(entity.map((part) => [part.entityType, part.entityName]));
        results.set(JSON.stringify([...byType].sort()), {
          ...error,
          entity: Array.from(byType, ([entityType, entityName]) => ({ entityType, entityName })),
        });
      }
      if (!validateOnly) await parts.configsApplied();
      return { throttleTimeMs: 0, entries: [...results.values()] };
    },
  });
}
