import {
  ReadShareGroupStateRequest,
  ReadShareGroupStateResponse,
} from '../../wire/kafka/messages/84-read-share-group-state.ts';
import type { StateKeeper } from '../coordinator/share/state-requests.ts';
import { type Handler, handler } from './common/handler.ts';
import { handleEachPartition } from './common/share-state-request.ts';

/** ReadShareGroupState: a partition leader loads the state of share partitions. */
export function readShareGroupStateHandler(coordinator: StateKeeper): Handler {
  return handler({
    request: ReadShareGroupStateRequest,
    response: ReadShareGroupStateResponse,
    versions: [0, 0],
    handle: (request, context) => handleEachPartition(coordinator, context, 'read', request),
  });
}
