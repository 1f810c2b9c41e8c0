/**
 * Runs Streamkeeper's servers for one test JVM (see `Host.java`). Reads one JSON request per line, and writes one
 * response per line. The servers of all tests share this process, so that a cluster starts in a fraction of a second.
 * An uncaught error ends this process and the JVM, which fails the run.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { createInterface } from 'node:readline';
import { kafkaOperations } from './kafka.ts';
import { kafkaStateOperations } from './kafka-state.ts';
import { allowOwnPortsOnly } from './own-ports-only.ts';
import { type Operations, serverOperations } from './servers.ts';
import { zooKeeperOperations } from './zookeeper.ts';

const operations: Operations = {
  ...serverOperations,
  ...zooKeeperOperations,
  ...kafkaOperations,
  ...kafkaStateOperations,
};

/** No test cuts the power, so syncing would only cost time. */
function disableSyncs(): void {
  const sync = (_fd: number, done: (error: null) => void): void => void setImmediate(done, null);
  Object.assign(fs, { fsync: sync, fdatasync: sync, fsyncSync() {}, fdatasyncSync() {} });
  for (const name of ['open', 'openSync'] as const) {
    const open = fs[name] as (...args: unknown[]) => unknown;
    const openUnsynced = (path: unknown, flags: unknown, ...rest: unknown[]): unknown =>
      open(path, typeof flags === 'number' ? flags & ~fs.constants.O_DSYNC : flags, ...rest);
    Object.assign(fs, { [name]: openUnsynced });
  }
  syncBuiltinESMExports();
}

function toJson(_key: string, value: unknown): unknown {
  if (value instanceof Map) return Object.fromEntries(value);
  return typeof value === 'bigint' ? Number(value) : value;
}

async function respond(line: string): Promise<void> {
  const request: { id: number; op: string } = JSON.parse(line);
  const { id, op } = request;
  try {
    const operation = operations[op];
    if (operation === undefined) throw new Error(`the host has no operation ${op}`);
    console.log(JSON.stringify({ id, value: (await operation(request as never)) ?? null }, toJson));
  } catch (error) {
    console.log(JSON.stringify({ id, error: String(error) }));
  }
}

allowOwnPortsOnly(Number(process.env.FIRST_PORT), Number(process.env.PORT_COUNT));
disableSyncs();
createInterface({ input: process.stdin })
  .on('line', respond)
  .on('close', () => process.exit(0));
