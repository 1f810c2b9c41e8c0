/** A command of Apache's with command lines that it answers by itself, without a broker. */
export interface CommandTexts {
  readonly command: string;
  readonly mainClass: string;
  /** Of 4.3: 3.9 does not have the command. */
  readonly isNew?: true;
  /** Besides those that every command is asked. */
  readonly cases: readonly (readonly string[])[];
}

/** How a command answered a command line, without what differs from run to run. */
export interface CommandAnswer {
  readonly args: readonly string[];
  readonly exitCode: number | null;
  readonly stdout: readonly string[];
  readonly stderr: readonly string[];
}

/**
 * Output as lines without what cannot be equal: stack frames of Java, times in front of log lines, names that Apache
 * draws at random, what its clients log beside the tool (a connection that fails, an error in an answer), and what
 * its loggers say of themselves.
 */
export function comparableLines(text: string): string[] {
  return text
    .replace(/^\tat .*\n|^\t\.\.\. \d+ more\n/gm, '')
    .replace(/^\[?\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}\]? /gm, '')
    .replace(/^WARN .*\(org\.apache\.kafka\.clients\.NetworkClient\)\n/gm, '')
    .replace(/^ERROR .*\(org\.apache\.kafka\.clients\.admin\.internals\.\w+\)\n/gm, '')
    .replace(/^SLF4J: .*\n|^\S+ main ERROR Reconfiguration failed: .*\n/gm, '')
    .replace(/perf-consumer-\d+\)? */g, 'perf-consumer-N')
    .split('\n');
}
