import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  AlterUserScramCredentialsRequest,
  AlterUserScramCredentialsResponse,
} from '../../wire/kafka/messages/51-alter-user-scram-credentials.ts';
import { mayOnCluster } from '../authorizer/access.ts';
import { apiError } from './common/api-error.ts';
import { type Handler, handler } from './common/handler.ts';
import type { AppliedConfigs } from './configs/await-applied.ts';
import type { ScramAdmin } from './scram/scram-admin.ts';

export interface AlterUserScramCredentialsDependencies extends AppliedConfigs {
  scram: Pick<ScramAdmin, 'alter'>;
  isController: () => boolean;
}

/** AlterUserScramCredentials: sets and deletes credentials. Only the controller handles it (KIP-554). */
export function alterUserScramCredentialsHandler({
  scram,
  isController,
  configsApplied,
}: AlterUserScramCredentialsDependencies): Handler {
  return handler({
    request: AlterUserScramCredentialsRequest,
    response: AlterUserScramCredentialsResponse,
    versions: [0, 0],
    async handle({ deletions, upsertions }, context) {
      if (!isController() || !mayOnCluster(context, 'ALTER')) {
        const users = new Set([...deletions, ...upsertions].map(({ name }) => name));
        const error = apiError(
          isController() ? ErrorCode.CLUSTER_AUTHORIZATION_FAILED : ErrorCode.NOT_CONTROLLER,
        );
        return { throttleTimeMs: 0, results: [...users].sort().map((user) => ({ user, ...error })) };
      }
      const results = await scram.alter(deletions, upsertions);
      await configsApplied();
      return { throttleTimeMs: 0, results: Array.from(results, ([user, error]) => ({ user, ...error })) };
    },
  });
}
