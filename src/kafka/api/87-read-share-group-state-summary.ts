import {
  ReadShareGroupStateSummaryRequest,
  ReadShareGroupStateSummaryResponse,
} from '../../wire/kafka/messages/87-read-share-group-state-summary.ts';
import type { StateKeeper } from '../coordinator/share/state-requests.ts';
import { type Handler, handler } from './common/handler.ts';
import { handleEachPartition } from './common/share-state-request.ts';

/** ReadShareGroupStateSummary: returns the start offsets of share partitions. */
export function readShareGroupStateSummaryHandler(coordinator: StateKeeper): Handler {
  return handler({
    request: ReadShareGroupStateSummaryRequest,
    response: ReadShareGroupStateSummaryResponse,
    versions: [0, 1],
    handle: (request, context) => handleEachPartition(coordinator, context, 'summarize', request),
  });
}
