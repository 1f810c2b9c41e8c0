import { createHmac, hash } from 'node:crypto';
import type { Random } from '../../env/random.ts';
import type { ScramAccount } from '../../security/sasl/scram.ts';
import {
  credentialOf,
  MIN_ITERATIONS,
  type ScramCredential,
  type ScramMechanism,
  saltPassword,
} from '../../security/sasl/scram-credential.ts';
import type { TokenInfo } from '../zk/znodes/delegation-token.ts';

export interface Token extends TokenInfo {
  /** The token's secret. For SCRAM, its base64 form is the password and the token id is the user name. */
  readonly hmac: Buffer;
}

/** Secrets are looked up by hash, so that lookup time reveals nothing about them. */
const keyOf = (hmac: Buffer): string => hash('sha256', hmac, 'base64');

/**
 * A broker's cache of delegation tokens. Secrets are never stored: each broker derives them from the shared
 * key.
 */
export class TokenCache {
  readonly #random: Random;
  readonly #secretKey: string;
  readonly #tokens = new Map<string, { token: Token; credentials: Map<string, ScramCredential> }>();
  readonly #ids = new Map<string, string>();

  constructor(random: Random, secretKey: string) {
    this.#random = random;
    this.#secretKey = secretKey;
  }

  withSecret(info: TokenInfo): Token {
    return { hmac: createHmac('sha512', this.#secretKey).update(info.tokenId).digest(), ...info };
  }

  set(info: TokenInfo): void {
    const token = this.withSecret(info);
    const credentials = this.#tokens.get(info.tokenId)?.credentials ?? new Map();
    this.#tokens.set(info.tokenId, { token, credentials });
    this.#ids.set(keyOf(token.hmac), info.tokenId);
  }

  delete(tokenId: string): void {
    const known = this.#tokens.get(tokenId);
    if (known === undefined) return;
    this.#tokens.delete(tokenId);
    this.#ids.delete(keyOf(known.token.hmac));
  }

  all(): Token[] {
    return Array.from(this.#tokens.values(), ({ token }) => token);
  }

  idOf(hmac: Buffer): string | undefined {
    return this.#ids.get(keyOf(hmac));
  }

  /** Derives the SCRAM credential on first use; deriving all of them up front would delay startup. */
  account(mechanism: ScramMechanism, tokenId: string): ScramAccount | undefined {
    const known = this.#tokens.get(tokenId);
    if (known === undefined) return undefined;
    const { token, credentials } = known;
    const credential = credentials.get(mechanism.name) ?? this.#salted(mechanism, token);
    credentials.set(mechanism.name, credential);
    const owner = token.owner.slice(token.owner.indexOf(':') + 1);
    return { credential, owner, expiresAtMs: token.expiryTimestampMs };
  }

  #salted(mechanism: ScramMechanism, { hmac }: Token): ScramCredential {
    const salt = this.#random.bytes(24);
    return credentialOf(mechanism, saltPassword(mechanism, hmac.toString('base64'), salt, MIN_ITERATIONS));
  }
}
