import {
  WriteShareGroupStateRequest,
  WriteShareGroupStateResponse,
} from '../../wire/kafka/messages/85-write-share-group-state.ts';
import type { StateKeeper } from '../coordinator/share/state-requests.ts';
import { type Handler, handler } from './common/handler.ts';
import { handleEachPartition } from './common/share-state-request.ts';

/** WriteShareGroupState: a partition leader persists the delivery state of records. */
export function writeShareGroupStateHandler(coordinator: StateKeeper): Handler {
  return handler({
    request: WriteShareGroupStateRequest,
    response: WriteShareGroupStateResponse,
    versions: [0, 1],
    handle: (request, context) => handleEachPartition(coordinator, context, 'write', request),
  });
}
