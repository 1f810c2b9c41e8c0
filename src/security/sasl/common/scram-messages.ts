/** RFC 5802 messages, in the grammar of Kafka's ScramMessages. Parsers return undefined for invalid input. */

/** Larger than any real message; bounds the memory that an unauthenticated peer can occupy. */
const MAX_BYTES = 65_536;

/** Validates a name in a SCRAM or OAUTHBEARER header: ASCII, with `,` and `=` escaped. */
export function isSaslName(text: string): boolean {
  return isValue(text) && !/=(?!2C|3D)/.test(text);
}

export function escapeName(name: string): string {
  return name.replaceAll('=', '=3D').replaceAll(',', '=2C');
}

export function unescapeName(saslName: string): string {
  return saslName.replaceAll('=2C', ',').replaceAll('=3D', '=');
}

const isValue = (text: string): boolean => /^\p{ASCII}+$/u.test(text) && !/[\0,]/.test(text);
const isNonce = (text: string): boolean => /^[!-~]+$/.test(text);
const isBase64 = (text: string): boolean => text.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(text);

const fieldsOf = (bytes: Buffer): string[] =>
  bytes.length > MAX_BYTES ? [] : bytes.toString('latin1').split(',');

function attribute(
  field: string | undefined,
  name: string,
  isGood: (text: string) => boolean,
): string | undefined {
  return field?.startsWith(`${name}=`) && isGood(field.slice(2)) ? field.slice(2) : undefined;
}

function extensionsOf(fields: readonly string[]): Map<string, string> | undefined {
  const extensions = new Map<string, string>();
  for (const field of fields) {
    const [, name, value] = /^([A-Za-z]+)=(.*)$/s.exec(field) ?? [];
    if (name === undefined || value === undefined || !isValue(value)) return undefined;
    extensions.set(name, value);
  }
  return extensions;
}

export interface ClientFirst {
  /** Escaped, and empty for none. */
  readonly authorizationId: string;
  readonly name: string;
  readonly nonce: string;
  readonly extensions: ReadonlyMap<string, string>;
  /** The signed part of the message (client-first-message-bare). */
  readonly bare: string;
}

export function parseClientFirst(bytes: Buffer): ClientFirst | undefined {
  const [binding, authorization, ...fields] = fieldsOf(bytes);
  // Kafka skips a mandatory extension and omits it from the signed text, so the proof fails.
  if (attribute(fields[0], 'm', isValue) !== undefined) fields.shift();
  const authorizationId = authorization === '' ? '' : attribute(authorization, 'a', isSaslName);
  const name = attribute(fields[0], 'n', isSaslName);
  const nonce = attribute(fields[1], 'r', isNonce);
  const extensions = extensionsOf(fields.slice(2));
  if (binding !== 'n' || authorizationId === undefined || !name || !nonce || !extensions) return undefined;
  return { authorizationId, name: unescapeName(name), nonce, extensions, bare: fields.join(',') };
}

export function parseServerFirst(
  bytes: Buffer,
): { nonce: string; salt: Buffer; iterations: number } | undefined {
  const fields = fieldsOf(bytes);
  const nonce = attribute(fields[0], 'r', isNonce);
  const salt = attribute(fields[1], 's', isBase64);
  const iterations = attribute(fields[2], 'i', (text) => /^\d{1,10}$/.test(text));
  if (!nonce || salt === undefined || !iterations || !extensionsOf(fields.slice(3))) return undefined;
  return { nonce, salt: Buffer.from(salt, 'base64'), iterations: Number(iterations) };
}

export function parseClientFinal(
  bytes: Buffer,
): { nonce: string; proof: Buffer; withoutProof: string } | undefined {
  const fields = fieldsOf(bytes);
  const proof = attribute(fields.pop(), 'p', isBase64);
  const binding = attribute(fields[0], 'c', isBase64);
  const nonce = attribute(fields[1], 'r', isNonce);
  if (proof === undefined || binding === undefined || !nonce || !extensionsOf(fields.slice(2)))
    return undefined;
  return { nonce, proof: Buffer.from(proof, 'base64'), withoutProof: fields.join(',') };
}

export function parseServerFinal(bytes: Buffer): { error: string } | { signature: Buffer } | undefined {
  const [first, ...rest] = fieldsOf(bytes);
  const error = attribute(first, 'e', isValue);
  if (error !== undefined) return { error };
  const signature = attribute(first, 'v', isBase64);
  return signature === undefined || !extensionsOf(rest)
    ? undefined
    : { signature: Buffer.from(signature, 'base64') };
}
