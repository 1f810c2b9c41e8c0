import assert from 'node:assert/strict';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import type { Env } from '../../../../src/env/env.ts';
import type { ClusterSimulation } from '../../../support/kafka/cluster-simulation.ts';
import { CONNECTION } from '../../../support/streams/one-broker.ts';
import type { Input, StreamsCell } from './conditions.ts';
import { STREAM_TOPICS } from './topologies.ts';

type InputRecord = Omit<Input, 'task' | 'timestamp'>;

const POLL_MS = 50;
const COMMIT_INTERVAL_MS = 300;
const MAX_OPEN_MS = 2500;

/**
 * Writes the later records of the topic `left` in transactions, and all other input before them. Either one transaction
 * stays open in all partitions, or overlapping ones slowly write partition 0, whose timestamps therefore lag.
 */
export class OpenTransactions {
  private readonly isLagging: boolean;
  private readonly sim: ClusterSimulation['sim'];
  /** The values of the records outside the transactions that have not reached the operator. */
  private readonly awaited = new Set<string>();
  private unsent: InputRecord[] = [];
  private writer: Producer;
  private nextWriter: Producer;

  constructor({ arrival }: StreamsCell, sim: ClusterSimulation['sim'], env: Env) {
    this.isLagging = arrival === 'lagging transactions';
    this.sim = sim;
    this.writer = new Producer(env, { transactionalId: 'first', ...CONNECTION });
    this.nextWriter = new Producer(env, { transactionalId: 'second', ...CONNECTION });
  }

  /** Writes the committed input with `producer`, and opens the first transaction. */
  async begin(records: readonly InputRecord[], producer: Producer): Promise<void> {
    this.unsent = records
      .slice(records.length / 3)
      .filter(({ topic, partition }) => topic === 'left' && (partition === 0 || !this.isLagging));
    assert.ok(this.unsent.length > 0, 'the cell has records for a transaction');
    const committed = records.filter((record) => !this.unsent.includes(record));
    for (const { topic, value } of committed) if (STREAM_TOPICS.includes(topic)) this.awaited.add(value);
    await producer.sendMany(committed);
    await Promise.all([this.writer.initTransactions(), this.nextWriter.initTransactions()]);
    this.writer.beginTransaction();
    await this.writer.sendMany(this.unsent.splice(0, this.isLagging ? 1 : Infinity));
  }

  recordArrival(value: string): void {
    this.awaited.delete(value);
  }

  /** The time from the instance's start until the committed input has arrived, up to about {@link MAX_OPEN_MS}. */
  async measureStall(isRunning: () => boolean): Promise<number> {
    const { sim } = this;
    while (!isRunning()) await sim.advance(POLL_MS);
    const startMs = sim.nowMs;
    for (let waitedMs = 0; this.awaited.size > 0 && waitedMs < MAX_OPEN_MS; waitedMs += POLL_MS) {
      if (waitedMs % COMMIT_INTERVAL_MS === 0 && this.unsent.length > 0) await this.replaceTransaction();
      await sim.advance(POLL_MS);
    }
    return Math.round(sim.nowMs - startMs);
  }

  /** Writes and commits the rest of the input, after the instance has had time to close windows too early. */
  async commit(): Promise<void> {
    await this.sim.advance(COMMIT_INTERVAL_MS);
    await this.writer.sendMany(this.unsent);
    await this.writer.commitTransaction();
  }

  private async replaceTransaction(): Promise<void> {
    this.nextWriter.beginTransaction();
    await this.nextWriter.sendMany(this.unsent.splice(0, 1));
    await this.writer.commitTransaction();
    [this.writer, this.nextWriter] = [this.nextWriter, this.writer];
  }
}
