import { allowClosedOutput } from '../../env/node/standard-output.ts';

/** An error that the user can fix. It is printed as one line without a stack trace, with exit code 1. */
export class CliError extends Error {
  override name = 'CliError';
}

/** Errors whose message states the problem and the remedy. Any other error of ours is a bug. */
const EXPECTED: ReadonlySet<string> = new Set([
  'AddressTakenError',
  'BrokerIdTakenError',
  'CheckpointError',
  'CliError',
  'ConfigChangedError',
  'ConfigError',
  'ConnectStringError',
  'ElectionPortError',
  'LogDirectoryError',
  'MetaPropertiesError',
  'PersistenceError',
  'PropertiesError',
  'StartError',
  'ZooKeeperConfigError',
]);

/** Remedies for system errors that can occur at startup, by error code. */
const REMEDIES: Readonly<Record<string, string>> = {
  EACCES: 'give this user the right, or name another place',
  EADDRINUSE: 'the port is taken: stop the program that has it, or choose another port',
  EADDRNOTAVAIL: 'this machine has no such address: name one of its own',
  EDQUOT: 'the quota of this user is used up: free some space, or name another place',
  EISDIR: 'a directory is where a file should be: name a file',
  EMFILE: 'too many open files: raise the limit (ulimit -n)',
  ENAMETOOLONG: 'the path is too long: name another place',
  ENOENT: 'there is no such place: check the path',
  ENOSPC: 'the disk is full: free some space, or name another place',
  ENOTDIR: 'a file is where a directory should be: move it away, or name another place',
  ENOTFOUND: 'no such host is known: check the name',
  EPERM: 'give this user the right, or name another place',
  EROFS: 'the file system is read-only: name another place',
};

/**
 * Runs a command and sets its exit code. An error is printed as one line on standard error and exits with 1,
 * or with the code that `exitCodes` has for its name.
 */
export async function runCommand(
  command: () => Promise<number>,
  exitCodes: Readonly<Record<string, number>> = {},
): Promise<void> {
  allowClosedOutput(endUnprinted);
  try {
    process.exitCode = await command();
  } catch (error) {
    console.error(describeFailure(error));
    process.exitCode = (error instanceof Error ? exitCodes[error.name] : undefined) ?? 1;
  }
}

/** Exits if output cannot be written, as on a full disk, so that the result is not silently incomplete. */
export function endUnprinted(error: Error): void {
  console.error(`the output cannot be written: ${describeFailure(error)}`);
  process.exit(1);
}

/** Formats an error as one line with a remedy. A bug keeps its stack trace. */
export function describeFailure(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (EXPECTED.has(error.name)) return error.message;
  if (error.name === 'ZooKeeperError') {
    if (/^(NOAUTH|SESSIONCLOSEDREQUIRESASLAUTH)/.test(error.message)) {
      return `${error.message}: log in to ZooKeeper as one who may, by the JAAS section Client or a certificate`;
    }
    const isLost = /^(CONNECTIONLOSS|SESSIONEXPIRED)/.test(error.message);
    return isLost ? `${error.message}: check the address, and that ZooKeeper runs there` : error.message;
  }
  const remedy = 'code' in error ? REMEDIES[String(error.code)] : undefined;
  return remedy === undefined ? (error.stack ?? error.message) : `${error.message}: ${remedy}`;
}
