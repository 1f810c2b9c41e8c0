import type { Style } from './style.ts';

export type Cell = string | number | boolean | null | undefined;

/** Formats a table with columns sized to their content. Numeric columns are right-aligned. */
export function tableText(
  heading: readonly string[],
  rows: readonly (readonly Cell[])[],
  style: Style,
): string {
  const texts = rows.map((row) => heading.map((_, column) => cellText(row[column])));
  const widths = heading.map((title, column) =>
    Math.max(title.length, ...texts.map((row) => displayWidth(row[column] ?? ''))),
  );
  const isNumeric = heading.map((_, column) => rows.length > 0 && rows.every((row) => isNumber(row[column])));
  const line = (cells: readonly string[]) =>
    cells
      .map((cell, column) => {
        const padding = ' '.repeat((widths[column] ?? 0) - displayWidth(cell));
        return isNumeric[column] === true ? padding + cell : cell + padding;
      })
      .join('  ')
      .trimEnd();
  return [style('bold', line(heading)), ...texts.map(line)].map((text) => `${text}\n`).join('');
}

function isNumber(cell: Cell): boolean {
  return typeof cell === 'number' || cell === null || cell === undefined;
}

function cellText(cell: Cell): string {
  if (cell === null || cell === undefined) return '-';
  // Escape control characters, so that a name cannot break the row.
  return String(cell).replace(/\p{Cc}/gu, (character) => JSON.stringify(character).slice(1, -1));
}

/** Returns the terminal width of text, counting one column per character. */
function displayWidth(text: string): number {
  return [...text].length;
}
