import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  CreateDelegationTokenRequest,
  CreateDelegationTokenResponse,
} from '../../wire/kafka/messages/38-create-delegation-token.ts';
import { may, type Requester } from '../authorizer/access.ts';
import { type Handler, handler } from './common/handler.ts';
import {
  ANONYMOUS,
  mayAskForTokens,
  ownerFields,
  principalFields,
  principalOf,
  type Tokens,
} from './common/token-request.ts';

const NO_TOKEN = {
  issueTimestampMs: -1,
  expiryTimestampMs: -1,
  maxTimestampMs: -1,
  tokenId: '',
  hmac: Buffer.alloc(0),
};

/**
 * CreateDelegationToken: creates a token for the requester or, from version 3, for another owner (KIP-373).
 */
export function createDelegationTokenHandler(tokens: Tokens): Handler {
  return handler({
    request: CreateDelegationTokenRequest,
    response: CreateDelegationTokenResponse,
    versions: [0, 3],
    async handle({ ownerPrincipalType, ownerPrincipalName, renewers, maxLifetimeMs }, context) {
      const requester = context.connection.principal;
      const owner = ownerPrincipalName ? `${ownerPrincipalType}:${ownerPrincipalName}` : requester;
      const respond = (errorCode: number, who = ownerFields(owner, requester, context.apiVersion)) => ({
        errorCode,
        throttleTimeMs: 0,
        ...who,
        ...NO_TOKEN,
      });
      if (ownerPrincipalName && ownerPrincipalType === null)
        return respond(ErrorCode.UNKNOWN_SERVER_ERROR, ownerFields(ANONYMOUS, ANONYMOUS, context.apiVersion));
      if (!mayAskForTokens(context.connection))
        return respond(ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
      if (owner !== requester && !mayActAs(context, owner))
        return respond(ErrorCode.DELEGATION_TOKEN_AUTHORIZATION_FAILED);
      if (renewers.some(({ principalType }) => principalType !== 'User'))
        return respond(ErrorCode.INVALID_PRINCIPAL_TYPE);
      if (tokens === undefined) return respond(ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED);
      const token = await tokens.create({
        owner,
        requester,
        renewers: renewers.map(principalOf),
        maxLifetimeMs,
      });
      if (token === undefined) return respond(ErrorCode.INVALID_REQUEST);
      const { issueTimestampMs, expiryTimestampMs, maxTimestampMs, tokenId, hmac } = token;
      return {
        ...respond(ErrorCode.NONE),
        issueTimestampMs,
        expiryTimestampMs,
        maxTimestampMs,
        tokenId,
        hmac,
      };
    },
  });
}

/**
 * A token authenticates as `User:` plus the owner's name, whatever the principal type, so both forms are
 * authorized. `KafkaApis` (3.9) checks only the owner as written.
 */
function mayActAs(context: Requester, owner: string): boolean {
  const user = `User:${principalFields(owner).principalName}`;
  return [...new Set([owner, user])].every((name) => may(context, 'CREATE_TOKENS', 'USER', name));
}
