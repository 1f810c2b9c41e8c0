import { shortened } from '../../base/text.ts';
import {
  MAX_LINES,
  type TerminalContent,
  type TerminalHint,
  type TerminalLine,
  type TerminalView,
} from '../../console/api/lab-terminal.ts';

const MAX_LINE_CHARACTERS = 4000;

/** The last lines that a tab has printed. */
export class Screen {
  /** Standard output after its last line break, such as a prompt. */
  openLine = '';
  private readonly nextId: () => number;
  private readonly explained = new Set<TerminalHint['code']>();
  private lines: TerminalLine[] = [];

  constructor(nextId: () => number) {
    this.nextId = nextId;
  }

  write(text: string): void {
    const lines = (this.openLine + text).split('\n');
    this.openLine = lines.pop() ?? '';
    this.print('output', lines);
    if (this.openLine.length > MAX_LINE_CHARACTERS) this.endLine();
  }

  endLine(): void {
    if (this.openLine !== '') this.write('\n');
  }

  error(text: string): void {
    this.print('error', text.split('\n'));
  }

  /** Completes the open line with typed text. */
  echo(text: string): void {
    this.print('input', [this.openLine + text]);
    this.openLine = '';
  }

  hint(hint: TerminalHint): void {
    this.add({ kind: 'hint', ...hint });
  }

  /** Does nothing if this tab has had a hint with the same code. */
  hintOnce(hint: TerminalHint): void {
    if (!this.explained.has(hint.code)) this.hint(hint);
    this.explained.add(hint.code);
  }

  clear(): void {
    this.lines = [];
  }

  read(after: number | undefined): Pick<TerminalView, 'lines' | 'isContinued'> {
    const index = this.lines.findLastIndex(({ id }) => id === after);
    return { lines: this.lines.slice(index + 1), isContinued: index >= 0 };
  }

  private print(kind: 'input' | 'output' | 'error', lines: readonly string[]): void {
    for (const line of lines.slice(-MAX_LINES))
      this.add({ kind, text: copyOf(shortened(line, MAX_LINE_CHARACTERS)) });
  }

  private add(content: TerminalContent): void {
    if (this.lines.push({ ...content, id: this.nextId() }) > MAX_LINES) this.lines.shift();
  }
}

/** A substring keeps its whole source in memory. A string that is decoded from bytes cannot refer to another. */
function copyOf(text: string): string {
  return Buffer.from(text, 'utf16le').toString('utf16le');
}
