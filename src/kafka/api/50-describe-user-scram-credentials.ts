import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  DescribeUserScramCredentialsRequest,
  DescribeUserScramCredentialsResponse,
} from '../../wire/kafka/messages/50-describe-user-scram-credentials.ts';
import { mayOnCluster } from '../authorizer/access.ts';
import { apiError } from './common/api-error.ts';
import { type Handler, handler } from './common/handler.ts';
import type { ScramAdmin } from './scram/scram-admin.ts';

/** DescribeUserScramCredentials: returns each user's SCRAM mechanisms and iteration counts (KIP-554). */
export function describeUserScramCredentialsHandler(parts: { scram: Pick<ScramAdmin, 'describe'> }): Handler {
  return handler({
    request: DescribeUserScramCredentialsRequest,
    response: DescribeUserScramCredentialsResponse,
    versions: [0, 0],
    async handle({ users }, context) {
      if (!mayOnCluster(context, 'DESCRIBE')) {
        const error = apiError(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
        const results = (users ?? []).map(() => ({ user: '', credentialInfos: [], ...error }));
        return { throttleTimeMs: 0, results, ...error };
      }
      const results = await parts.scram.describe(users?.map(({ name }) => name) ?? null);
      return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, errorMessage: '', results };
    },
  });
}
