import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  SaslAuthenticateRequest,
  SaslAuthenticateResponse,
} from '../../wire/kafka/messages/36-sasl-authenticate.ts';
import { type Handler, handler } from './common/handler.ts';

/** Rejects SaslAuthenticate on a connection that does not use SASL or is already authenticated. */
export function saslAuthenticateHandler(): Handler {
  return handler({
    request: SaslAuthenticateRequest,
    response: SaslAuthenticateResponse,
    versions: [0, 2],
    handle: () => ({
      errorCode: ErrorCode.ILLEGAL_SASL_STATE,
      errorMessage: 'SaslAuthenticate request received after successful authentication',
      authBytes: Buffer.alloc(0),
    }),
  });
}
