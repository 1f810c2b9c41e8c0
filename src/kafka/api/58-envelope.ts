import { EnvelopeRequest, EnvelopeResponse } from '../../wire/kafka/messages/58-envelope.ts';
import { closeConnection, type Handler, handler } from './common/handler.ts';

/**
 * Envelope: KRaft brokers use it to forward requests to the controller. ZooKeeper mode has no forwarding, so
 * the connection is closed (`KafkaApis.handleEnvelope`, 3.9).
 */
export function envelopeHandler(): Handler {
  return handler({
    request: EnvelopeRequest,
    response: EnvelopeResponse,
    versions: [0, 0],
    handle: () => closeConnection,
  });
}
