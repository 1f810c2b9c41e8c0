import { ErrorCode, errorOf } from '../../wire/kafka/errors.ts';
import {
  FindCoordinatorRequest,
  FindCoordinatorResponse,
} from '../../wire/kafka/messages/10-find-coordinator.ts';
import {
  groupMetadataTopic,
  shareGroupStateTopic,
  transactionStateTopic,
} from '../../wire/kafka/topic-name.ts';
import { may, mayOnCluster } from '../authorizer/access.ts';
import { parseShareKey, type ShareKey } from '../coordinator/share/state-requests.ts';
import type { ClusterImage } from '../metadata/cluster-image.ts';
import { type Handler, handler, type RequestContext } from './common/handler.ts';

/** Kinds of coordinators (`CoordinatorType`). */
const GROUP = 0;
const TRANSACTION = 1;
const SHARE = 2;

export interface FindCoordinatorApi {
  readonly image: () => ClusterImage;
  readonly groupPartition: (groupId: string) => number;
  readonly transactionPartition: (transactionalId: string) => number;
  /** Absent if share groups are disabled. */
  readonly sharePartition?: ((key: ShareKey) => number) | undefined;
  /** Starts creating an internal topic unless its creation is in progress. Does not wait. */
  readonly createInternalTopic: (topic: string) => void;
}

interface Found {
  readonly error: number;
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
}

function notFound(error: number): Found {
  return { error, nodeId: -1, host: '', port: -1 };
}

/**
 * FindCoordinator: returns the leader of the partition that stores a group, transactional id or share
 * partition. Batched from version 4.
 */
export function findCoordinatorHandler(api: FindCoordinatorApi): Handler {
  return handler({
    request: FindCoordinatorRequest,
    response: FindCoordinatorResponse,
    versions: [0, 6],
    handle(request, context) {
      const { apiVersion, connection } = context;
      const find = (key: string): Found =>
        denial(context, request.keyType, key) ??
        locate(api, request.keyType, key, apiVersion, connection.listenerName);
      if (apiVersion >= 4) {
        return {
          coordinators: request.coordinatorKeys.map((key) => {
            const { error, nodeId, host, port } = find(key);
            // An error message is included only if the whole request is invalid.
            const explained = error === ErrorCode.INVALID_REQUEST && request.keyType !== SHARE;
            const errorMessage = explained ? errorOf(error).text : '';
            return { key, nodeId, host, port, errorCode: error, errorMessage };
          }),
        };
      }
      const { error, ...node } = find(request.key);
      const errorMessage = error === ErrorCode.NONE ? 'NONE' : errorOf(error).text;
      return { errorCode: error, errorMessage, ...node };
    },
  });
}

function denial(context: RequestContext, keyType: number, key: string): Found | undefined {
  if (keyType === GROUP && !may(context, 'DESCRIBE', 'GROUP', key))
    return notFound(ErrorCode.GROUP_AUTHORIZATION_FAILED);
  if (keyType === TRANSACTION && !may(context, 'DESCRIBE', 'TRANSACTIONAL_ID', key))
    return notFound(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
  if (keyType === SHARE && context.apiVersion >= 6 && !mayOnCluster(context, 'CLUSTER_ACTION'))
    return notFound(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
  return undefined;
}

function locate(
  api: FindCoordinatorApi,
  keyType: number,
  key: string,
  apiVersion: number,
  listenerName: string,
): Found {
  if (keyType === GROUP) return leaderOf(api, groupMetadataTopic, api.groupPartition(key), listenerName);
  if (keyType === TRANSACTION)
    return leaderOf(api, transactionStateTopic, api.transactionPartition(key), listenerName);
  if (keyType !== SHARE || apiVersion < 6) return notFound(ErrorCode.INVALID_REQUEST);
  if (api.sharePartition === undefined) return notFound(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  const shareKey = parseShareKey(key);
  if (shareKey === undefined) return notFound(ErrorCode.INVALID_REQUEST);
  return leaderOf(api, shareGroupStateTopic, api.sharePartition(shareKey), listenerName);
}

function leaderOf(api: FindCoordinatorApi, topic: string, partition: number, listenerName: string): Found {
  const image = api.image();
  if (image.topic(topic) === undefined) {
    api.createInternalTopic(topic);
    return notFound(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  }
  const leader = image.partition(topic, partition)?.leader;
  const broker = leader === undefined ? undefined : image.broker(leader);
  const endpoint = broker?.endpoints.find((each) => each.listenerName === listenerName);
  if (broker === undefined || endpoint === undefined) return notFound(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  return { error: ErrorCode.NONE, nodeId: broker.id, host: endpoint.host, port: endpoint.port };
}
