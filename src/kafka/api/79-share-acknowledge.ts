import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  ShareAcknowledgeRequest,
  ShareAcknowledgeResponse,
} from '../../wire/kafka/messages/79-share-acknowledge.ts';
import type { Draft } from '../../wire/kafka/schema/index.ts';
import { CLOSING_EPOCH, OPENING_EPOCH } from '../share/share-sessions.ts';
import { type Handler, handler } from './common/handler.ts';
import {
  acknowledge,
  barrierFor,
  isGroupDenied,
  memberOf,
  partitionsOf,
  refused,
  type ShareDeliveryApi,
  ShareResponseBuilder,
} from './common/share-request.ts';

type PartitionResponse = Draft<typeof ShareAcknowledgeResponse>['responses'][number]['partitions'][number];

/** ShareAcknowledge: accepts, releases or rejects records, or renews their locks; may close the session. */
export function shareAcknowledgeHandler(api: ShareDeliveryApi): Handler {
  return handler({
    request: ShareAcknowledgeRequest,
    response: ShareAcknowledgeResponse,
    versions: [1, 2],
    async handle(request, context) {
      if (isGroupDenied(context, request)) return refused(ErrorCode.GROUP_AUTHORIZATION_FAILED);
      const { shareSessionEpoch: epoch } = request;
      const member = memberOf(request);
      if (member === undefined) return refused(ErrorCode.INVALID_REQUEST);
      if (epoch === OPENING_EPOCH) return refused(ErrorCode.INVALID_SHARE_SESSION_EPOCH);
      const session = api.sessions.resume(member, epoch);
      if ('errorCode' in session) return refused(session.errorCode);
      const acknowledged = acknowledge(api, member, partitionsOf(request), {
        mayRenew: request.isRenewAck,
        barrier: barrierFor(api, context),
      });
      if (epoch === CLOSING_EPOCH) api.sessions.close(session);
      const builder = new ShareResponseBuilder<PartitionResponse>(
        api.metadata,
        context.connection.listenerName,
      );
      for (const each of await acknowledged) {
        const currentLeader = builder.leaderOf(each, each.problem.errorCode);
        builder.set(each, { partitionIndex: each.partition, currentLeader, ...each.problem });
      }
      const acquisitionLockTimeoutMs = api.settingsOf(member.groupId).shareRecordLockDurationMs;
      return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, acquisitionLockTimeoutMs, ...builder.body() };
    },
  });
}
