import { reworded } from './reworded.ts';
import { withoutHelp } from './without-help.ts';

/** An Apache command, with command lines that it handles without a broker. */
export interface CommandTexts {
  readonly command: string;
  readonly mainClass: string;
  /** Of 4.3: 3.9 does not have the command. */
  readonly isNew?: true;
  /** In addition to the cases common to all commands. */
  readonly cases: readonly (readonly string[])[];
}

/** The result of a command line, without the parts that vary between runs. */
export interface CommandOutput {
  readonly args: readonly string[];
  readonly exitCode: number | null;
  readonly stdout: readonly string[];
  readonly stderr: readonly string[];
}

/**
 * Output lines without the parts that cannot match: Java stack frames, log timestamps, Apache's random names,
 * client log lines (failed connections, errors in responses), the loggers' own messages, and help.
 */
export function comparableLines(text: string, args: readonly string[]): string[] {
  const stable = text
    .replace(/^\tat .*\n|^\t\.\.\. \d+ more\n/gm, '')
    .replace(/^\[?\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}\]? /gm, '')
    .replace(/^WARN .*\(org\.apache\.kafka\.clients\.NetworkClient\)\n/gm, '')
    .replace(/^ERROR .*\(org\.apache\.kafka\.clients\.admin\.internals\.\w+\)\n/gm, '')
    .replace(/^SLF4J: .*\n|^\S+ main ERROR Reconfiguration failed: .*\n/gm, '')
    .replace(/perf-consumer-\d+\)? */g, 'perf-consumer-N');
  return withoutHelp(stable, args).split('\n');
}

/** The {@link comparableLines} that our command must print, given the output of Apache's. */
export function expectedLines(apacheText: string, args: readonly string[]): string[] {
  return comparableLines(apacheText, args).map(reworded);
}
