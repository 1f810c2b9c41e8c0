export interface Token {
  /** `word`, `number`, `end`, the quote of a quoted text, or any other character itself. */
  readonly kind: string;
  /** The text of a word or quoted string. */
  readonly text?: string;
  /** Where it begins in the source. */
  readonly at: number;
}

const ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};
const NUMBER = /-?(?:\d+\.?\d*|\.\d*)/y;
const WORD_OF_SETTING = /[A-Za-z_$\xa0-\uffff][\w$.\xa0-\uffff-]*/y;
const WORD_OF_FILE = /[A-Za-z_$*\xa0-\uffff][\w$*.\xa0-\uffff-]*/y;
const REST_OF_LINE = /[^\r\n]*/y;
const OCTAL = /[0-3][0-7]{0,2}|[4-7][0-7]?/y;

function matchAt(pattern: RegExp, source: string, at: number): string {
  pattern.lastIndex = at;
  return pattern.exec(source)?.[0] ?? '';
}

/**
 * Java's StreamTokenizer as JAAS configures it. A leading digit starts a number, not a word. A single `/`
 * also starts a comment, and consumes the next character even if it is a line break. A line break ends a
 * quoted string. Each call returns the next token.
 */
export function tokenizer(source: string, of: 'setting' | 'file'): () => Token {
  let next = 0;

  function skipBlanksAndComments(): void {
    while (next < source.length) {
      if (source.charAt(next) <= ' ') next++;
      else if (source.startsWith('/*', next)) {
        const end = source.indexOf('*/', next + 2);
        next = end < 0 ? source.length : end + 2;
      } else if (source[next] === '/') next += 2 + matchAt(REST_OF_LINE, source, next + 2).length;
      else return;
    }
  }

  function quotedText(quote: string): string {
    let text = '';
    while (next < source.length && source[next] !== '\n' && source[next] !== '\r') {
      const character = source.charAt(next++);
      if (character === quote) break;
      if (character !== '\\') {
        text += character;
        continue;
      }
      const octal = matchAt(OCTAL, source, next);
      const escaped = source.charAt(next);
      text += octal === '' ? (ESCAPES[escaped] ?? escaped) : String.fromCharCode(Number.parseInt(octal, 8));
      next += octal.length || 1;
    }
    return text;
  }

  return () => {
    skipBlanksAndComments();
    const at = next;
    if (at >= source.length) return { kind: 'end', at: source.length };
    const number = matchAt(NUMBER, source, at);
    const word = matchAt(of === 'file' ? WORD_OF_FILE : WORD_OF_SETTING, source, at);
    next += number.length || word.length || 1;
    if (number !== '') return { kind: 'number', at };
    if (word !== '') return { kind: 'word', text: word, at };
    const kind = source.charAt(at);
    return kind === '"' || kind === "'" ? { kind, text: quotedText(kind), at } : { kind, at };
  };
}
