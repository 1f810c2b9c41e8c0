/** An attribute type: a keyword of the JDK's AVAKeyword, or an OID. */
const TYPE =
  /^(?:CN|C|L|ST?|O|OU|T|IP|STREET|DC|DNQ(?:UALIFIER)?|SURNAME|GIVENNAME|INITIALS|GENERATION|EMAIL(?:ADDRESS)?|UID|SERIALNUMBER|(?:OID\.)?[012](?:\.\d+)+)$/i;
/** Above the length of any real name, and low enough to keep the regular expressions fast. */
const MAX_CHARS = 16 * 1024;
const ESCAPE = String.raw`\\(?:[\da-fA-F]{2}|[,=\n+<>#;\\" ])`;
const VALUE = String.raw`"(?:[^"\\]|${ESCAPE})*"[ \n]*|#(?:[\da-fA-F]{2}){2,}|(?![#" \n])(?:[^,;+<>"\\]|${ESCAPE})*`;

/** Whether Java's `X500Principal` accepts the text as a distinguished name. */
export function isX500Name(text: string): boolean {
  if (text.length > MAX_CHARS) return false;
  const attribute = new RegExp(String.raw`([^=]*)=[ \n]*(?:${VALUE})(?:[,;+](?!$)|$)`, 'y');
  while (attribute.lastIndex < text.length) {
    if (!TYPE.test(attribute.exec(text)?.[1]?.trim() ?? '')) return false;
  }
  return true;
}
