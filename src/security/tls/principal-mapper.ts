/** Kafka's `ssl.principal.mapping.rules` (`SslPrincipalMapper` 3.9). To be imported late, as it loads RE2. */
import { type Matcher, RE2JS, RE2JSException } from 're2js';
import { ConfigError } from '../../base/config-keys/config-error.ts';

/** From the subject of a certificate to the name of a user; undefined where no rule applies, and the login fails. */
export type PrincipalMapper = (subject: string) => string | undefined;

const RULE = /RULE:((?:\\.|[^\\/])*)\/((?:\\.|[^\\/])*)\/([LU]?)/y;
/** Replacing every match may take the square of the length. No authority issues longer names. */
const MAX_SUBJECT_LENGTH = 2048;

/** Throws ConfigError, which calls the setting `name`. */
export function principalMapper(
  rules: string | null | undefined,
  name = 'ssl.principal.mapping.rules',
): PrincipalMapper {
  const mappers: PrincipalMapper[] = [];
  const hasPatterns = rules?.includes('RULE:') === true;
  for (let rest = (rules ?? 'DEFAULT').trim(); rest !== ''; rest = rest.trimStart().slice(1).trimStart()) {
    RULE.lastIndex = 0;
    const parts = RULE.exec(rest);
    const text = parts?.[0] ?? (rest.startsWith('DEFAULT') ? 'DEFAULT' : '');
    const refuse = (rule: string, problem: string): never => {
      throw new ConfigError(`${name} has the rule ${rule}, ${problem}`, name);
    };
    if (!/^\s*(?:,|$)/.test(rest.slice(text.length))) {
      refuse(
        rest,
        'which is none: write DEFAULT or RULE:pattern/replacement/[LU], with commas between rules',
      );
    }
    if (parts !== null) mappers.push(ruleOf(parts, (problem) => refuse(text, problem)));
    else if (text !== '') mappers.push((subject) => subject);
    rest = rest.slice(text.length);
  }
  return (subject) => {
    if (hasPatterns && subject.length > MAX_SUBJECT_LENGTH) return undefined;
    for (const mapper of mappers) {
      const user = mapper(subject);
      if (user !== undefined) return user;
    }
    return undefined;
  };
}

type Refuse = (problem: string) => never;

function ruleOf(
  [, source = '', replacement = '', letters]: RegExpExecArray,
  refuse: Refuse,
): PrincipalMapper {
  const pattern = compile(source, refuse);
  const parts = replacementOf(replacement, pattern, refuse);
  const replace = (match: Matcher): string =>
    parts.map((part) => (typeof part === 'string' ? part : (match.group(part) ?? ''))).join('');
  return (subject) => {
    if (!pattern.matcher(subject).matches()) return undefined;
    // All matches are replaced, as by Java's `replaceAll`: `.*` has a second one, at the end.
    let [user, end] = ['', 0];
    for (const match = pattern.matcher(subject); match.find(); end = match.end()) {
      user += subject.slice(end, match.start()) + replace(match);
    }
    user += subject.slice(end);
    return letters === 'L' ? user.toLowerCase() : letters === 'U' ? user.toUpperCase() : user;
  };
}

/** Quotations, escapes, classes and dots. */
const TOKENS = /\\Q.*?(?:\\E|$)|\\u[0-9a-fA-F]{4}|\\p\{\w+\}|\\.|\[\^?\]?(?:\\.|[^\\\]])*\]|\./gs;
const JAVA_DOT = '[^\\n\\r\\x{85}\\x{2028}\\x{2029}]';
const POSIX_CLASS =
  /^\\p\{(Lower|Upper|ASCII|Alpha|Digit|Alnum|Punct|Graph|Print|Blank|Cntrl|XDigit|Space)\}$/;

/** Java's engine backtracks, so that a name could keep it busy for ever. What only such an engine can do is refused. */
function compile(source: string, refuse: Refuse): RE2JS {
  const dot = /\(\?[a-zA-Z]*s[a-zA-Z]*[-):]/.test(source) ? '.' : JAVA_DOT;
  const escapes = (text: string, inClass: boolean): string =>
    text.replace(/\\u[0-9a-fA-F]{4}|\\p\{\w+\}|\\./gs, (token) => {
      if (/^\\u.{4}$/.test(token)) return `\\x{${token.slice(2)}}`;
      const posix = POSIX_CLASS.exec(token)?.[1]?.toLowerCase();
      return posix === undefined ? token : inClass ? `[:${posix}:]` : `[[:${posix}:]]`;
    });
  const translated = source.replace(TOKENS, (token) => {
    if (token === '.') return dot;
    if (token.startsWith('\\Q')) return token;
    const isClass = token.startsWith('[');
    // RE2 would read these as letters.
    if (isClass && /&&|\[/.test(token.slice(1).replace(/\\./gs, '_'))) {
      refuse('whose classes within classes are not supported: list the characters');
    }
    return escapes(token, isClass);
  });
  try {
    return RE2JS.compile(translated);
  } catch (error) {
    if (!(error instanceof RE2JSException)) throw error;
    return refuse(
      `whose pattern cannot be used (${error.message}): write it without look-around, back references and possessive forms`,
    );
  }
}

/** Texts, and numbers of groups. */
function replacementOf(text: string, pattern: RE2JS, refuse: Refuse): (string | number)[] {
  const groups = pattern.groupCount();
  const named = new Map(Object.entries(pattern.namedGroups()));
  return [...text.matchAll(/\\(.)|\$(\d+)|\$\{(\w+)\}|./gs)].flatMap(([token, quoted, digits, name]) => {
    if (quoted !== undefined) return [quoted];
    if (name !== undefined) return [named.get(name) ?? refuse(`whose pattern has no group ${name}: add it`)];
    if (token === '$') refuse('whose replacement has a $ without a group: write \\$');
    if (digits === undefined) return [token];
    // As many digits as name a group; Kafka takes the reference for text where even the first names none.
    let length = digits.length;
    while (length > 0 && Number(digits.slice(0, length)) > groups) length--;
    if (length > 0) return [Number(digits.slice(0, length)), digits.slice(length)];
    return groups > 0 ? [token] : refuse(`whose pattern has no group for ${token}: add one`);
  });
}
