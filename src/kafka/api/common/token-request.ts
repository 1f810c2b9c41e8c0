/** Helpers shared by the delegation token handlers. */
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { type Expiry, refusedExpiry, type TokenManager } from '../../tokens/token-manager.ts';
import type { ConnectionInfo, RequestContext } from './handler.ts';

/** Undefined without `delegation.token.secret.key`. */
export type Tokens = TokenManager | undefined;

export const ANONYMOUS = 'User:ANONYMOUS';

/**
 * Token requests need an authenticated client that did not use a token, which could otherwise extend its
 * access forever.
 */
export function mayAskForTokens({ isByToken, securityProtocol, principal }: ConnectionInfo): boolean {
  if (isByToken === true || securityProtocol === 'PLAINTEXT') return false;
  return securityProtocol !== 'SSL' || principal !== ANONYMOUS;
}

interface PrincipalFields {
  readonly principalType: string;
  readonly principalName: string;
}

export function principalOf({ principalType, principalName }: PrincipalFields): string {
  return `${principalType}:${principalName}`;
}

export function principalFields(principal: string): PrincipalFields {
  const colon = principal.indexOf(':');
  return { principalType: principal.slice(0, colon), principalName: principal.slice(colon + 1) };
}

export function ownerFields(owner: string, requester: string, apiVersion: number) {
  const { principalType, principalName } = principalFields(apiVersion >= 3 ? requester : ':');
  return {
    tokenRequesterPrincipalType: principalType,
    tokenRequesterPrincipalName: principalName,
    ...principalFields(owner),
  };
}

/** Builds the response to a renew or expire request. */
export async function changedExpiry(
  tokens: Tokens,
  { connection }: RequestContext,
  change: (tokens: TokenManager, principal: string) => Promise<Expiry>,
): Promise<Expiry & { throttleTimeMs: number }> {
  let expiry: Expiry;
  if (!mayAskForTokens(connection)) expiry = refusedExpiry(ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
  else if (tokens === undefined) expiry = refusedExpiry(ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED);
  else expiry = await change(tokens, connection.principal);
  return { throttleTimeMs: 0, ...expiry };
}
