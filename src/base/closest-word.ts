/** One typo is allowed per this many letters, and always at least one. */
const LETTERS_PER_TYPO = 6;

/** Returns the word most similar to `typed`, ignoring case, or undefined if none is close. */
export function closestWord(typed: string, words: Iterable<string>): string | undefined {
  const lower = typed.toLowerCase();
  let minDistance = Math.max(1, Math.floor(typed.length / LETTERS_PER_TYPO)) + 1;
  let closest: string | undefined;
  for (const word of words) {
    if (Math.abs(word.length - typed.length) >= minDistance) continue;
    const mistakes = editDistance(lower, word.toLowerCase());
    if (mistakes >= minDistance) continue;
    minDistance = mistakes;
    closest = word;
  }
  return closest;
}

/** Edit distance, counting insertions, deletions, substitutions and adjacent transpositions. */
function editDistance(from: string, to: string): number {
  let beforeLast: number[] = [];
  let last = Array.from({ length: to.length + 1 }, (_, index) => index);
  for (let i = 1; i <= from.length; i++) {
    const row = [i];
    for (let j = 1; j <= to.length; j++) {
      const other = from[i - 1] === to[j - 1] ? 0 : 1;
      const isSwapped = from[i - 2] === to[j - 1] && from[i - 1] === to[j - 2];
      row[j] = Math.min(
        (last[j] ?? 0) + 1,
        (row[j - 1] ?? 0) + 1,
        (last[j - 1] ?? 0) + other,
        isSwapped ? (beforeLast[j - 2] ?? 0) + 1 : Number.POSITIVE_INFINITY,
      );
    }
    beforeLast = last;
    last = row;
  }
  return last[to.length] ?? 0;
}
