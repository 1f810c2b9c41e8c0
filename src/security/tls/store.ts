import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { MalformedError } from '../../base/malformed-error.ts';

/** The contents of a JKS or PKCS12 file. */
export interface Store {
  /** In the order in which Java lists them. */
  readonly keys: readonly KeyEntry[];
  readonly trusted: readonly X509Certificate[];
}

export interface KeyEntry {
  readonly alias: string;
  readonly chain: readonly [X509Certificate, ...X509Certificate[]];
  open(password: string): KeyObject;
}

/**
 * A problem with a store. The message is appended to the store's name; `fault` identifies the setting to
 * correct.
 */
export class StoreError extends Error {
  override name = 'StoreError';
  readonly fault: 'content' | 'type' | 'password' | 'keyPassword';

  constructor(fault: StoreError['fault'], message: string) {
    super(message);
    this.fault = fault;
  }
}

export const wrongPassword = (): StoreError =>
  new StoreError('password', 'does not open with this password, or is damaged');

export const wrongKeyPassword = (): StoreError =>
  new StoreError('keyPassword', 'has a private key that does not open with this password');

export function certificateOf(der: Buffer): X509Certificate {
  try {
    const certificate = new X509Certificate(der);
    // OpenSSL parses the key lazily, so force it here.
    void certificate.publicKey;
    return certificate;
  } catch (cause) {
    throw new MalformedError('a certificate cannot be read', { cause });
  }
}

export function privateKeyOf(der: Buffer, type: 'pkcs8' | 'pkcs1' | 'sec1' = 'pkcs8'): KeyObject {
  try {
    return createPrivateKey({ key: der, format: 'der', type });
  } catch (cause) {
    throw new MalformedError('a private key cannot be read', { cause });
  }
}

export const pemOfKey = (key: KeyObject): string => key.export({ type: 'pkcs8', format: 'pem' }).toString();

export const utf16be = (text: string): Buffer => Buffer.from(text, 'utf16le').swap16();
