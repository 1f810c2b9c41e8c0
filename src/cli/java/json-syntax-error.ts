/** The kind of token expected next. */
type State = 'value' | 'firstValue' | 'key' | 'firstKey' | 'colon' | 'more' | 'end';

const EXPECTED: Readonly<Record<State, string>> = {
  value: 'a value',
  firstValue: 'a value or ]',
  key: 'a name in double quotes',
  firstKey: 'a name in double quotes or }',
  colon: ':',
  more: 'a comma',
  end: 'the end',
};

const BLANKS = /[ \t\r\n]*/y;
const STRING = /"(?:[^"\\\n\r\t]|\\["\\/bfnrt]|\\u[0-9a-fA-F]{4})*"/uy;
const SCALAR = /(?:-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null)(?![\w.])/y;
const MAX_SHOWN = 20;
const SHOWN = /[\w.+-]{1,20}|./suy;

/**
 * Describes the first syntax error in invalid JSON: `line 3, column 5: there is } where a value is expected`.
 * The engine's own message varies by version and often has no position.
 */
export function describeJsonError(text: string): string {
  const scan = new Scan(text);
  while (scan.step());
  const before = text.slice(0, scan.at).split('\n');
  const place = `line ${before.length}, column ${(before.at(-1)?.length ?? 0) + 1}`;
  return `${place}: ${scan.found()} where ${scan.expected()} is expected`;
}

class Scan {
  at = 0;
  private readonly text: string;
  private state: State = 'value';
  /** The closing bracket for each open one. */
  private readonly open: ('}' | ']')[] = [];

  constructor(text: string) {
    this.text = text;
  }

  expected(): string {
    const closes = this.open.at(-1);
    return this.state === 'more' && closes !== undefined ? `a comma or ${closes}` : EXPECTED[this.state];
  }

  found(): string {
    const { at } = this;
    SHOWN.lastIndex = at;
    const [shown] = SHOWN.exec(this.text) ?? [];
    if (shown === undefined) return 'the text ends';
    if (shown !== '"') return `there is ${shown}`;
    // The string may be unterminated, or contain a line break or an invalid escape.
    const isText = this.take(STRING);
    const text = this.text.slice(at, Math.min(this.at, at + MAX_SHOWN));
    this.at = at;
    return isText ? `there is ${text}` : 'there is an unterminated or incorrectly escaped string';
  }

  /** Consumes the next token. Returns false if it is invalid. */
  step(): boolean {
    this.take(BLANKS);
    const character = this.text[this.at];
    switch (this.state) {
      case 'firstKey':
      case 'key':
        if (character === '}' && this.state === 'firstKey') return this.close();
        return this.take(STRING) && this.go('colon');
      case 'colon':
        return this.skip(':') && this.go('value');
      case 'more':
        if (character === this.open.at(-1)) return this.close();
        return this.skip(',') && this.go(this.open.at(-1) === '}' ? 'key' : 'value');
      case 'end':
        return false;
      default:
        if (character === ']' && this.state === 'firstValue') return this.close();
        if (character === '{' || character === '[') return this.begin(character);
        return (this.take(STRING) || this.take(SCALAR)) && this.finish();
    }
  }

  private begin(bracket: '{' | '['): boolean {
    this.at++;
    this.open.push(bracket === '{' ? '}' : ']');
    return this.go(bracket === '{' ? 'firstKey' : 'firstValue');
  }

  private close(): boolean {
    this.at++;
    this.open.pop();
    return this.finish();
  }

  private finish(): boolean {
    return this.go(this.open.length === 0 ? 'end' : 'more');
  }

  private go(state: State): boolean {
    this.state = state;
    return true;
  }

  private skip(character: string): boolean {
    if (this.text[this.at] !== character) return false;
    this.at++;
    return true;
  }

  private take(token: RegExp): boolean {
    token.lastIndex = this.at;
    const match = token.exec(this.text);
    if (match === null) return false;
    this.at = token.lastIndex;
    return true;
  }
}
