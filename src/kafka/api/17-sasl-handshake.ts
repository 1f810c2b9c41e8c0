import { ErrorCode } from '../../wire/kafka/errors.ts';
import { SaslHandshakeRequest, SaslHandshakeResponse } from '../../wire/kafka/messages/17-sasl-handshake.ts';
import { type Handler, handler } from './common/handler.ts';

/** Rejects SaslHandshake on a connection that does not use SASL or is already authenticated. */
export function saslHandshakeHandler(): Handler {
  return handler({
    request: SaslHandshakeRequest,
    response: SaslHandshakeResponse,
    versions: [0, 1],
    handle: () => ({ errorCode: ErrorCode.ILLEGAL_SASL_STATE, mechanisms: [] }),
  });
}
