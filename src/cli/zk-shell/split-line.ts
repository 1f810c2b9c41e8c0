/**
 * Splits a line into words like ZooKeeperMain. Quotes at the start of a word group it and are removed.
 * Elsewhere they are literal.
 */
export function splitLine(line: string): string[] {
  const words = [...line.matchAll(/\s*([^"'\s]\S*|"[^"]*"|'[^']*')\s*/g)].map(([, word = '']) => word);
  return words.map((word) => /^(["'])(.*)\1$/s.exec(word)?.[2] ?? word);
}
