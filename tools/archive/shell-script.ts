/** The archive's `.sh` files. Node does not read them, so users can add the lines that tutorials add to Apache's. */
import { SCRIPT_VARIABLES } from '../../src/cli/common/java-flags.ts';

/** Apache's scripts use these variables themselves, so tutorials set them without `export`. */
const KAFKA_VARIABLES = [...SCRIPT_VARIABLES['kafka-server-start'], 'KAFKA_DEBUG', 'LOG_DIR'];
const ZOOKEEPER_VARIABLES = [
  ...new Set([...SCRIPT_VARIABLES.zkServer, ...SCRIPT_VARIABLES.zkCli]),
  'ZOOCFG',
  'ZOOCFGDIR',
  'ZOOPIDFILE',
  'ZOO_DATADIR_AUTOCREATE_DISABLE',
  'ZOO_LOG_DIR',
];

const BIN = `\${self%/*}`;
const HOME = `\${self%/*/*}`;

interface Parts {
  /** Sets the variables that the user's lines can use, as Apache's script does. */
  readonly start: string;
  readonly exported: readonly string[];
  readonly commandLine: string;
}

/** As in Apache Kafka, each of Kafka's scripts runs through `kafka-run-class.sh`, so that a line there reaches them all. */
function partsOf(command: string): Parts {
  if (command.startsWith('zk'))
    return {
      start: `ZOOBINDIR=${BIN}`,
      exported: ZOOKEEPER_VARIABLES,
      commandLine: `"${HOME}/node" "${BIN}/${command}"`,
    };
  if (command === 'kafka-run-class')
    return {
      start: `base_dir=${HOME}
streamkeeper_command=${command}
if [ "\${1-}" = --streamkeeper-command ]; then streamkeeper_command=$2; shift 2; fi`,
      exported: KAFKA_VARIABLES,
      commandLine: `"${HOME}/node" "${BIN}/$streamkeeper_command"`,
    };
  return {
    start: `base_dir=${BIN}`,
    exported: KAFKA_VARIABLES,
    commandLine: `"${BIN}/kafka-run-class.sh" --streamkeeper-command ${command}`,
  };
}

/** The script of a command such as `kafka-topics`. Its own lines also run in `sh`, but users' lines may need bash. */
export function shellScript(command: string): string {
  const { start, exported, commandLine } = partsOf(command);
  return `#!/bin/bash
self=$(command -p readlink -f -- "\${BASH_SOURCE:-$0}") || exit
if [ ! -f "${BIN}/${command}" ]; then
  echo "$self is outside its installation. Use a symbolic link to bin/${command}.sh instead of a copy." >&2
  exit 1
fi
${start}
export ${exported.join(' ')}
# Add your lines above. Nothing after the next line runs.
exec ${commandLine} "$@"
`;
}
