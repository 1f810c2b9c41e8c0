import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createWriteStream } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Writable } from 'node:stream';
import type { Command } from './private-network.ts';

/** Each client has a producer, a consumer, and a topic and a group of its name. */
export const CLIENTS: readonly string[] = ['java', 'librdkafka', 'native', 'transactional', 'facade'];
export const PARTITIONS: readonly number[] = [0, 1, 2];

/**
 * Runs the client programs. A program sends each line of its input to every partition, and prints
 * `CLIENT acknowledged PARTITION VALUE`, `CLIENT read PARTITION VALUE` or `CLIENT failed ERROR`.
 */
export class Traffic {
  /** Records as `CLIENT PARTITION VALUE`. */
  readonly acknowledged = new Set<string>();
  readonly errors = new Set<string>();
  private readonly read = new Set<string>();
  /** By `CLIENT PARTITION`, the reads that were newer than all before them. A value is the time of its send. */
  private readonly progress = new Map<string, { sentMs: number; readMs: number }[]>();
  private readonly inputs: Writable[] = [];
  private readonly intervalMs: number;
  private readonly timer: NodeJS.Timeout;

  constructor(intervalMs: number) {
    this.intervalMs = intervalMs;
    this.timer = setInterval(() => {
      for (const input of this.inputs) input.write(`${Math.round(performance.now())}\n`);
    }, intervalMs);
  }

  /** The number of acknowledged records that their consumer has not received. */
  get unread(): number {
    return [...this.acknowledged].filter((record) => !this.read.has(record)).length;
  }

  start(name: string, [program, ...args]: Command, variables: Record<string, string>): void {
    const child = spawn(program, args, { env: { PATH: process.env.PATH, ...variables } });
    const log = child.stderr.pipe(createWriteStream(`${name}-clients.log`));
    log.on('close', () => assert.fail(`the ${name} clients have exited`));
    createInterface(child.stdout).on('line', (line) => this.note(line));
    this.inputs.push(child.stdin);
  }

  stopSending(): void {
    clearInterval(this.timer);
  }

  /** Whether each client has read from each partition a record that was sent after this time. */
  flowsSince(timeMs: number): boolean {
    return CLIENTS.every((client) =>
      PARTITIONS.every(
        (partition) => (this.progress.get(`${client} ${partition}`)?.at(-1)?.sentMs ?? 0) > timeMs,
      ),
    );
  }

  /** The longest time from when a record was due until the client read it, or a later one from its partition. */
  outageMs(client: string, sinceMs: number): number {
    const delays = PARTITIONS.flatMap((partition) =>
      (this.progress.get(`${client} ${partition}`) ?? []).map(({ sentMs }, at, reads) => {
        const nextDueMs = Math.max(sentMs + this.intervalMs, sinceMs);
        return (reads[at + 1]?.readMs ?? performance.now()) - nextDueMs;
      }),
    );
    return Math.max(0, ...delays);
  }

  private note(line: string): void {
    const [client, kind, ...rest] = line.split(' ');
    const subject = [client, ...rest].join(' ');
    if (kind === 'failed') this.errors.add(subject);
    else if (kind === 'acknowledged') this.acknowledged.add(subject);
    else {
      assert.equal(kind, 'read', `a client printed an unexpected line: ${line}`);
      this.read.add(subject);
      const [key, sentMs] = [`${client} ${rest[0]}`, Number(rest[1])];
      const reads = this.progress.get(key) ?? [];
      if (sentMs > (reads.at(-1)?.sentMs ?? 0))
        this.progress.set(key, [...reads, { sentMs, readMs: performance.now() }]);
    }
  }
}
