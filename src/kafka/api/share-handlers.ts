import type { StateKeeper } from '../coordinator/share/state-requests.ts';
import { shareFetchHandler } from './78-share-fetch.ts';
import { shareAcknowledgeHandler } from './79-share-acknowledge.ts';
import { initializeShareGroupStateHandler } from './83-initialize-share-group-state.ts';
import { readShareGroupStateHandler } from './84-read-share-group-state.ts';
import { writeShareGroupStateHandler } from './85-write-share-group-state.ts';
import { deleteShareGroupStateHandler } from './86-delete-share-group-state.ts';
import { readShareGroupStateSummaryHandler } from './87-read-share-group-state-summary.ts';
import type { Handler } from './common/handler.ts';
import type { ShareDeliveryApi } from './common/share-request.ts';

/**
 * Creates the handlers for share group delivery and state. Membership is handled by the group coordinator.
 */
export function shareHandlers(delivery: ShareDeliveryApi, coordinator: StateKeeper): Handler[] {
  return [
    shareFetchHandler(delivery),
    shareAcknowledgeHandler(delivery),
    initializeShareGroupStateHandler(coordinator),
    readShareGroupStateHandler(coordinator),
    writeShareGroupStateHandler(coordinator),
    deleteShareGroupStateHandler(coordinator),
    readShareGroupStateSummaryHandler(coordinator),
  ];
}
