import type { SimRandom } from '../../../src/env/sim/sim-random.ts';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import { buildBatch } from '../../../src/wire/kafka/records/builder.ts';
import { AlterReplicaLogDirs, DeleteRecords, Produce } from '../../support/kafka/pairs.ts';
import { InvariantViolation } from '../invariant.ts';
import { PartitionOperator } from './partition-operator.ts';
import type { Site } from './site.ts';

export const TRIMMED_TOPIC = 'trimmed';
const TARGET = { topic: TRIMMED_TOPIC, partition: 0 };
const TIMEOUT_MS = 3000;

/**
 * Writes to a topic, deletes its older records and moves its replicas between log directories. A deletion that was
 * acknowledged must stay in effect on the leader, and on each follower that was live meanwhile.
 */
export class TrimmedTopic {
  isOver = false;
  readonly counts = { deletions: 0 };
  private readonly site: Site;
  private readonly random: SimRandom;
  private readonly logDirs: readonly string[];
  private readonly operator: PartitionOperator;
  /** By broker, the offset of the last acknowledged deletion that has waited for it. */
  private readonly deletedBelow = new Map<number, number>();
  private endOffset = 0;
  private deletedOffset = 0;

  constructor(site: Site, logDirs: readonly string[]) {
    this.site = site;
    this.random = site.sim.random.branch('trimmed topic');
    this.logDirs = logDirs;
    this.operator = new PartitionOperator(site, TARGET);
  }

  /** Small segments put many log start offsets at a segment's base offset. */
  create(): Promise<void> {
    return this.operator.createTopic(TRIMMED_TOPIC, 1, { 'segment.bytes': '300' });
  }

  async run(): Promise<void> {
    const { site, random } = this;
    while (!this.isOver) {
      await site.route.pause(random.between(0, 400));
      const { leader } = site.stateOf(TARGET);
      if (leader < 0) continue;
      if (random.chance(0.6)) await this.write(leader);
      else if (this.logDirs.length > 1 && random.chance(0.3)) await this.move();
      else await this.deleteRecords(leader);
    }
  }

  /** After every event. */
  check(): void {
    for (const [broker, offset] of this.deletedBelow) {
      const logStart = this.operator.logOf(broker)?.logStartOffset ?? offset;
      if (logStart >= offset) continue;
      throw new InvariantViolation(
        'deleted records do not return',
        `${TRIMMED_TOPIC}-0 starts at ${logStart} on broker ${broker}, after a deletion up to ${offset} was acknowledged`,
      );
    }
  }

  private async write(leader: number): Promise<void> {
    const { epochMs, nowMs } = this.site.sim;
    const record = { key: null, value: Buffer.alloc(30), timestamp: Math.floor(epochMs + nowMs) };
    const records = buildBatch(Array.from({ length: 1 + this.random.below(3) }, () => record));
    const topicData = [{ name: TRIMMED_TOPIC, partitionData: [{ index: 0, records }] }];
    const request = { acks: -1, timeoutMs: TIMEOUT_MS, topicData };
    const response = await this.site.route.call(leader, Produce, 7, request);
    const result = response?.responses[0]?.partitionResponses[0];
    if (result?.errorCode === ErrorCode.NONE) this.endOffset = result.baseOffset + 1;
  }

  private async move(): Promise<void> {
    const path = this.logDirs[this.random.below(this.logDirs.length)] ?? '';
    const dirs = [{ path, topics: [{ name: TRIMMED_TOPIC, partitions: [0] }] }];
    await this.site.route.call(this.site.route.anyBroker(), AlterReplicaLogDirs, 1, { dirs });
  }

  /** Some requests time out at once, and some repeat the last offset. */
  private async deleteRecords(leader: number): Promise<void> {
    const { site, random } = this;
    if (random.chance(0.7)) this.deletedOffset += random.below(this.endOffset - this.deletedOffset + 1);
    const offset = this.deletedOffset;
    const topics = [{ name: TRIMMED_TOPIC, partitions: [{ partitionIndex: 0, offset }] }];
    const timeoutMs = random.chance(0.2) ? 0 : TIMEOUT_MS;
    const before = this.liveReplicas(leader);
    const response = await site.route.call(leader, DeleteRecords, 1, { topics, timeoutMs });
    if (response?.topics[0]?.partitions[0]?.errorCode !== ErrorCode.NONE) return;
    this.counts.deletions++;
    this.deletedBelow.set(leader, offset);
    for (const [broker, epoch] of this.liveReplicas(leader))
      if (before.get(broker) === epoch) this.deletedBelow.set(broker, offset);
  }

  /** The broker epochs of the replicas that are live in the leader's metadata. */
  private liveReplicas(leader: number): Map<number, number> {
    const image = this.operator.server(leader).server?.broker.metadata.image;
    const live = new Map<number, number>();
    for (const id of this.site.stateOf(TARGET).replicas) {
      const epoch = image?.broker(id)?.epoch;
      if (epoch !== undefined) live.set(id, epoch);
    }
    return live;
  }
}
