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
  /** Its secret. In base64 it is the password of SCRAM, and the id the name. */
  readonly hmac: Buffer;
}

/** Secrets are looked up by their hashes, so that the time of a search tells nothing of them. */
const keyOf = (hmac: Buffer): string => hash('sha256', hmac, 'base64');

/** The delegation tokens that a broker knows. Their secrets are stored nowhere: each broker derives them from the common key. */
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

  /** Salted at the first login: for all tokens at once it would hold up a broker's start. */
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
