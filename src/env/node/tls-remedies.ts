/** Why OpenSSL rejects certificates that Java accepts, and what to do. Each is listed in docs/COMPATIBILITY.md. */
import type { Role } from '../handshake/certificates.ts';

/** For a certificate that is too weak, be it a peer's or one in a key store. `reason` is OpenSSL's. */
export function remedyForWeakness(reason: string): string | undefined {
  if (/(md|digest algorithm) too weak/.test(reason)) {
    return 'a certificate in the chain is signed with SHA-1 or MD5; reissue it with SHA-256';
  }
  if (/key too (small|weak)/.test(reason)) {
    return 'a key in the chain is too short; reissue its certificate with an RSA key of at least 2048 bits, or an EC key';
  }
  return undefined;
}

/** For a chain that OpenSSL rejects although its signatures lead to a trusted certificate and its dates are valid. */
export function remedyForChain(reason: string, peer: Role): string {
  if (reason === 'certificate signature failure') {
    return (
      'several CAs have the subject of its issuer, and only the first is tried; ' +
      'reissue the certificate with an authority key identifier, or give the new CA a different subject'
    );
  }
  if (/self.signed certificate$/.test(reason)) {
    return 'it has the same subject as its CA; reissue it with a different subject';
  }
  if (/certificate purpose/.test(reason)) {
    return (
      `its key usage, or the extended key usage of one of its CAs, excludes a TLS ${peer}; ` +
      `reissue it with the key usage digitalSignature, from CAs that allow ${peer}Auth`
    );
  }
  return remedyForWeakness(reason) ?? 'reissue it';
}
