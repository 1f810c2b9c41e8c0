import type { Watch, ZooKeeperClient } from '../../clients/index.ts';
import type { Env } from '../../env/env.ts';
import { type CommandLine, describeOptions, type OptionRules, type OptionSpec } from './command-line.ts';
import { ShellError } from './shell-error.ts';

/** The output of a shell command. */
export interface Output {
  /** Prints a line of text on standard output. */
  out(text: string): void;
  /** Prints a line on standard error. */
  err(text: string): void;
  /** Prints the result in JSON mode. */
  result(value: unknown): void;
}

/** The context passed to a shell command. */
export interface CommandContext {
  readonly zk: ZooKeeperClient;
  readonly env: Env;
  readonly output: Output;
  /** The shell's single watcher, so that an event is printed once even if several watches match. */
  readonly watch: Watch;
}

/** A shell command that needs a session. */
export interface Command {
  readonly name: string;
  /** The arguments as shown in the usage. */
  readonly syntax: string;
  readonly rules: OptionRules;
  /** The minimum number of words, including the command name. */
  readonly minWords: number;
  readonly maxWords?: number;
  /** Whether the usage lists the options too. */
  readonly listsOptions?: boolean;
  /** The deprecation message for the `path watch` syntax from before 3.5. */
  readonly oldWatchWord?: string;
  run(context: CommandContext, line: CommandLine): Promise<void>;
}

export function flag(name: string, description: string): OptionSpec {
  return { name, description };
}

export function valued(name: string, description: string): OptionSpec {
  return { name, description, takesValue: true };
}

export function usageOf(command: Command): string {
  const text = `${command.name} ${command.syntax}`;
  return command.listsOptions === true ? `${text}\n${describeOptions(command.rules.options)}` : text;
}

/** Returns the word at `index`, which `minWords` guarantees to exist. */
export function wordAt(line: CommandLine, index: number): string {
  const word = line.words[index];
  if (word === undefined) throw new ShellError(`argument ${index} is missing`);
  return word;
}

const JAVA_INT_MIN = -(2 ** 31);

/** Parses like Java's Integer.parseInt. Returns undefined for invalid text. */
export function parseJavaInt(text: string | undefined): number | undefined {
  const value = Number(text);
  const isInt =
    text !== undefined && /^[+-]?\d+$/.test(text) && value >= JAVA_INT_MIN && value < -JAVA_INT_MIN;
  return isInt ? value : undefined;
}

/** Returns the `-v` version, or -1 for any version. */
export function versionOf(line: CommandLine): number {
  if (!line.has('v')) return -1;
  const version = parseJavaInt(line.value('v'));
  if (version === undefined) throw new ShellError(`For input string: "${line.value('v')}"`);
  return version;
}
