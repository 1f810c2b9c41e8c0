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
  const candidates = [...trusted, ...chain.slice(1, LONGEST_CHAIN)];
  const path = [own];
  const fault = (certificate: X509Certificate, problem: string): TlsError =>
    badCertificate(
      role,
      own,
      certificate === own ? problem : `depends on ${nameOf(certificate)}, which ${problem}`,
    );

  for (let last = own; !trusted.some(({ raw }) => raw.equals(last.raw)); ) {
    const signers = candidates.filter((signer) => !path.includes(signer) && isSignedBy(last, signer));
    // An authority that was renewed is there twice.
    const signer = signers.find((each) => faultOfDates(each, nowMs) === undefined) ?? signers[0];
    if (signer === undefined) {
      const issuer = own.issuer === own.subject ? 'itself' : oneLine(own.issuer);
      return fault(
        own,
        `is not signed by anything trusted, but by ${issuer}: trust its signer, or have the ${role} show the whole chain`,
      );
    }
    if (!signer.ca) return fault(signer, 'may not sign certificates: have an authority sign it');
    path.push(signer);
    last = signer;
  }
  for (const certificate of path) {
    const problem = faultOfDates(certificate, nowMs);
    if (problem !== undefined) return fault(certificate, problem);
  }
  const usages: readonly string[] | undefined = own.keyUsage;
  if (usages === undefined || usages.includes(USAGE_OF[role])) return undefined;
  return fault(own, `is not meant for a ${role}: have one made with the extended key usage ${role}Auth`);
}

function isSignedBy(certificate: X509Certificate, signer: X509Certificate): boolean {
  return certificate.checkIssued(signer) && certificate.verify(signer.publicKey);
}

function faultOfDates(certificate: X509Certificate, nowMs: number): string | undefined {
  const from = new Date(certificate.validFrom);
  const to = new Date(certificate.validTo);
  if (Number.isNaN(from.getTime() + to.getTime())) return 'has dates that cannot be read: have it made anew';
  if (nowMs > to.getTime()) return `expired on ${to.toISOString()}: renew it`;
  if (nowMs < from.getTime()) return `is not valid before ${from.toISOString()}: check the clocks`;
  return undefined;
}
