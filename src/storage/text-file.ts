/**
 * Decodes a user-written file and drops the byte order mark that Windows editors and shells add (PowerShell
 * writes UTF-16). A UTF-16 mark selects UTF-16. Otherwise `encoding` applies, even after a UTF-8 mark.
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
