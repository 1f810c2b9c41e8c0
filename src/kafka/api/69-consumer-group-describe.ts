import {
  ConsumerGroupDescribeRequest,
  ConsumerGroupDescribeResponse,
} from '../../wire/kafka/messages/69-consumer-group-describe.ts';
import type { GroupApi } from './common/group-request.ts';
import { type Handler, handler } from './common/handler.ts';
import { describeModernGroups, namedPartitions } from './common/modern-groups.ts';

const CLASSIC_MEMBER = 0;
const CONSUMER_MEMBER = 1;

/**
 * ConsumerGroupDescribe (KIP-848). If the consumer protocol is disabled, version 0 is advertised and
 * rejected, as in Apache 3.9 in ZooKeeper mode.
 */
export function consumerGroupDescribeHandler(api: GroupApi): Handler {
  return handler({
    request: ConsumerGroupDescribeRequest,
    response: ConsumerGroupDescribeResponse,
    versions: [0, api.coordinator.epochs.serves('consumer') ? 1 : 0],
    handle: (request, context) =>
      describeModernGroups(
        api,
        'consumer',
        { requester: context, ...request },
        (group, memberId, { instanceId, pattern, classic }) => ({
          instanceId,
          subscribedTopicRegex: pattern,
          targetAssignment: namedPartitions(api.image(), group.targetOf(memberId)),
          memberType: classic === null ? CONSUMER_MEMBER : CLASSIC_MEMBER,
        }),
      ),
  });
}
