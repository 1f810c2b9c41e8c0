/** Reads the shell files that Apache's zkEnv.sh sources, without running a shell. */
import { join, resolve } from 'node:path';
import { splitFlags, systemProperties } from '../base/system-properties.ts';
import type { Disk } from '../env/disk.ts';
import { textOfFile } from '../storage/text-file.ts';
import { type Environment, mentionsSecurity, type Script, variablesOf } from './java-flags.ts';

const SHELL_FILES = ['zookeeper-env.sh', 'java.env'];
const MAX_SOURCE_DEPTH = 4;

/** Stands in a value for what only a shell can compute, such as a command's output. No variable contains it. */
const UNKNOWN = '\0';
/** A flag that is recognizable although a part of it is unknown. */
const NAMED_FLAG = /^-(?:D[\w.-]+=|X(?!X:VMOptionsFile)[\w:+-]{2}|verbose|javaagent|agent)/;
/** Flags that only add protection, so that they are safe to apply whatever their condition says. */
const PROTECTS =
  /^(?:java\.security\.auth\.login\.config=|zookeeper\.(?:authProvider\.|ssl\.(?:quorum\.)?(?:key|trust)Store\.|(?:sessionRequireClientSASLAuth|client\.secure)=true$))/;

/** One line, or several that quotes or backslashes join. */
const STATEMENT = /(?:(?<!\S)#.*|'[^']*'|"(?:[^"\\]|\\[\s\S])*"|\\[\s\S]|[^\n])+/g;
const SUBSTITUTION = /\$\((?:[^()]|\([^()]*\))*\)|`[^`]*`/;
const WORD_PART = new RegExp(
  String.raw`^(?:'([^']*)'|"((?:${SUBSTITUTION.source}|[^"\\\x60$]|\$(?!\()|\\.)*)"|((?:${SUBSTITUTION.source}|[^'"\s\\\x60|&;<>()]|\\.)+)|(\s+#.*)$)`,
  's',
);
const EXPANSION = new RegExp(
  String.raw`\\(.)|${SUBSTITUTION.source}|\$(?:(\w+)|\{(\w+)(?:(:?)-([^}]*))?\}|\{[^}]*\}|.)`,
  'gs',
);
const COMMAND_START = String.raw`(?:^|[;&|{)]|\b(?:then|else|do)\s)\s*`;
const SOURCE = new RegExp(String.raw`${COMMAND_START}(?:\.|source)\s+((?:"[^"]*"|[^\s;&|])+)`, 'g');
const EVAL = new RegExp(String.raw`${COMMAND_START}eval\s`);
const BLOCK_START = new RegExp(
  String.raw`${COMMAND_START}(?:if|case|for|while|until)\s|(?<!\$)\{(?:\s|$)`,
  'g',
);
const BLOCK_END = /(?:^|;)\s*(?:fi|esac|done|\})(?![\w=])/g;

export interface ShellFileOptions {
  readonly script: Script;
  /** A line is ignored. */
  warn(text: string): void;
  /** A line may hold a security setting and cannot be evaluated. */
  refuse(text: string): void;
}

/** The environment as Apache's scripts have it: the process's own, then the assignments in the shell files. */
export function readEnvironment(
  disk: Disk,
  configDir: string,
  own: Environment,
  options: ShellFileOptions,
): Environment {
  const reader = new ShellReader(disk, { ...own, ZOOCFGDIR: resolve(configDir) }, options);
  for (const path of SHELL_FILES.map((name) => join(configDir, name))) {
    if (disk.stat(path)?.kind === 'file') reader.read(path, 0, false);
  }
  return reader.environment;
}

class ShellReader {
  readonly environment: Record<string, string | undefined>;
  /** The same, with the unknown parts of values marked. */
  private readonly marked: Record<string, string | undefined>;
  private readonly disk: Disk;
  private readonly options: ShellFileOptions;
  private readonly flagVariables: readonly string[];

  constructor(disk: Disk, own: Environment, options: ShellFileOptions) {
    this.disk = disk;
    this.environment = { ...own };
    this.marked = { ...own };
    this.options = options;
    this.flagVariables = variablesOf(options.script);
  }

