const FORMULA = /^[-=+@\t\r＝＋－＠]/;
/** A signed number, also with groups of digits, or dashes in place of a value. There is no operation to evaluate. */
const NO_FORMULA = /^(?:[-+][\d., ]*(?:\de[+-]?\d+)?%?|-+)$/i;

/** Makes a spreadsheet show the cell as text instead of evaluating it. */
export function escapeFormula(cell: string): string {
  return FORMULA.test(cell) && !NO_FORMULA.test(cell) ? `'${cell}` : cell;
}

export function looksEscaped(cell: string): boolean {
  return cell.startsWith("'") && FORMULA.test(cell.replace(/^'+/, ''));
}

/** Also escapes a cell that looks escaped, so that `unescapeFormula` restores every cell. */
export function escapeReversibly(cell: string): string {
  return looksEscaped(cell) ? `'${cell}` : escapeFormula(cell);
}

export function unescapeFormula(cell: string): string {
  return looksEscaped(cell) ? cell.slice(1) : cell;
}
