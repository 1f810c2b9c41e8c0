import type { TerminalHint } from '../../console/api/lab-terminal.ts';

/** The prompts that tutorials print before a command: `$`, `>`, `[me@host dir]$`, `me@host:~#`, `bash-4.4#` and `C:\kafka>`. */
const PROMPT =
  /^\s*(?:\[[^\]]*\]\s?[$#]|[\w.-]+@[^\s$#]+\s?[$#]|-?(?:ba)?sh-[\d.]+[$#]|[A-Z]:\\[^>]*>|[$%](?=\s)|>)/;
/** A bare `#` before a script is either root's prompt or a comment, so the user has to decide. */
const ROOT_PROMPT =
  /^\s*#(?=\s*(?:[\w.${}/-]*\/)?(?:[\w-]+\.sh(?:\s|$)|kafka-[\w-]+\s+-|zkCli\b|zookeeper-shell\b))/;
const ZKCLI_PROMPT = /^\s*\[zk(?:shell)?: [^\]]*\]\s*/;
/** The directory of the command, in any system's notation. */
const DIRECTORY = /^[^\s#'"]*[/\\](?=\w)/;
const TOKEN =
  /(?<space>\s+)|'(?<single>[^']*)'|"(?<double>(?:\\.|[^"\\])*)"|\\(?<escaped>.)|(?<operator>[|&;<>`]+|\$[\w{(][\w}]*)|./gs;

export function withoutZkCliPrompt(line: string): string {
  return line.replace(ZKCLI_PROMPT, '');
}

/** Splits a line into words, with the quotes, escapes and comments of a POSIX shell. Other syntax gets a hint. */
export function wordsOf(line: string): string[] | TerminalHint {
  if (ROOT_PROMPT.test(line)) return { code: 'comment', suggestions: [line.replace(ROOT_PROMPT, '').trim()] };
  const bare = withoutZkCliPrompt(line).replace(PROMPT, '').trim().replace(DIRECTORY, '');
  const words: string[] = [];
  let word: string | undefined;
  for (const { 0: text, groups = {} } of `${bare} `.matchAll(TOKEN)) {
    const { space, single, double, escaped, operator } = groups;
    if (operator !== undefined) return { code: 'shellSyntax', subject: operator };
    if (text === '"' || text === "'") return { code: 'openQuote', subject: text };
    if (text === '#' && word === undefined) break;
    if (space === undefined) {
      word = (word ?? '') + (single ?? double?.replace(/\\(["\\$`])/g, '$1') ?? escaped ?? text);
    } else if (word !== undefined) {
      words.push(word);
      word = undefined;
    }
  }
  return words;
}

/** The inverse of {@link wordsOf}. */
export function lineOf(words: readonly string[]): string {
  return words
    .map((word) => (/^[\w.,:=/@+-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`))
    .join(' ');
}
