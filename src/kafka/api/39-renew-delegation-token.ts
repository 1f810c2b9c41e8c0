import {
  RenewDelegationTokenRequest,
  RenewDelegationTokenResponse,
} from '../../wire/kafka/messages/39-renew-delegation-token.ts';
import { type Handler, handler } from './common/handler.ts';
import { changedExpiry, type Tokens } from './common/token-request.ts';

/** RenewDelegationToken: allowed for the token's owner and renewers. */
export function renewDelegationTokenHandler(tokens: Tokens): Handler {
  return handler({
    request: RenewDelegationTokenRequest,
    response: RenewDelegationTokenResponse,
    versions: [0, 2],
    handle: ({ hmac, renewPeriodMs }, context) =>
      changedExpiry(tokens, context, (manager, principal) => manager.renew(principal, hmac, renewPeriodMs)),
  });
}