  read(path: string, depth: number, isConditional: boolean): void {
    const text = textOfFile(this.disk.readFile(path)).replaceAll('\r\n', '\n');
    let openBlocks = isConditional ? 1 : 0;
    for (const match of text.matchAll(STATEMENT)) {
      const line = match[0]
        .replace(/^\s*#.*/s, '')
        .replaceAll('\\\n', '')
        .trim();
      if (/^(?:export\s+[\w\s]+)?$/.test(line)) continue;
      const where = `${path}, line ${text.slice(0, match.index).split('\n').length}`;
      const [, name, append, word = ''] = /^(?:export\s+)?([A-Za-z_]\w*)(\+?)=(.*?)\s*;?$/s.exec(line) ?? [];
      const value =
        name === undefined ? undefined : shellWord(append ? `\${${name}}${word}` : word, this.marked);
      if (name !== undefined && value !== undefined) {
        this.assign(name, value, openBlocks > 0, where, line);
        continue;
      }
      const code = line.replace(/'[^']*'|"(?:[^"\\]|\\.)*"|\s#.*/gs, '');
      this.readCommand(line, where, depth, openBlocks > 0 || !/^(?:\.|source)\s/.test(line));
      openBlocks += (code.match(BLOCK_START)?.length ?? 0) - (code.match(BLOCK_END)?.length ?? 0);
    }
  }

  private assign(name: string, value: string, isConditional: boolean, where: string, line: string): void {
    const before = this.marked[name] ?? '';
    const isForOthers = name.endsWith('_JVMFLAGS') && !this.flagVariables.includes(name);
    if (isConditional && !isForOthers && !onlyAddsProtection(before, value)) this.refuse(where);
    this.marked[name] = value;
    if (!value.includes(UNKNOWN)) {
      this.environment[name] = value;
    } else if (this.flagVariables.includes(name)) {
      const flags = splitFlags(value);
      const unknown = flags.filter((flag) => flag.includes(UNKNOWN));
      if (unknown.some((flag) => !NAMED_FLAG.test(flag) || mentionsSecurity(flag))) this.refuse(where);
      else if (unknown.some((flag) => flag.startsWith('-Dzookeeper.')))
        this.options.warn(`${where}: a -Dzookeeper flag whose value needs a shell is ignored`);
      this.environment[name] = flags.filter((flag) => !unknown.includes(flag)).join(' ');
    } else {
      this.ignore(where, line);
    }
  }

  /** Anything but a single assignment. */
  private readCommand(line: string, where: string, depth: number, isConditional: boolean): void {
    if (EVAL.test(line) || this.mayChangeSecurity(line)) this.refuse(where);
    let hasRead = false;
    for (const [, word = ''] of line.matchAll(SOURCE)) {
      const path = shellWord(word, this.marked, UNKNOWN) ?? UNKNOWN;
      if (path.includes(UNKNOWN) || depth === MAX_SOURCE_DEPTH) {
        this.refuse(where);
      } else if (this.disk.stat(path)?.kind === 'file') {
        this.read(path, depth + 1, isConditional);
        hasRead = true;
      }
    }
    if (!hasRead) this.ignore(where, line);
  }

  /** Whether ignoring the line may lose a security setting, or keep one that the line removes. */
  private mayChangeSecurity(line: string): boolean {
    const assigned = Array.from(line.matchAll(/(?:^|[\s;{])([A-Za-z_]\w*)\+?[=:]/g), ([, name = '']) => name);
    const used = Array.from(line.matchAll(/\$\{?(\w+)/g), ([, name = '']) => name);
    if (assigned.length === 0 && !/\b(?:unset|read)\s/.test(line)) return false;
    const setsFlags = assigned.some((name) => this.flagVariables.includes(name));
    if (mentionsSecurity(line)) return true;
    if (setsFlags && /[="\s](?:\$\(|`|@)|VMOptionsFile/.test(line)) return true;
    // A variable that is only extended keeps its settings; one that is replaced, unset or copied does not.
    const isExtended = (name: string): boolean =>
      line.includes(`${name}+=`) || (assigned.includes(name) && used.includes(name));
    return (line.match(/\w+/g) ?? []).some((name) => {
      const value = Object.hasOwn(this.marked, name) ? (this.marked[name] ?? '') : '';
      return !isExtended(name) && (mentionsSecurity(value) || (setsFlags && value.startsWith(UNKNOWN)));
    });
  }

  private ignore(where: string, line: string): void {
    const shown = /passw|secret|superDigest/i.test(line) ? '' : `: ${line}`;
    this.options.warn(`${where} is no plain NAME=value and is ignored${shown}`);
  }

  private refuse(where: string): void {
    this.options.refuse(
      `${where} may hold a security setting and needs a shell: write plain NAME=value lines without conditions or ` +
        'commands, or export the variable before the start',
    );
  }
}

function onlyAddsProtection(before: string, after: string): boolean {
  const settingsOf = (text: string): Map<string, string> =>
    systemProperties(splitFlags(text).filter(mentionsSecurity));
  const [old, next] = [settingsOf(before), settingsOf(after)];
  return (
    [...old].every(([name, value]) => next.get(name) === value) &&
    [...next].every(([name, value]) => old.has(name) || PROTECTS.test(`${name}=${value}`))
  );
}

/** One shell word with its quotes and variables resolved; undefined if the text is more than one word. */
function shellWord(text: string, variables: Environment, unset = ''): string | undefined {
  let value = '';
  let rest = text;
  while (rest !== '') {
    const part = WORD_PART.exec(rest);
    if (part === null) return undefined;
    const [all, single, double, bare, comment] = part;
    rest = rest.slice(all.length);
    if (comment !== undefined) break;
    value += single ?? expand(double ?? bare ?? '', variables, unset);
  }
  return value;
}

/** `$NAME`, `${NAME}` and `${NAME:-default}`, and escaped characters. */
function expand(text: string, variables: Environment, unset: string): string {
  return text.replace(
    EXPANSION,
    (_, escaped?: string, plain?: string, braced?: string, colon?: string, otherwise?: string) => {
      if (escaped !== undefined) return escaped;
      const name = plain ?? braced;
      if (name === undefined) return UNKNOWN;
      const value = colon === ':' ? variables[name] || undefined : variables[name];
      return value ?? (otherwise === undefined ? unset : expand(otherwise, variables, unset));
    },
  );
}
