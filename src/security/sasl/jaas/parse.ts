import { sep } from 'node:path';
import { ConfigError } from '../../../base/config-keys/config-error.ts';
import { type Token, tokenizer } from './tokens.ts';

export interface JaasEntry {
  /** The name of a class. */
  readonly module: string;
  readonly flag: string;
  readonly options: ReadonlyMap<string, string>;
}

/** The sections of a file that have entries, by name. */
export type JaasSections = ReadonlyMap<string, readonly JaasEntry[]>;

const FLAGS = ['required', 'requisite', 'sufficient', 'optional'];
const FORM = 'write LOGIN_MODULE required name="value" ...;';
const ENDING = 'end it with ;, and in a file each of its lines but the last with \\';
const QUOTES = 'write name="value", with double quotes around the value and \\ before a " or \\ in it';

/** Errors report only the position. Apache's quote the token, which may be part of a password. */
type Refuse = (token: Token, problem: string, remedy: string) => never;

function refuser(source: string, what: string, key?: string): Refuse {
  return ({ at }, problem, remedy) => {
    const lines = source.slice(0, at).split(/\r\n?|\n/);
    const reason = `line ${lines.length}, column ${(lines.at(-1) ?? '').length + 1}: ${problem}: ${remedy}`;
    throw new ConfigError(`${what}, ${reason}`, key, reason);
  };
}

function flagOf(token: Token, text: string | undefined, refuse: Refuse): string {
  const flag = text?.toLowerCase() ?? '';
  if (FLAGS.includes(flag)) return flag;
  return refuse(token, `the login module is not followed by a control flag (${FLAGS.join(', ')})`, FORM);
}

/** The value of `sasl.jaas.config`, as Kafka's JaasConfig and JaasContext read it: one entry. */
export function parseJaasConfig(source: string, key = 'sasl.jaas.config'): JaasEntry {
  const refuse: Refuse = refuser(source, key, key);
  const next = tokenizer(source, 'setting');
  const module = next();
  if (!module.text) refuse(module, 'Login module not specified in JAAS config', FORM);
  const second = next();
  const flag = flagOf(second, second.text, refuse);
  const options = new Map<string, string>();
  for (let name = next(); name.kind !== ';'; name = next()) {
    if (name.kind === 'end') refuse(name, 'JAAS config entry not terminated by semi-colon', ENDING);
    const value = next().kind === '=' ? next().text : undefined;
    if (value === undefined) refuse(name, 'Value not specified for an option in JAAS config', QUOTES);
    if (name.text !== undefined) options.set(name.text, value);
  }
  const more = next();
  if (more.kind !== 'end')
    refuse(more, 'unexpected text after the ; of the login module', 'specify only one module');
  return { module: module.text, flag, options };
}

/** A file as the JDK's ConfigFile reads it; `${name}` in values stands for a system property. */
export function parseJaasFile(
  source: string,
  path: string,
  properties: ReadonlyMap<string, string>,
): JaasSections {
  const refuse: Refuse = refuser(source, `JAAS file ${path}`);
  const next = tokenizer(source, 'file');
  let token = next();
  const take = (): Token => {
    const taken = token;
    token = next();
    return taken;
  };
  const isAt = (kind: string): boolean => token.kind === kind;
  const textOf = ({ kind, text }: Token) => (kind === "'" ? undefined : text);
  const takeText = (what: string, remedy: string): string =>
    textOf(token) === undefined ? refuse(token, `expected ${what}`, remedy) : (take().text ?? '');
  const takeSign = (sign: string, remedy: string): Token =>
    isAt(sign) ? take() : refuse(token, `expected ${sign}`, remedy);

  function entry(): JaasEntry {
    if (token.text === '') refuse(token, 'expected a login module', FORM);
    const module = takeText('a login module or }', `${FORM} and end the section with };`);
    const second = take();
    const flag = flagOf(second, textOf(second), refuse);
    const options = new Map<string, string>();
    while (!isAt(';')) {
      const name = takeText('an option or ;', `end the last option with ; and ${QUOTES}`);
      takeSign('=', QUOTES);
      const place = token;
      const value = expanded(takeText('a value', QUOTES), properties);
      options.set(
        name,
        value ??
          refuse(place, 'the value names a system property that is not set', 'set it with -Dname=value'),
      );
    }
    take();
    return { module, flag, options };
  }

  const sections = new Map<string, JaasEntry[]>();
  while (!isAt('end')) {
    const name = take();
    takeSign('{', 'write each section as NAME { ... };');
    const entries: JaasEntry[] = [];
    while (!isAt('}')) entries.push(entry());
    take();
    takeSign(';', 'end the section with };');
    if (sections.has(name.text ?? '')) refuse(name, 'duplicate section name', 'merge the two sections');
    sections.set(name.text ?? '', entries);
  }
  return new Map([...sections].filter(([name, entries]) => name !== '' && entries.length > 0));
}

/**
 * Follows the JDK's PropertyExpander. Returns undefined if a property is missing or the value expands to
 * nothing.
 */
function expanded(value: string, properties: ReadonlyMap<string, string>): string | undefined {
  let isMissing = false;
  const result = value.replace(
    /\$\{\{.*?(?:\}\}|$)|\$\{([^}]*)(\}|$)/gs,
    (all, name?: string, end?: string) => {
      if (name === undefined || end === '') return all;
      const property = name === '/' ? sep : properties.get(name);
      isMissing ||= property === undefined;
      return property ?? '';
    },
  );
  return isMissing || (result === '' && value !== '') ? undefined : result;
}
