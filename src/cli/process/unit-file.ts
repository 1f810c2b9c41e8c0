import { posix } from 'node:path';
import { CliError } from '../common/failure.ts';

export const STATE_DIRECTORY = '/var/lib/streamkeeper';
export const START_SCRIPTS = { zookeeper: 'zkServer.sh', kafka: 'kafka-server-start.sh' } as const;

export interface Service {
  readonly server: keyof typeof START_SCRIPTS;
  /** The absolute path of the configuration file. */
  readonly file: string;
  readonly user: string;
  /** The directories of Streamkeeper's commands and of Node. */
  readonly directories: readonly string[];
}

/** The text of a server's systemd unit. */
export function unitFile({ server, file, user, directories }: Service): string {
  const unusable = directories.find((directory) => directory.includes(':'));
  if (unusable !== undefined) throw new CliError(`${unusable} has a colon, so it cannot be on PATH: move it`);
  const path = [...new Set([...directories, '/usr/local/bin', '/usr/bin', '/bin'])].join(':');
  const isBroker = server === 'kafka';
  // With --config, the script also reads java.env and zookeeper-env.sh beside the file.
  const args = isBroker ? [file] : ['--config', posix.dirname(file), 'start-foreground', file];
  const command = [START_SCRIPTS[server], ...args].map((word) => quoted(word).split('$').join('$$'));
  return `# Printed by streamkeeper systemd-unit. See "Run as a service" in docs/operations/running.md.
[Unit]
Description=Streamkeeper ${isBroker ? 'Kafka broker' : 'ZooKeeper server'}
Wants=network-online.target
After=network-online.target
# On a host with both servers, the broker starts after ZooKeeper and stops before it.
${isBroker ? 'After=streamkeeper-zookeeper' : 'Before=streamkeeper-kafka'}.service

[Service]
Type=exec
User=${user}
# systemd creates ${STATE_DIRECTORY} for this user. Relative paths in the configuration start there.
StateDirectory=streamkeeper
StateDirectoryMode=0700
WorkingDirectory=${STATE_DIRECTORY}
UMask=0077
Environment=${quoted(`PATH=${path}`)}
ExecStart=/usr/bin/env ${command.join(' ')}
# A clean shutdown ${isBroker ? 'moves the leaders to other brokers, and flushes the logs' : 'waits for the disk'}.
TimeoutStopSec=180
Restart=on-failure
RestartSec=5
LimitNOFILE=100000

[Install]
WantedBy=multi-user.target
`;
}

/** A word of a unit's setting. systemd reads JSON's escapes within quotes, and expands `%`. */
function quoted(word: string): string {
  return /^[\w@+=:,./-]+$/.test(word) ? word : JSON.stringify(word).replaceAll('%', '%%');
}
