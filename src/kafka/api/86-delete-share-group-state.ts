import {
  DeleteShareGroupStateRequest,
  DeleteShareGroupStateResponse,
} from '../../wire/kafka/messages/86-delete-share-group-state.ts';
import type { StateKeeper } from '../coordinator/share/state-requests.ts';
import { type Handler, handler } from './common/handler.ts';
import { handleEachPartition } from './common/share-state-request.ts';

/** DeleteShareGroupState: the group coordinator deletes the state of share partitions. */
export function deleteShareGroupStateHandler(coordinator: StateKeeper): Handler {
  return handler({
    request: DeleteShareGroupStateRequest,
    response: DeleteShareGroupStateResponse,
    versions: [0, 0],
    handle: (request, context) => handleEachPartition(coordinator, context, 'delete', request),
  });
}
