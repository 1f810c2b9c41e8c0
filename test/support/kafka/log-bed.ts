import assert from 'node:assert/strict';
import type { Disk } from '../../../src/env/disk.ts';
import type { Log } from '../../../src/env/log.ts';
import type { LogConfig } from '../../../src/kafka/log/common/log-config.ts';
import type { LogManager } from '../../../src/kafka/log/log-manager.ts';
import type { LogManagerOptions } from '../../../src/kafka/log/log-manager-options.ts';
import type { UnifiedLog } from '../../../src/kafka/log/unified-log.ts';
import { batchAt, type RecordBatch } from '../../../src/wire/kafka/records/batch.ts';
import { BreakableDisk } from '../breakable-disk.ts';
import { settle } from '../settle.ts';
import { type TestBatch, testBatch } from './log-batches.ts';
import { type LogEnv, loadedManager, logConfig, logEnv } from './log-env.ts';
import { A } from './replica-bed.ts';

/** The size of a default `testBatch`. */
export const BATCH_BYTES: number = testBatch().length;

export interface RecordingEnv extends LogEnv {
  readonly disks: BreakableDisk;
  readonly logged: Record<'info' | 'warn' | 'error', string[]>;
  /** Advances the clock, and runs the turns that follow. */
  pass(ms?: number): Promise<void>;
}

/** A {@link logEnv} whose disk can fail, and which keeps the lines that are logged. */
export function recordingEnv(): RecordingEnv {
  const env = logEnv();
  const disks = new BreakableDisk(env.disk);
  const logged: RecordingEnv['logged'] = { info: [], warn: [], error: [] };
  const log: Log = {
    trace: () => undefined,
    debug: () => undefined,
    info: (line) => logged.info.push(line),
    warn: (line) => logged.warn.push(line),
    error: (line) => logged.error.push(line),
    child: () => log,
    isEnabled: () => true,
  };
  const pass = async (ms = 0): Promise<void> => {
    env.time.advance(ms);
    for (let turn = 0; turn < 8; turn++) {
      await settle();
      env.time.advance(0);
    }
  };
  return { ...env, disk: disks.disk, disks, log, logged, pass };
}

export interface LogBed {
  readonly env: RecordingEnv;
  readonly manager: LogManager;
  readonly log: UnifiedLog;
}

/** The log `/data/t-0`, with one batch of one record for each leader epoch given. */
export async function logBed(
  epochs: readonly number[] = [],
  config: Partial<LogConfig> = {},
  options: Partial<LogManagerOptions> = {},
): Promise<LogBed> {
  const env = recordingEnv();
  const manager = await loadedManager(env, { configFor: () => logConfig(config), ...options });
  const log = manager.getOrCreate(A, { isNew: true, topicId: undefined });
  for (const epoch of epochs) log.appendAsLeader(testBatch(), epoch);
  await log.writes.settled();
  return { env, manager, log };
}

/** A batch as a leader sends it to a follower. */
export function replicatedBatch(baseOffset: number, leaderEpoch = 0, options: TestBatch = {}): Buffer {
  const bytes = testBatch(options);
  const batch = firstBatch(bytes);
  batch.setBaseOffset(baseOffset);
  batch.setLeaderEpoch(leaderEpoch);
  return bytes;
}

export function firstBatch(bytes: Buffer): RecordBatch {
  const batch = batchAt(bytes, 0);
  assert.ok(batch !== undefined);
  return batch;
}

/** Changes the last byte, so that the last batch has a wrong checksum. */
export function corrupted(bytes: Buffer): Buffer {
  return Buffer.concat([bytes.subarray(0, -1), Buffer.of(bytes.readUInt8(bytes.length - 1) ^ 1)]);
}

export function ioError(code: string): Error {
  return Object.assign(new Error(code), { code });
}

/** Creates a file and its directory. */
export function putFile(disk: Disk, path: string, content: string | Buffer = ''): void {
  disk.makeDirectory(path.slice(0, path.lastIndexOf('/')));
  const file = disk.open(path, 'write');
  file.write([Buffer.from(content)], 0);
  file.close();
}
