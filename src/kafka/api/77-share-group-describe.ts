import {
  ShareGroupDescribeRequest,
  ShareGroupDescribeResponse,
} from '../../wire/kafka/messages/77-share-group-describe.ts';
import type { GroupApi } from './common/group-request.ts';
import { type Handler, handler } from './common/handler.ts';
import { describeModernGroups } from './common/modern-groups.ts';

/** ShareGroupDescribe (KIP-932). Version 0, unstable in 3.9, is not supported. */
export function shareGroupDescribeHandler(api: GroupApi): Handler {
  return handler({
    request: ShareGroupDescribeRequest,
    response: ShareGroupDescribeResponse,
    versions: [1, 1],
    handle: (request, context) =>
      describeModernGroups(api, 'share', { requester: context, ...request }, () => ({})),
  });
}
