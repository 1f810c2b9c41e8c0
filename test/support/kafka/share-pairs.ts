/** The requests of delivery to share groups and of its state, with their responses. */
import { ShareFetchRequest, ShareFetchResponse } from '../../../src/wire/kafka/messages/78-share-fetch.ts';
import {
  ShareAcknowledgeRequest,
  ShareAcknowledgeResponse,
} from '../../../src/wire/kafka/messages/79-share-acknowledge.ts';
import {
  InitializeShareGroupStateRequest,
  InitializeShareGroupStateResponse,
} from '../../../src/wire/kafka/messages/83-initialize-share-group-state.ts';
import {
  ReadShareGroupStateRequest,
  ReadShareGroupStateResponse,
} from '../../../src/wire/kafka/messages/84-read-share-group-state.ts';
import {
  WriteShareGroupStateRequest,
  WriteShareGroupStateResponse,
} from '../../../src/wire/kafka/messages/85-write-share-group-state.ts';
import {
  DeleteShareGroupStateRequest,
  DeleteShareGroupStateResponse,
} from '../../../src/wire/kafka/messages/86-delete-share-group-state.ts';
import {
  ReadShareGroupStateSummaryRequest,
  ReadShareGroupStateSummaryResponse,
} from '../../../src/wire/kafka/messages/87-read-share-group-state-summary.ts';

export const ShareFetch = { request: ShareFetchRequest, response: ShareFetchResponse };
export const ShareAcknowledge = { request: ShareAcknowledgeRequest, response: ShareAcknowledgeResponse };
export const InitializeShareGroupState = {
  request: InitializeShareGroupStateRequest,
  response: InitializeShareGroupStateResponse,
};
export const ReadShareGroupState = {
  request: ReadShareGroupStateRequest,
  response: ReadShareGroupStateResponse,
};
export const WriteShareGroupState = {
  request: WriteShareGroupStateRequest,
  response: WriteShareGroupStateResponse,
};
export const DeleteShareGroupState = {
  request: DeleteShareGroupStateRequest,
  response: DeleteShareGroupStateResponse,
};
export const ReadShareGroupStateSummary = {
  request: ReadShareGroupStateSummaryRequest,
  response: ReadShareGroupStateSummaryResponse,
};
