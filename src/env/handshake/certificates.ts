import type { X509Certificate } from 'node:crypto';
import { TlsError } from '../tls.ts';

export type Role = 'client' | 'server';

/** Extended key usages. */
const USAGE_OF: Record<Role, string> = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2' };
/** As `jdk.tls.maxCertificateChainLength`. */
export const LONGEST_CHAIN = 10;
const LONGEST_NAME = 200;

/** Strangers choose these texts, and they end up in logs. */
export function printable(text: string): string {
  const shown = text.replace(/\p{C}/gu, '?');
  return shown.length > LONGEST_NAME ? `${shown.slice(0, LONGEST_NAME)}...` : shown;
}

/** Node has a line for each part, the most general first, and nothing at all for an empty name. */
function oneLine(name: string | undefined): string {
  return `"${printable((name ?? '').split('\n').reverse().join(','))}"`;
}

export function nameOf(certificate: X509Certificate): string {
  return oneLine(certificate.subject);
}

export function badCertificate(role: Role, certificate: X509Certificate, problem: string): TlsError {
  return new TlsError('certificate', `the ${role}'s certificate ${nameOf(certificate)} ${problem}`);
}

/**
 * What speaks against the certificates that the `role` has shown, its own first. Whatever is trusted ends a chain, be it a
 * root or not. Unlike PKIXValidator of JDK 17, which does not look at its dates, it has to be valid itself.
 *
 * This knows dates, signatures and purposes, and is not enough against an enemy: in the real environment OpenSSL decides, and
 * this says why.
 */
export function faultOfChain(
  role: Role,
  chain: readonly [X509Certificate, ...X509Certificate[]],
  trusted: readonly X509Certificate[],
  nowMs: number,
): TlsError | undefined {
  const [own] = chain;
  const path = pathToTrust(chain, trusted, nowMs);
  const fault = (certificate: X509Certificate, problem: string): TlsError =>
    badCertificate(
      role,
      own,
      certificate === own ? problem : `depends on ${nameOf(certificate)}, which ${problem}`,
    );

  if (path === undefined) {
    const issuer = own.issuer === own.subject ? 'itself' : oneLine(own.issuer);
    const remedy = `trust its signer, or have the ${role} show the whole chain`;
    return fault(own, `is not signed by anything trusted, but by ${issuer}: ${remedy}`);
  }
  for (const certificate of path) {
    const problem =
      certificate === own || certificate.ca
        ? faultOfDates(certificate, nowMs)
        : 'may not sign certificates: have an authority sign it';
    if (problem !== undefined) return fault(certificate, problem);
  }
  const usages: readonly string[] | undefined = own.keyUsage;
  if (usages === undefined || usages.includes(USAGE_OF[role])) return undefined;
  return fault(own, `is not meant for a ${role}: have one made with the extended key usage ${role}Auth`);
}

/** From something trusted down to the first of `chain`, each signed by the one before it. */
export function pathToTrust(
  [own, ...shown]: readonly [X509Certificate, ...X509Certificate[]],
  trusted: readonly X509Certificate[],
  nowMs: number,
): X509Certificate[] | undefined {
  const path = [own];
  for (let top = own; !trusted.some(({ raw }) => raw.equals(top.raw)); ) {
    const anchors = trusted.filter((anchor) => top.checkIssued(anchor) && top.verify(anchor.publicKey));
    // An authority that was renewed is there twice.
    const signer =
      anchors.find((anchor) => faultOfDates(anchor, nowMs) === undefined) ??
      anchors[0] ??
      shown.find((other) => !path.includes(other) && top.checkIssued(other));
    if (signer === undefined || path.length > LONGEST_CHAIN) return undefined;
    path.unshift(signer);
    top = signer;
  }
  // From above, so that nothing is computed with a key that a stranger has chosen for being slow.
  return path.every((signer, at) => path[at + 1]?.verify(signer.publicKey) ?? true) ? path : undefined;
}

function faultOfDates(certificate: X509Certificate, nowMs: number): string | undefined {
  const from = new Date(certificate.validFrom);
  const to = new Date(certificate.validTo);
  if (Number.isNaN(from.getTime() + to.getTime())) return 'has dates that cannot be read: have it made anew';
  if (nowMs > to.getTime()) return `expired on ${to.toISOString()}: renew it`;
  if (nowMs < from.getTime()) return `is not valid before ${from.toISOString()}: check the clocks`;
  return undefined;
}
