/** The ways in which people start a program, and what they expect of each. The expectations are those of Apache's programs. */

export interface Way {
  readonly name: string;
  /** The shell line. `program` is the path of the command, and the output goes to the test unless the line redirects it. */
  line(program: string, args: string): string;
  /** It needs one of Streamkeeper's launchers or Apache's scripts, so it does not apply to a bare `java`. */
  readonly needsScript?: boolean;
  /** Only for the programs that have `-daemon`. */
  readonly isDaemon?: boolean;
  /** Runs the unpacked tarball instead of the checkout. */
  readonly isUnpacked?: boolean;
  /** Runs as `nobody` if the test runs as root. With `only`, it is skipped otherwise. */
  readonly otherUser?: 'only' | 'if root';
  /** The working directory and the home directory cannot be written. */
  readonly isReadOnly?: boolean;
  /** The name of a directory that has the package, and is the working directory. */
  readonly directory?: string;
  /** The test cannot see the output. */
  readonly isSilent?: boolean;
  /** What happens once the program serves. */
  readonly event?: 'the terminal closes' | 'the reader of the output exits';
  /** Whether the event stops it cleanly. Otherwise it continues to serve. */
  readonly stops?: boolean;
  readonly onlyBroker?: boolean;
  /** A shell script that replaces the single SIGTERM. It has `$MAINPID` and `$BIN`, and must reach no other server. */
  readonly stopScript?: string;
}

const plain = (program: string, args: string): string => `${program} ${args}`;
const LOGGED = '> "$LOG" 2>&1';
const event = 'the terminal closes';

export const WAYS: readonly Way[] = [
  { name: 'under nohup', line: (program, args) => `nohup ${program} ${args} ${LOGGED}`, event },
  { name: 'directly', line: plain },
  ...['sh', 'bash', 'dash'].map((shell) => ({
    name: `through ${shell}`,
    line: (program: string, args: string) => `${shell} ${program} ${args}`,
    needsScript: true,
  })),
  {
    name: 'through a symbolic link',
    line: (program, args) => `sh -c 'ln -s "$0" link && exec ./link "$@"' ${program} ${args}`,
    needsScript: true,
  },
  {
    name: 'with -daemon',
    line: (program, args) => `${program} -daemon ${args}`,
    needsScript: true,
    isDaemon: true,
    event,
  },
  {
    name: 'as a service with ExecStop',
    // The shell's pid becomes the broker's, and makes its id unique on this machine.
    line: (program, args) =>
      `sh -c 'exec "$@" --override broker.id.generation.enable=false --override broker.id=$((1900000000 + $$))' sh ${program} ${args}`,
    needsScript: true,
    onlyBroker: true,
    stopScript:
      '"$BIN/kafka-server-stop.sh" server.properties --node-id=$((1900000000 + MAINPID)) && { kill $MAINPID; true; }',
  },
  {
    name: 'with a loop that repeats SIGTERM',
    line: plain,
    onlyBroker: true,
    stopScript: 'for try in 1 2 3; do kill $MAINPID || break; sleep 0.001; done',
  },
  ...[false, true].map((isDaemon) => ({
    name: `with ${isDaemon ? '-daemon and ' : ''}its settings from a pipe`,
    // The test finds the process by the directory in the override.
    line: (program: string, args: string) =>
      `${program} ${isDaemon ? '-daemon' : ''} <(cat ${args}) --override log.dirs="$FILES/data"`,
    needsScript: true,
    onlyBroker: true,
    isDaemon,
  })),
  { name: 'under setsid', line: (program, args) => `setsid ${program} ${args}`, event },
  { name: 'in a terminal', line: plain, event, stops: true },
  {
    name: 'in a terminal, with its output in a file',
    line: (program, args) => `${program} ${args} ${LOGGED}`,
    event,
    stops: true,
  },
  {
    name: 'under nohup with STREAMKEEPER_STOP_ON_SIGHUP',
    line: (program, args) => `env STREAMKEEPER_STOP_ON_SIGHUP=1 nohup ${program} ${args} ${LOGGED}`,
    needsScript: true,
    event,
    stops: true,
  },
  { name: 'in a pipeline', line: plain, event: 'the reader of the output exits' },
  {
    name: 'without standard streams',
    line: (program, args) => `${program} ${args} <&- >&- 2>&-`,
    isSilent: true,
  },
  {
    name: 'with an almost empty environment',
    line: (program, args) =>
      `env -i PATH="$MINIMAL_PATH" STREAMKEEPER_RUN_DIR="$STREAMKEEPER_RUN_DIR" ${program} ${args}`,
  },
  {
    name: 'in an unwritable working directory and home',
    line: plain,
    isUnpacked: true,
    isReadOnly: true,
    otherUser: 'if root',
    needsScript: true,
  },
  {
    name: 'with -daemon in an unwritable working directory',
    line: (program, args) => `${program} -daemon ${args}`,
    isUnpacked: true,
    isReadOnly: true,
    otherUser: 'if root',
    needsScript: true,
    isDaemon: true,
  },
  { name: 'as another user', line: plain, isUnpacked: true, otherUser: 'only', needsScript: true },
  {
    name: 'from the unpacked tarball, in a path with spaces and Chinese characters',
    line: (program, args) => `sh ${program} ${args}`,
    isUnpacked: true,
    directory: '消息 队列',
    needsScript: true,
  },
];
