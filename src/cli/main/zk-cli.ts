import { join } from 'node:path';
import { isSecurityProperty, loadZooKeeperSecurity } from '../../clients/zookeeper/security-properties.ts';
import type { Env } from '../../env/env.ts';
import { createNodeEnv } from '../../env/node/create-node-env.ts';
import { openTerminal, type Terminal } from '../../env/node/terminal.ts';
import { decodedInteger } from '../../zookeeper/server/config/config-values.ts';
import { CliError, runCommand } from '../common/failure.ts';
import type { Script } from '../common/java-flags.ts';
import { readEnvironment } from '../common/shell-files.ts';
import { reportingUnreachable } from '../common/unreachable.ts';
import { zooKeeperProperties } from '../common/zookeeper-access.ts';
import { unreachableText } from '../doctor/addresses.ts';
import { Shell } from '../zk-shell/shell.ts';

const USAGE = [
  'Usage: zkCli.sh [options] [command]',
  '',
  'Runs one ZooKeeper shell command, or opens the shell. Its help command lists the others.',
  '  -server HOST:PORT           The servers, separated by commas. Default: localhost:2181.',
  '  -timeout MS                 The session timeout. Default: 30000.',
  '  -r                          Accept a read-only server.',
  '  -waitforconnection          Connect before reading commands.',
  '  -client-configuration FILE  Client properties, such as those for TLS.',
  '  --json                      Print one JSON value per command.',
  '',
  'Example: zkCli.sh -server localhost:2181 ls /',
].join('\n');

interface Invocation {
  server: string;
  timeoutMs: number;
  readOnly: boolean;
  waitForConnection: boolean;
  clientConfiguration: string | undefined;
  /** Passed on by `zookeeper-shell.sh`. */
  tlsFile: string | undefined;
  script: Script;
  json: boolean;
  /** The command to run non-interactively. */
  words: readonly string[];
}

/** Parses like ZooKeeperMain: options come first, and unknown ones are skipped. */
function parse(args: readonly string[]): Invocation {
  const invocation: Invocation = {
    server: 'localhost:2181',
    timeoutMs: 30_000,
    readOnly: false,
    waitForConnection: false,
    clientConfiguration: undefined,
    tlsFile: undefined,
    script: 'zkCli',
    json: false,
    words: [],
  };
  const rest = [...args];
  const valueFor = (option: string): string => {
    const value = rest.shift();
    if (value === undefined) throw new CliError(`Error: no argument found for option ${option}`);
    return value;
  };
  for (let arg = rest[0]; arg?.startsWith('-') === true; arg = rest[0]) {
    rest.shift();
    if (arg === '-server') invocation.server = valueFor(arg);
    else if (arg === '-timeout') invocation.timeoutMs = timeoutOf(valueFor(arg));
    else if (arg === '-r') invocation.readOnly = true;
    else if (arg === '-client-configuration') invocation.clientConfiguration = valueFor(arg);
    else if (arg === '-zk-tls-config-file') invocation.tlsFile = valueFor(arg);
    else if (arg === '-zookeeper-shell') invocation.script = 'zookeeper-shell';
    else if (arg === '-waitforconnection') invocation.waitForConnection = true;
    else if (arg === '--json') invocation.json = true;
  }
  return { ...invocation, words: rest };
}

function timeoutOf(text: string): number {
  const timeoutMs = Number(text);
  if (!/^\d+$/.test(text) || timeoutMs < 1 || timeoutMs >= 2 ** 31) {
    throw new CliError(`-timeout ${text}: specify the session timeout in milliseconds, such as 30000`);
  }
  return timeoutMs;
}

/**
 * Collects client properties like Apache's script: from the environment, its shell files and the given files.
 */
function propertiesOf(env: Env, { clientConfiguration, tlsFile, script }: Invocation): Map<string, string> {
  const directory = process.env['ZOOCFGDIR'] ?? 'conf';
  const { environment } = readEnvironment(env.disk, directory, process.env, {
    script,
    isChosen: 'ZOOCFGDIR' in process.env,
    warn: (text) => console.error(text),
    refuse: (text) => {
      throw new CliError(text);
    },
  });
  return zooKeeperProperties(env, {
    script,
    environment,
    file: clientConfiguration,
    tlsFile,
  });
}

/**
 * Returns `jute.maxbuffer`, and warns about unsupported client properties other than those for logging and
 * JMX.
 */
function maxFrameBytesOf(properties: ReadonlyMap<string, string>): number | undefined {
  const ignored = [...properties.keys()].filter(
    (key) => /^zookeeper\.(?!log\.|root\.logger|jmx\.)/.test(key) && !isSecurityProperty(key),
  );
  if (ignored.length > 0) console.error(`known, but without effect here: ${ignored.join(', ')}`);
  const text = properties.get('jute.maxbuffer');
  if (text === undefined) return undefined;
  try {
    return decodedInteger(1024)(text);
  } catch {
    throw new CliError(`jute.maxbuffer=${text}: specify a size of at least 1024 bytes`);
  }
}

/** Writes to standard output and error. Once a terminal is open, it preserves the line being typed. */
function createOutput(json: boolean, terminal: () => Terminal | undefined) {
  const print = (write: () => void) => {
    const open = terminal();
    if (open === undefined) write();
    else open.interrupt(write);
  };
  return {
    out: (text: string) => {
      if (!json) print(() => console.log(text));
    },
    err: (text: string) => print(() => console.error(text)),
    result: (value: unknown) => {
      if (json) print(() => console.log(JSON.stringify(value)));
    },
  };
}

async function converse(shell: Shell, terminal: Terminal): Promise<void> {
  while (!shell.hasQuit) {
    const line = await terminal.readLine(shell.prompt);
    if (line === undefined) break;
    await shell.executeLine(line.trim());
  }
  terminal.close();
}

function historyFile(): string | undefined {
  const home = process.env['HOME'];
  return home === undefined ? undefined : join(home, '.zkCli_history');
}

/** `zkCli.sh`: the ZooKeeper shell, run interactively or for a single command. */
export const finished = runCommand(async () => {
  const args = process.argv.slice(2);
  if (args.length === 1 && args[0] === '--help') {
    console.log(USAGE);
    return 0;
  }
  const invocation = parse(args);
  const nodeEnv = createNodeEnv({ logLevel: 'error' });
  // Report the first connection failure, because a command then fails with an error that has no address or
  // cause.
  const env = reportingUnreachable(
    nodeEnv,
    (address, error) => output.err(unreachableText(address, error)),
    1,
  );
  const properties = propertiesOf(env, invocation);
  const maxFrameBytes = maxFrameBytesOf(properties);
  const security = await loadZooKeeperSecurity(env, properties);
  let terminal: Terminal | undefined;
  const output = createOutput(invocation.json, () => terminal);
  const shell = new Shell({
    env,
    ...invocation,
    ...(maxFrameBytes === undefined ? {} : { maxFrameBytes }),
    security,
    output,
  });
  output.out(`Connecting to ${invocation.server}`);
  await shell.connect();
  try {
    if (invocation.words.length > 0) {
      await shell.execute(invocation.words);
    } else {
      output.out('Welcome to ZooKeeper!');
      terminal = openTerminal({ historyFile: historyFile(), complete: (word) => shell.complete(word) });
      output.out(`JLine support is ${terminal.isInteractive ? 'enabled' : 'disabled'}`);
      await converse(shell, terminal);
    }
  } finally {
    await shell.close();
  }
  return shell.exitCode;
});
