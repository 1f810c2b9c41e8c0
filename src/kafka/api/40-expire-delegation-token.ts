import {
  ExpireDelegationTokenRequest,
  ExpireDelegationTokenResponse,
} from '../../wire/kafka/messages/40-expire-delegation-token.ts';
import { type Handler, handler } from './common/handler.ts';
import { changedExpiry, type Tokens } from './common/token-request.ts';

/** ExpireDelegationToken: allowed for the token's owner and renewers. */
export function expireDelegationTokenHandler(tokens: Tokens): Handler {
  return handler({
    request: ExpireDelegationTokenRequest,
    response: ExpireDelegationTokenResponse,
    versions: [0, 2],
    handle: ({ hmac, expiryTimePeriodMs }, context) =>
      changedExpiry(tokens, context, (manager, principal) =>
        manager.expire(principal, hmac, expiryTimePeriodMs),
      ),
  });
}
