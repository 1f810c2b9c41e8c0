const WIDTH = 100;
const DESCRIPTION_COLUMN = 38;

/** Wraps text that starts at `column` at its spaces, and indents further lines to that column. */
export function wrap(text: string, column = 0): string {
  const lines: string[] = [];
  for (const word of text.split(' ')) {
    const last = lines.at(-1);
    if (last === undefined || column + last.length + 1 + word.length > WIDTH) lines.push(word);
    else lines[lines.length - 1] = `${last} ${word}`;
  }
  return lines.join(`\n${' '.repeat(column)}`);
}

/** One option or subcommand in a help text. A long name gets a line of its own. */
export function helpRow(name: string, description: string, defaultValue = ''): string {
  const lead =
    name.length + 2 > DESCRIPTION_COLUMN
      ? `${name}\n${' '.repeat(DESCRIPTION_COLUMN)}`
      : name.padEnd(DESCRIPTION_COLUMN);
  const text = defaultValue === '' ? description : `${description} (default: ${defaultValue})`;
  return `${lead}${wrap(text, DESCRIPTION_COLUMN)}\n`;
}
