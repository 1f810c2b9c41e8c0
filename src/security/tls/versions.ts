import type { TlsVersion } from '../../env/net.ts';
import { listOf, type Setting, settingError } from './store-settings.ts';

const SERVED: readonly TlsVersion[] = ['TLSv1.2', 'TLSv1.3'];
/** Java recognizes these names but disables the protocols (`jdk.tls.disabledAlgorithms`). */
const RETIRED = ['SSLv2Hello', 'SSLv3', 'TLSv1', 'TLSv1.1'];

/** The versions that a Java client uses with the `SSLContext` of this name. */
export function versionsOfContext(protocol: Setting): readonly TlsVersion[] {
  const name = (protocol.value ?? 'TLS').toUpperCase();
  if (['TLS', 'SSL', 'TLSV1.3'].includes(name)) return SERVED;
  if (name === 'TLSV1.2') return ['TLSv1.2'];
  if (['SSLV3', 'TLSV1', 'TLSV1.1'].includes(name)) return [];
  throw settingError(protocol, `is ${protocol.value}, which is not a known protocol: use TLSv1.3 or TLSv1.2`);
}

/** The usable versions in `enabled`. `protocol`, if given, sets the highest. */
export function versionsOf(enabled: Setting, protocol?: Setting): readonly TlsVersion[] {
  const names = listOf(enabled) ?? SERVED;
  const unknown = names.find((name) => ![...SERVED, ...RETIRED].includes(name));
  if (unknown !== undefined)
    throw settingError(enabled, `has ${unknown}, which is not a known protocol: use ${SERVED}`);
  const versions = SERVED.filter((version) => names.includes(version));
  if (versions.length === 0) throw settingError(enabled, `has only protocols that are unsafe: use ${SERVED}`);
  if (protocol === undefined) return versions;
  const allowed = versions.filter((version) => versionsOfContext(protocol).includes(version));
  if (allowed.length > 0) return allowed;
  throw settingError(
    protocol,
    `is ${protocol.value}, which rules out ${versions.join(' and ')}: use TLSv1.3`,
  );
}
