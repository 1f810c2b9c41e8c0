/** Collects the `-D` flags that Apache's scripts and the JVM read from environment variables and files. */

import { errorCodeText, errorMessage } from '../../base/error-message.ts';
import { splitFlags, systemProperties } from '../../base/system-properties.ts';
import type { Disk } from '../../env/disk.ts';
import { textOfFile } from '../../storage/text-file.ts';
import { CliError } from './failure.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

const KAFKA_TOOL = [
  'KAFKA_HEAP_OPTS',
  'KAFKA_JVM_PERFORMANCE_OPTS',
  'KAFKA_GC_LOG_OPTS',
  'KAFKA_JMX_OPTS',
  'KAFKA_LOG4J_OPTS',
  'JAVA_DEBUG_OPTS',
  'KAFKA_OPTS',
];
const ZOOKEEPER_CLIENT = ['CLIENT_JVMFLAGS', 'JVMFLAGS'];

/** The variables that each script puts on Java's command line, in that order. */
export const SCRIPT_VARIABLES = {
  'kafka-run-class': KAFKA_TOOL,
  'kafka-server-start': [...KAFKA_TOOL, 'EXTRA_ARGS'],
  'zookeeper-server-start': [...KAFKA_TOOL, 'EXTRA_ARGS'],
  'zookeeper-shell': [...ZOOKEEPER_CLIENT, ...KAFKA_TOOL],
  zkServer: ['SERVER_JVMFLAGS', 'JVMFLAGS', 'ZOOMAIN'],
  zkCli: ZOOKEEPER_CLIENT,
  streamkeeper: [...KAFKA_TOOL, ...ZOOKEEPER_CLIENT],
} as const;

export type Script = keyof typeof SCRIPT_VARIABLES;

/** Java reads these itself, before and after its command line. Unlike the others, they may contain quotes. */
const BEFORE = ['JAVA_TOOL_OPTIONS', 'JDK_JAVA_OPTIONS'];
const AFTER = '_JAVA_OPTIONS';

const SECURITY_SETTING =
  /(?:^|-D|[\s"'])(?:zookeeper\.[\w.-]*(?:ssl|sasl|auth|acl|secur|super|https|portUnif|admin\.|4lw)|java\.security\.auth|javax\.net\.ssl)/i;

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', f: '\f' };

export function mentionsSecurity(text: string): boolean {
  return SECURITY_SETTING.test(text);
}

/** Returns the variables whose flags reach a script's JVM. Later ones take precedence. */
export function variablesOf(script: Script): string[] {
  return [...BEFORE, ...SCRIPT_VARIABLES[script], AFTER];
}

/** A warning for each variable that would load a Java agent under one of the scripts. */
export function javaAgentWarnings(...scripts: Script[]): string[] {
  return [...new Set(scripts.flatMap(variablesOf))]
    .filter((name) => process.env[name]?.includes('-javaagent:'))
    .map(
      (name) =>
        `-javaagent in ${name} has no effect: there is no JVM. For Prometheus, set streamkeeper.metrics.listener on a broker, or metricsProvider.className on ZooKeeper`,
    );
}

/** The system properties in a script's variables, without those in the files that they name. Never throws. */
export function directProperties(script: Script): Map<string, string> {
  return systemProperties(variablesOf(script).flatMap((name) => splitFlags(process.env[name] ?? '')));
}

/** The system properties that Java would have under a script. Throws CliError where a security setting would be lost. */
export function javaProperties(
  disk: Pick<Disk, 'readFile'>,
  script: Script,
  environment: Environment = process.env,
): Map<string, string> {
  const flags = variablesOf(script).flatMap((name) => {
    if (name === 'JAVA_DEBUG_OPTS' && !environment['KAFKA_DEBUG']) return [];
    const text = environment[name] ?? '';
    const words = BEFORE.includes(name) || name === AFTER ? quotedWords(text) : splitFlags(text);
    return withFiles(disk, words, name, new Set());
  });
  return systemProperties(flags);
}

/**
 * Whether an invalid value of a flag is only a warning, as in Java. It is an error for security settings, and for the flags
 * in `direct`, which were written for this server.
 */
export function isOptionalFlag(direct: string): (name: string, value: string) => boolean {
  const strict = systemProperties(splitFlags(direct));
  return (name, value) => !mentionsSecurity(name) && strict.get(name) !== value;
}

/** Replaces `@file` and `-XX:VMOptionsFile=file` with the flags in the file. Each file is read once. */
function withFiles(
  disk: Pick<Disk, 'readFile'>,
  words: string[],
  where: string,
  seen: Set<string>,
): string[] {
  return words.flatMap((word) => {
    const path = /^(?:@(?!@)|-XX:VMOptionsFile=)(.+)$/.exec(word)?.[1];
    if (path === undefined) {
      const name = /^([^=]*)=/.exec(word)?.[1] ?? '';
      if (word.startsWith('-D') || !mentionsSecurity(name)) return [word];
      throw new CliError(
        `${where} has a security setting that is not a flag: write -Dname=value, without quotes`,
      );
    }
    if (seen.has(path)) return [];
    seen.add(path);
    const text = optionFileText(disk, path, where);
    return withFiles(disk, word.startsWith('@') ? argumentFileWords(text) : quotedWords(text), path, seen);
  });
}

/** A missing file is only a warning. An unreadable file is an error, because it may contain settings. */
function optionFileText(disk: Pick<Disk, 'readFile'>, path: string, where: string): string {
  try {
    return textOfFile(disk.readFile(path));
  } catch (cause) {
    const reason = errorMessage(cause);
    const problem = `${where} names the option file ${path}, which cannot be read (${reason}): correct or remove it`;
    if (errorCodeText(cause) !== 'ENOENT') throw new CliError(problem);
    console.error(problem);
    return '';
  }
}

/** Splits text into words. An unmatched quote is dropped, so that the flags around it still apply. */
function quotedWords(text: string): string[] {
  return (text.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? []).map((word) =>
    word.replace(/"([^"]*)"|'([^']*)'|["']/g, '$1$2'),
  );
}

/**
 * Parses the syntax of `java @file`: comments, and quoted strings with escapes. A quoted string also ends at
 * a line break.
 */
function argumentFileWords(text: string): string[] {
  const quoted = /(["'])((?:\\\r?\n|\\.|(?!\1)[^\\\r\n])*)\1?/g;
  const unescaped = (inner: string): string =>
    inner.replace(/\\(?:\r?\n\s*|(.))/g, (_, char: string = '') => ESCAPES[char] ?? char);
  return (text.match(new RegExp(`#.*|(?:${quoted.source}|[^\\s"'#])+`, 'g')) ?? [])
    .filter((word) => !word.startsWith('#'))
    .map((word) => word.replace(quoted, (_, _quote: string, inner: string) => unescaped(inner)));
}
