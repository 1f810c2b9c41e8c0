import type { CommandName } from '../tool/introductions.ts';

/** A flag of a command that Apache's tools parse with argparse4j. */
export interface ArgSpec {
  /**
   * Includes the hyphens, as in `['--config', '-c']`. The first flag appears in the usage, and the first long
   * flag names the value.
   */
  readonly flags: readonly [string, ...string[]];
  readonly help: string;
  /** The value's name in the help text. Default: the flag name in uppercase. */
  readonly metavar?: string;
  readonly required?: true;
  /**
   * `many` takes one or more values, `each` may be repeated, and `flag` takes none. Default: one value, and
   * the last one wins.
   */
  readonly takes?: 'flag' | 'many' | 'each' | 'help' | 'version';
  readonly type?: 'Short' | 'Integer' | 'Long' | 'Double';
  readonly defaultValue?: string;
  readonly choices?: readonly string[];
  /** The name of the flag's mutually exclusive group in {@link ArgParserSpec.groups}. */
  readonly group?: string;
  readonly hidden?: true;
}

/** A group of mutually exclusive flags. */
export interface ArgGroup {
  readonly required?: true;
}

export interface ArgParserSpec {
  /** In help text order. `-h` is prepended. */
  readonly args: readonly ArgSpec[];
  readonly groups?: Readonly<Record<string, ArgGroup>>;
}

/** The subcommands of a command, such as `describe`. */
export interface ArgCommands {
  /** The placeholder for the subcommand in the usage. Default: the list of subcommands. */
  readonly metavar?: string;
  readonly verbs: Readonly<Record<string, ArgParserSpec & { readonly help: string }>>;
}

export interface ArgToolSpec extends ArgParserSpec {
  /** Selects the summary and examples in the help. */
  readonly command: CommandName;
  /** The command name shown in the usage and in errors. */
  readonly prog: string;
  readonly commands?: ArgCommands;
  /** The output of `--version`. */
  readonly version?: string;
  /** Exit code of `--help`. Default 1, as in most of Apache's tools. */
  readonly helpExitCode?: number;
}

const HELP: ArgSpec = { flags: ['-h', '--help'], help: 'Show this help.', takes: 'help' };

/** Returns all flags of a parser, starting with `-h`. */
export function argsOf(spec: ArgParserSpec): readonly ArgSpec[] {
  return [HELP, ...spec.args];
}

/** Returns the key of a flag's value: the first long flag without its hyphens. */
export function destOf({ flags }: ArgSpec): string {
  const long = flags.find((flag) => flag.startsWith('--')) ?? flags[0];
  return long.replace(/^-+/, '');
}

export function metavarOf(arg: ArgSpec): string {
  return arg.metavar ?? destOf(arg).replaceAll('-', '_').toUpperCase();
}

/** Whether a flag is followed by a value. */
export function hasValue({ takes }: ArgSpec): boolean {
  return takes === undefined || takes === 'many' || takes === 'each';
}
