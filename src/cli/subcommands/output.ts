import { isMap } from 'node:util/types';
import { displayWidth } from '../../base/display-width.ts';
import { createStyle, type Style } from './style.ts';

type Cell = string | number | boolean | null | undefined;

/** Formats a table with columns sized to their content. Numeric columns are right-aligned. */
export function tableText(
  heading: readonly string[],
  rows: readonly (readonly Cell[])[],
  style: Style,
): string {
  const texts = rows.map((row) => heading.map((_, column) => cellText(row[column])));
  const widths = heading.map((title, column) =>
    Math.max(displayWidth(title), ...texts.map((row) => displayWidth(row[column] ?? ''))),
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

/** Standard output or standard error. */
interface TextStream {
  readonly isTerminal: boolean;
  write(content: string | Uint8Array): void;
}

interface OutputOptions {
  readonly json: boolean;
  readonly out: TextStream;
  readonly err: TextStream;
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/**
 * The output of a subcommand: text, or with `--json` one JSON object, also for errors. Only results go to
 * standard output. Remarks, warnings and text errors go to standard error.
 */
export class Output {
  readonly json: boolean;
  readonly style: Style;
  private readonly errorStyle: Style;
  private readonly out: TextStream;
  private readonly err: TextStream;

  constructor({ json, out, err, environment }: OutputOptions) {
    this.json = json;
    this.out = out;
    this.err = err;
    this.style = createStyle({ isTerminal: out.isTerminal, environment });
    this.errorStyle = createStyle({ isTerminal: err.isTerminal, environment });
  }

  /** Whether results go to a terminal as text, so that they may be shortened. */
  get showsSummaries(): boolean {
    return !this.json && this.out.isTerminal;
  }

  /** Whether standard error is a terminal on which progress may be shown. */
  get showsProgress(): boolean {
    return !this.json && this.err.isTerminal;
  }

  /** Prints `value` with `--json`, and otherwise calls `print`. */
  result(value: unknown, print: () => void): void {
    if (this.json) this.out.write(`${jsonText(value)}\n`);
    else print();
  }

  /** Writes bytes or text unchanged. Used for streams, which are NDJSON with `--json`. */
  raw(content: string | Uint8Array): void {
    this.out.write(content);
  }

  line(text = ''): void {
    this.out.write(`${text}\n`);
  }

  table(heading: readonly string[], rows: readonly (readonly Cell[])[]): void {
    this.out.write(tableText(heading, rows, this.style));
  }

  /** Prints an informational note. Suppressed with `--json`. */
  remark(text: string): void {
    if (!this.json) this.err.write(`${text}\n`);
  }

  warn(text: string): void {
    this.err.write(`${this.errorStyle('yellow', 'warning:')} ${text}\n`);
  }

  /** Warns of each of the `options` that was given, although it has no effect together with `other`. */
  warnOfUnused(other: string, options: Readonly<Record<string, unknown>>): void {
    for (const [name, value] of Object.entries(options))
      if (value !== undefined) this.warn(`${name} has no effect with ${other}`);
  }

  /**
   * Prints an error: as an object on standard output with `--json`, and otherwise as a line on standard
   * error.
   */
  error(code: string, message: string): void {
    if (this.json) this.out.write(`${jsonText({ error: { code, message } })}\n`);
    else this.err.write(`${this.errorStyle('red', 'error:')} ${message}\n`);
  }

  /** Overwrites the last line of standard error, for progress output. */
  rewriteLine(text: string): void {
    this.err.write(`\r\u001b[K${text}`);
  }
}

/** Like `JSON.stringify`, with support for bigints and maps. */
export function jsonText(value: unknown): string {
  return JSON.stringify(value, (_, inner: unknown) => {
    if (typeof inner === 'bigint')
      return Number.isSafeInteger(Number(inner)) ? Number(inner) : inner.toString();
    if (isMap(inner)) return Object.fromEntries(inner);
    return inner;
  });
}
