import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { readAll } from '../../../../src/wire/kafka/records/records.ts';
import type { ClusterSimulation } from '../../../support/kafka/cluster-simulation.ts';
import { keyedBatch } from '../../../support/kafka/compaction.ts';
import {
  ElectLeaders,
  Fetch,
  ListOffsets,
  OffsetCommit,
  OffsetFetch,
  Produce,
} from '../../../support/kafka/pairs.ts';

export const OFFSETS = '__consumer_offsets';
/** The broker that loses files. It is the preferred leader. */
export const VICTIM = 1;
const TIMEOUT_MS = 15_000;
const EARLIEST = -2;

/** A cluster with one partition, as its operator and its clients use it. */
export class Site {
  readonly cluster: ClusterSimulation;
  readonly topic: string;
  /** The keys of records, or the groups that have committed an offset. */
  readonly acknowledged: string[] = [];
  failedWrites = 0;
  exits = 0;
  /** The longest time that a client has waited for a successful request. */
  longestWaitMs = 0;

  constructor(cluster: ClusterSimulation, topic: string) {
    this.cluster = cluster;
    this.topic = topic;
  }

  async start(id: number): Promise<void> {
    const { cluster } = this;
    if (cluster.brokers.has(id)) return;
    const exit = (): void => {
      this.exits += 1;
      cluster.sim.schedule(0, 'a broker exits', () => cluster.kill(id));
    };
    await cluster.startBroker(id, {}, { onFatal: exit }).catch(exit);
  }

  async restart(): Promise<void> {
    await this.cluster.stop(VICTIM);
    await this.start(VICTIM);
  }

  async electPreferred(): Promise<void> {
    await this.cluster.sim.advance(3000);
    const request = { electionType: 0, topicPartitions: null, timeoutMs: 5000 };
    if (this.cluster.brokers.size > 0) await this.cluster.askController(ElectLeaders, 1, request);
    await this.cluster.sim.advance(1000);
  }

  /** Writes a record with a new key, or the first offset of a new group. */
  async write(): Promise<void> {
    const key = `key-${this.acknowledged.length + this.failedWrites}`;
    const isWritten = await (this.topic === OFFSETS ? this.commit(key) : this.produce(key));
    if (isWritten) this.acknowledged.push(key);
    else this.failedWrites += 1;
  }

  produce(key: string, ageMs = 0): Promise<boolean> {
    const { cluster, topic } = this;
    const timestamp = Math.floor(cluster.sim.epochMs + cluster.sim.nowMs - ageMs);
    const partitionData = [
      { index: 0, records: keyedBatch({ records: [[key, 'x'.repeat(40)]], timestamp }) },
    ];
    const request = { acks: -1, timeoutMs: 5000, topicData: [{ name: topic, partitionData }] };
    return this.onLeader(async (leader) => {
      const { responses } = await cluster.ask(leader, Produce, 9, request);
      return responses[0]?.partitionResponses[0]?.errorCode;
    });
  }

  private commit(groupId: string): Promise<boolean> {
    const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '' }];
    const request = { groupId, topics: [{ name: OFFSETS, partitions }] };
    return this.onLeader(async (leader) => {
      const { topics } = await this.cluster.ask(leader, OffsetCommit, 6, request);
      return topics[0]?.partitions[0]?.errorCode;
    });
  }

  /** The number of acknowledged records or offsets that a client cannot read. */
  async countUnreadable(): Promise<number> {
    const found = new Set<string>();
    await this.onLeader((leader) =>
      this.topic === OFFSETS ? this.readOffsets(leader, found) : this.readRecords(leader, found),
    );
    return this.acknowledged.filter((key) => !found.has(key)).length;
  }

  /** The number of acknowledged records or offsets that are not in the victim's segment files. */
  countMissingOnVictim(): number {
    const stored = [...this.cluster.host(VICTIM).disk.tree.files('/kafka')]
      .filter(([path]) => path.startsWith(`/kafka/${this.topic}-0/`) && path.endsWith('.log'))
      .flatMap(([, file]) => {
        const bytes = Buffer.alloc(file.size);
        file.read(bytes, 0);
        return bytes.toString('latin1').match(/key-\d+/g) ?? [];
      });
    return this.acknowledged.filter((key) => !stored.includes(key)).length;
  }

  private async readOffsets(leader: number, found: Set<string>): Promise<number> {
    for (const groupId of this.acknowledged) {
      const { errorCode, topics } = await this.cluster.ask(leader, OffsetFetch, 5, { groupId, topics: null });
      if (errorCode !== ErrorCode.NONE) return errorCode;
      if (topics.length > 0) found.add(groupId);
    }
    return ErrorCode.NONE;
  }

  private async readRecords(leader: number, found: Set<string>): Promise<number | undefined> {
    const { cluster, topic } = this;
    const topics = [{ name: topic, partitions: [{ partitionIndex: 0, timestamp: EARLIEST }] }];
    const start = (await cluster.ask(leader, ListOffsets, 5, { replicaId: -1, topics })).topics[0]
      ?.partitions[0];
    if (start?.errorCode !== ErrorCode.NONE) return start?.errorCode;
    for (let fetchOffset = start.offset; ; ) {
      const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: 1_000_000 }];
      const request = { maxWaitMs: 0, minBytes: 0, topics: [{ topic, partitions }] };
      const result = (await cluster.ask(leader, Fetch, 11, request)).responses[0]?.partitions[0];
      const records = [...readAll(result?.records ?? Buffer.alloc(0))];
      if (records.length === 0) return result?.errorCode;
      for (const { key, offset } of records) {
        found.add(String(key));
        fetchOffset = offset + 1;
      }
    }
  }

  /** Retries a request, which returns an error code. Returns whether it has succeeded in time. */
  private async onLeader(request: (leader: number) => Promise<number | undefined>): Promise<boolean> {
    const { cluster } = this;
    const startedMs = cluster.sim.nowMs;
    const waitedMs = (): number => Math.round(cluster.sim.nowMs - startedMs);
    let isDone = false;
    await cluster.until('the request ends', async () => {
      if (cluster.brokers.size === 0 || waitedMs() > TIMEOUT_MS) return true;
      const leader = (await cluster.partitions(this.topic))[0]?.leader ?? -1;
      isDone = cluster.brokers.has(leader) && (await request(leader)) === ErrorCode.NONE;
      return isDone;
    });
    if (isDone) this.longestWaitMs = Math.max(this.longestWaitMs, waitedMs());
    return isDone;
  }
}
