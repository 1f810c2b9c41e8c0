import {
  InitializeShareGroupStateRequest,
  InitializeShareGroupStateResponse,
} from '../../wire/kafka/messages/83-initialize-share-group-state.ts';
import type { StateKeeper } from '../coordinator/share/state-requests.ts';
import { type Handler, handler } from './common/handler.ts';
import { handleEachPartition } from './common/share-state-request.ts';

/** InitializeShareGroupState: the group coordinator creates or resets the state of share partitions. */
export function initializeShareGroupStateHandler(coordinator: StateKeeper): Handler {
  return handler({
    request: InitializeShareGroupStateRequest,
    response: InitializeShareGroupStateResponse,
    versions: [0, 0],
    handle: (request, context) => handleEachPartition(coordinator, context, 'initialize', request),
  });
}
