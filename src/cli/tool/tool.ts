import { describeFailure, prepareProcess } from '../common/failure.ts';
import { KAFKA_VERSION } from '../common/kafka-version.ts';
import { streamsOf, type ToolEnv } from '../common/tool-env.ts';
import { JavaError } from '../java/java-error.ts';
import { helpText } from '../jopt/help-text.ts';
import { OptionError } from '../jopt/option-error.ts';
import type { OptionSet } from '../jopt/option-set.ts';
import type { OptionSpecs } from '../jopt/option-spec.ts';
import { parseOptions } from '../jopt/parse-options.ts';

/** Exits a tool immediately, with the output and exit code of Apache's tool. */
export class ToolExit extends Error {
  override name = 'ToolExit';
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;

  constructor(exitCode: number, output: { readonly stdout?: string; readonly stderr?: string } = {}) {
    super(`exit code ${exitCode}`);
    this.exitCode = exitCode;
    this.stdout = output.stdout ?? '';
    this.stderr = output.stderr ?? '';
  }
}

/**
 * Creates the exit for a usage error: the message, the option table and exit code 1
 * (`CommandLineUtils.printUsageAndExit`).
 */
export function usageExit(specs: OptionSpecs, message: string): ToolExit {
  return new ToolExit(1, { stderr: `${message}\n${helpText(specs)}` });
}

/** Creates the exit for `--version`. */
export function versionExit(): ToolExit {
  return new ToolExit(0, { stdout: `${KAFKA_VERSION}\n` });
}

/**
 * Parses a command line and handles `--help`, `--version` and an empty argument list. `purpose` is printed
 * above the option table. Throws {@link ToolExit} and OptionError.
 */
export function parseToolArgs<Specs extends OptionSpecs>(
  specs: Specs,
  purpose: string,
  args: readonly string[],
  env?: ToolEnv,
): OptionSet<keyof Specs & string> {
  // Blog software turns `--` into a dash, and Apache's tools then ignore the option.
  for (const arg of args) {
    const [dashed, name = ''] = /^[–—]-?([\w.-]+)/.exec(arg) ?? [];
    if (Object.hasOwn(specs, name))
      streamsOf(env).err(`${dashed} starts with a dash instead of two hyphens: write --${name}`);
  }
  const options = parseOptions<OptionSpecs>(specs, args);
  if (args.length === 0 || options.has('help')) throw usageExit(specs, purpose);
  if (options.has('version')) throw versionExit();
  return options as OptionSet<keyof Specs & string>;
}

/** Like {@link parseToolArgs}, for the tools that print an option error above the option table. */
export function parseOrExitWithUsage<Specs extends OptionSpecs>(
  specs: Specs,
  purpose: string,
  args: readonly string[],
  env?: ToolEnv,
): OptionSet<keyof Specs & string> {
  try {
    return parseToolArgs(specs, purpose, args, env);
  } catch (error) {
    if (error instanceof OptionError) throw usageExit(specs, error.message);
    throw error;
  }
}

/**
 * Exits with the usage if all of `used` are combined with one of `forbidden`
 * (`CommandLineUtils.checkInvalidArgsSet`).
 */
export function forbidBesideAll<Name extends string>(
  specs: OptionSpecs,
  options: OptionSet<Name>,
  used: readonly Name[],
  forbidden: { readonly names: readonly Name[]; readonly remark?: string },
): void {
  if (!used.every((name) => options.has(name))) return;
  for (const name of forbidden.names) {
    if (options.has(name)) {
      const combination = `[${used.map(inMessage).join(', ')}]`;
      const message = `Remove --${name} or one of ${combination}: they conflict`;
      throw usageExit(specs, message + (forbidden.remark ?? ''));
    }
  }
}

/** Formats an option for messages, as Java prints its list of names. */
const inMessage = (name: string) => `[${name}]`;

/** Exits with the usage when one of the options is missing (`CommandLineUtils.checkRequiredArgs`). */
export function requireOptions<Name extends string>(
  specs: OptionSpecs,
  options: OptionSet<Name>,
  names: readonly Name[],
): void {
  for (const name of names) {
    if (!options.has(name)) throw usageExit(specs, `Missing required argument "${inMessage(name)}"`);
  }
}

/**
 * Exits with the usage if `used` is combined with one of `forbidden` (`CommandLineUtils.checkInvalidArgs`).
 */
export function forbidBeside<Name extends string>(
  specs: OptionSpecs,
  options: OptionSet<Name>,
  used: Name,
  forbidden: readonly Name[],
): void {
  if (!options.has(used)) return;
  for (const name of forbidden) {
    if (options.has(name)) {
      const message = `--${used} conflicts with --${name}: remove one of them`;
      throw usageExit(specs, message);
    }
  }
}

/** Formats an error that a tool did not handle, without the final newline. */
export type FailureText = (error: JavaError, args: readonly string[]) => string;

/** The JVM's output for an uncaught exception. All three formats omit stack frames. */
export const uncaught = (error: JavaError): string => `Exception in thread "main" ${error.toTrace()}`;

/** The message, then the stack trace. */
export const messageAndTrace = (error: JavaError): string => `${error.message}\n${error.toTrace()}\n`;

/** The message alone. */
export const messageOnly = (error: JavaError): string => error.message;

/** A tool that also runs in the lab's terminal. Without `env`, it uses this process. */
export interface Tool {
  main(args: readonly string[], env?: ToolEnv): Promise<number | undefined>;
  readonly failure: FailureText;
}

/** Runs a tool with this process's arguments and sets the exit code (default 0). */
export async function runTool(main: Tool['main'], failure: FailureText): Promise<void> {
  prepareProcess();
  const args = process.argv.slice(2);
  try {
    process.exitCode = (await main(args)) ?? 0;
  } catch (error) {
    const { stdout, stderr, exitCode } = await exitFor(error, failure, args);
    if (stdout !== '') process.stdout.write(stdout);
    process.stderr.write(stderr);
    process.exitCode = exitCode;
  }
}

/** The exit of a tool that has thrown. `failure` formats errors with a Java class. Others are bugs or system errors. */
export async function exitFor(
  error: unknown,
  failure: FailureText,
  args: readonly string[],
): Promise<ToolExit> {
  if (error instanceof ToolExit) return error;
  // Imported late, so that the clients are not loaded just for error handling.
  const { asJavaError } = await import('../java/kafka-failure.ts');
  const known = asJavaError(error);
  return new ToolExit(1, {
    stderr: `${known instanceof JavaError ? failure(known, args) : describeFailure(error)}\n`,
  });
}
