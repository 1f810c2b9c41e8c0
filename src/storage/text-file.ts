/**
 * The text of a file that people write, in UTF-8 or what else is said. Editors and shells of Windows put a mark in front of
 * their encodings (PowerShell writes UTF-16): it belongs to no word of the text. That of UTF-16 tells how to read it; behind
 * that of UTF-8 `encoding` holds all the same.
 */
export function textOfFile(content: Buffer, encoding: 'utf8' | 'latin1' = 'utf8'): string {
  if (content.toString('hex', 0, 3) === 'efbbbf') return content.toString(encoding, 3);
  const mark = content.toString('hex', 0, 2);
  if (mark === 'fffe') return content.toString('utf16le', 2);
  if (mark !== 'feff') return content.toString(encoding);
  return Buffer.from(content.subarray(2, content.length & ~1))
    .swap16()
    .toString('utf16le');
}
