import { CliError } from '../../cli/common/failure.ts';
import { compilePattern, matchCostUs } from '../../kafka/coordinator/client-pattern.ts';

/** Lower than a broker's limit, because a command matches all topics without yielding. */
const MAX_INSTRUCTIONS = 1000;
/** Each search for the next match may read the rest of the text, so finding all of them can take quadratic time. */
const MAX_SEARCH_US = 2_000_000;

type Compiled = Exclude<ReturnType<typeof compilePattern>, string>;

export class UnsupportedPatternError extends SyntaxError {}

/** Matches with RE2, because a link can enter any pattern. It is a `RegExp` for `Consumer.subscribe`, but reports no groups. */
export class Re2RegExp extends RegExp {
  private readonly compiled: Compiled;
  private searchUs = 0;

  /** `matchAll` passes an instance, to make a copy for each text. */
  constructor(source: string | Re2RegExp, flags: string) {
    super('', flags);
    const compiled =
      typeof source === 'string' ? compile(this.dotAll ? `(?s)${source}` : source) : source.compiled;
    if (typeof compiled === 'string') throw new UnsupportedPatternError(compiled);
    this.compiled = compiled;
  }

  override exec(text: string): RegExpExecArray | null {
    const from = this.global ? this.lastIndex : 0;
    if (this.global) this.searchUs += matchCostUs(this.compiled, text.slice(from));
    if (this.searchUs > MAX_SEARCH_US)
      throw new CliError(
        'Splitting this line could take too long in a run from a link: shorten the line or the separator',
      );
    const matcher = this.compiled.matcher(text);
    this.lastIndex = 0;
    if (from > text.length || !matcher.find(from)) return null;
    if (this.global) this.lastIndex = matcher.end();
    const match: [string] = [text.slice(matcher.start(), matcher.end())];
    return Object.assign(match, { index: matcher.start(), input: text });
  }
}

export function isRe2Pattern(source: string): boolean {
  return typeof compile(source) !== 'string';
}

/** Returns the reason if the pattern is refused. */
function compile(source: string): Compiled | string {
  // Like a transactional id, and unlike a topic name, a separator may have any characters.
  const compiled = compilePattern(source, 'transactional id');
  if (typeof compiled !== 'string' && compiled.programSize() > MAX_INSTRUCTIONS) return 'it is too large';
  return compiled;
}
