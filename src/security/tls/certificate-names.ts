/** The names in a certificate, as Java prints them. Import lazily: it loads the ASN.1 library. */
import { MalformedError } from '../../base/malformed-error.ts';
import { Der, TAG } from './der.ts';

/** The keywords of RFC 2253. Java prints all other types as numbers, and their values as bytes. */
export const NAME_KEYWORDS: ReadonlyMap<string, string> = new Map([
  ['2.5.4.3', 'CN'],
  ['2.5.4.6', 'C'],
  ['2.5.4.7', 'L'],
  ['2.5.4.8', 'ST'],
  ['2.5.4.9', 'STREET'],
  ['2.5.4.10', 'O'],
  ['2.5.4.11', 'OU'],
  ['0.9.2342.19200300.100.1.1', 'UID'],
  ['0.9.2342.19200300.100.1.25', 'DC'],
]);
export const ALTERNATIVE_NAMES = '2.5.29.17';

const TEXT_TAGS: readonly number[] = [TAG.utf8, TAG.printable, TAG.teletex, TAG.ia5, TAG.general, TAG.bmp];

export interface AlternativeName {
  readonly kind: 'email' | 'dns' | 'directory' | 'uri' | 'ip';
  readonly value: string;
}

/** The raw ASN.1 Name of the subject. */
export function subjectElement(certificate: Buffer): Der {
  const signed = Der.parse(certificate).at(0);
  return signed.at(signed.at(0).tag === TAG.explicit ? 5 : 4);
}

/** `X500Principal.getName()` of a certificate in DER. Throws `MalformedError`. */
export function subjectOf(certificate: Buffer): string {
  return nameText(subjectElement(certificate));
}

/** Whether the issuer or the subject of a certificate is among `names`, ignoring case and spaces. A malformed name matches. */
export function isNamedIn(certificate: Buffer, names: readonly Buffer[]): boolean {
  const canonical = (name: Der): string =>
    nameText(name).normalize('NFKD').toLowerCase().replace(/\\?\s/g, '');
  try {
    const signed = Der.parse(certificate).at(0);
    const own = [signed.at(signed.at(0).tag === TAG.explicit ? 3 : 2), subjectElement(certificate)].map(
      canonical,
    );
    return names.some((name) => own.includes(canonical(Der.parse(name))));
  } catch (error) {
    if (error instanceof MalformedError) return true;
    throw error;
  }
}

function nameText(name: Der): string {
  return name.items
    .map((part) => part.items.map(attributeText).join('+'))
    .reverse()
    .join(',');
}

function attributeText(attribute: Der): string {
  const [type, value] = [attribute.at(0).oid, attribute.at(1)];
  const keyword = NAME_KEYWORDS.get(type);
  if (keyword === undefined || !TEXT_TAGS.includes(value.tag)) {
    return `${keyword ?? type}=#${value.bytes.toString('hex')}`;
  }
  // Java 17 decodes the bytes as UTF-8, whatever the string type.
  return `${keyword}=${escaped(value.content.toString('utf8'))}`;
}

function escaped(text: string): string {
  const letters = [...text.replace(/[,=+<>#;"\\]/g, '\\$&').replaceAll('\0', '\\00')];
  const isInk = (letter: string): boolean => letter !== ' ' && letter !== '\r';
  const [first, last] = [letters.findIndex(isInk), letters.findLastIndex(isInk)];
  return letters.map((letter, at) => (at < first || at > last ? `\\${letter}` : letter)).join('');
}

/** Throws `MalformedError`. */
function extensionsOf(certificate: Buffer): { id: string; value: Buffer }[] {
  const extensions = Der.parse(certificate)
    .at(0)
    .items.find((item) => item.tag === TAG.explicit + 3);
  return (extensions?.at(0).items ?? []).map((extension) => ({
    id: extension.at(0).oid,
    value: extension.at(extension.items.length - 1).octets,
  }));
}

/** The entries that `getSubjectAlternativeNames()` returns as strings, in order. Throws `MalformedError`. */
export function alternativeNamesOf(certificate: Buffer): AlternativeName[] {
  const extension = extensionsOf(certificate).find(({ id }) => id === ALTERNATIVE_NAMES);
  if (extension === undefined) return [];
  return Der.parse(extension.value).items.flatMap((name): AlternativeName[] => {
    const { tag, content } = name;
    if (tag === TAG.implicit + 1) return [{ kind: 'email', value: content.toString('latin1') }];
    if (tag === TAG.implicit + 2) return [{ kind: 'dns', value: content.toString('latin1') }];
    if (tag === TAG.explicit + 4) return [{ kind: 'directory', value: nameText(name.at(0)) }];
    if (tag === TAG.implicit + 6) return [{ kind: 'uri', value: content.toString('latin1') }];
    const isAddress = tag === TAG.implicit + 7 && (content.length === 4 || content.length === 16);
    return isAddress ? [{ kind: 'ip', value: addressText(content) }] : [];
  });
}

/** `InetAddress.getHostAddress()`. */
function addressText(bytes: Buffer): string {
  if (bytes.length === 4 || bytes.toString('hex', 0, 12) === '00000000000000000000ffff') {
    return bytes.subarray(-4).join('.');
  }
  return Array.from({ length: 8 }, (_, i) => bytes.readUInt16BE(2 * i).toString(16)).join(':');
}
