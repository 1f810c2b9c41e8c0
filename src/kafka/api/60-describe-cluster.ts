import type { EventHistory } from '../../events/history.ts';
import { decodeCursor, EVENTS_TAG } from '../../events/transfer.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  DescribeClusterRequest,
  DescribeClusterResponse,
} from '../../wire/kafka/messages/60-describe-cluster.ts';
import { unknownTags } from '../../wire/kafka/schema/field.ts';
import type { MetadataCache } from '../metadata/metadata-cache.ts';
import { clusterOperations } from './common/authorized-operations.ts';
import { eventPage } from './common/event-page.ts';
import { type Handler, handler } from './common/handler.ts';
import { reachableBrokers } from './topics/topic-metadata.ts';

/** Endpoint types (KIP-919). */
const brokerEndpoint = 1;
const controllerEndpoint = 2;

/** DescribeCluster: brokers and controller, and this broker's events if a tagged field asks for them. */
export function describeClusterHandler(parts: {
  metadata: MetadataCache;
  clusterId: string;
  events: EventHistory;
}): Handler {
  return handler({
    request: DescribeClusterRequest,
    response: DescribeClusterResponse,
    // Version 2 can include fenced brokers (KIP-1073). There are none: a registration ends with its session.
    versions: [0, 2],
    kafka4From: 2,
    handle({ endpointType, includeClusterAuthorizedOperations, [unknownTags]: tags }, context) {
      const { clusterId } = parts;
      if (endpointType === controllerEndpoint) {
        return refused(
          ErrorCode.MISMATCHED_ENDPOINT_TYPE,
          'The request was sent to an endpoint of type BROKER, but we wanted an endpoint of type CONTROLLER',
        );
      }
      if (endpointType !== brokerEndpoint)
        return refused(ErrorCode.UNSUPPORTED_ENDPOINT_TYPE, `Unsupported endpoint type ${endpointType}`);
      const { image } = parts.metadata;
      const response = {
        throttleTimeMs: 0,
        errorCode: ErrorCode.NONE,
        clusterId,
        controllerId: image.controllerId ?? -1,
        brokers: reachableBrokers(image, context.connection.listenerName).map(({ broker, endpoint }) => ({
          brokerId: broker.id,
          host: endpoint.host,
          port: endpoint.port,
          rack: broker.rack,
          isFenced: false,
        })),
        clusterAuthorizedOperations: clusterOperations(context, includeClusterAuthorizedOperations),
      };
      const wanted = tags?.find(({ tag }) => tag === EVENTS_TAG);
      if (wanted === undefined) return response;
      const cursor = decodeCursor(wanted.data);
      if (cursor === undefined) return refused(ErrorCode.INVALID_REQUEST, 'The event cursor is invalid');
      const data = Buffer.from(JSON.stringify(eventPage(parts.events, cursor, context)));
      return { ...response, [unknownTags]: [{ tag: EVENTS_TAG, data }] };
    },
  });
}

function refused(errorCode: ErrorCode, errorMessage: string) {
  return { throttleTimeMs: 0, errorCode, errorMessage, clusterId: '', brokers: [] };
}
