import type { SimDisk } from '../../../../src/env/sim/sim-disk.ts';
import type { SimRandom } from '../../../../src/env/sim/sim-random.ts';
import { batchesOf } from '../../../../src/wire/kafka/records/batch.ts';
import { topicPartitionKey } from '../../../../src/wire/kafka/topic-partition.ts';
import {
  BLOCK_DAMAGES,
  type BlockDamage,
  damageBlock,
  makeUnreadable,
} from '../../../support/damage-block.ts';
import { removeTree } from '../../../support/kafka/lose-log.ts';
import { pick } from '../../clients/draw.ts';
import { InvariantViolation } from '../../invariant.ts';
import { OFFSETS_TOPIC } from '../cluster/shape.ts';
import { PartitionOperator, RETRY_MS, STEP_MS } from '../partition-operator.ts';
import type { Site } from '../site.ts';
import { type Contents, RECORD_OR_ERROR, type Reading } from './contents.ts';
import { GroupContents } from './group-contents.ts';
import { TopicContents } from './topic-contents.ts';

const TOPIC = 'damaged';
/** The position of the length in a batch. */
const LENGTH_AT = 8;
/** Longer than the default `log.cleaner.backoff.ms`, which the single broker has. */
const CLEANER_MS = 16_000;
const COPY_MS = 3000;

const SUBJECTS = ['a topic', 'a compacted topic', 'the offsets topic'] as const;
const MOMENTS = [
  'while its broker runs',
  'while its broker is stopped',
  'before its broker is killed',
] as const;

const READ_FAILURES = [undefined, undefined, 'for a while', 'for good'] as const;

export interface DamagePlan {
  readonly random: SimRandom;
  readonly damage: BlockDamage | 'EIO';
  readonly subject: (typeof SUBJECTS)[number];
  readonly moment: (typeof MOMENTS)[number];
  /** How long the leader's disk fails all reads, before the damage. */
  readonly readFailure: (typeof READ_FAILURES)[number];
}

/** Undefined for a run without damage. */
export function drawDamage(random: SimRandom): DamagePlan | undefined {
  if (!random.chance(0.4)) return undefined;
  return {
    random,
    damage: pick(random, [...BLOCK_DAMAGES, 'EIO'] as const),
    subject: pick(random, SUBJECTS),
    moment: pick(random, MOMENTS),
    readFailure: pick(random, READ_FAILURES),
  };
}

/** A suffix for the description of a run. */
export function describeDamage(plan: DamagePlan | undefined): string {
  if (plan === undefined) return '';
  const reads = plan.readFailure === undefined ? '' : `; all reads fail ${plan.readFailure}`;
  return `${reads}; damage (${plan.damage}) in ${plan.subject} ${plan.moment}`;
}

/**
 * The last phase of a run: one flushed block of one replica is damaged. Readers get every acknowledged record or
 * an error. In a cluster the operator then follows the remedy, after which they get every record.
 */
export class DamagedReplica {
  /** The reads of the damaged replica that ended with an error. */
  errors = 0;
  private readonly site: Site;
  private readonly plan: DamagePlan;
  private readonly operator: PartitionOperator;
  private readonly contents: Contents;
  /** The other partition of the same topic. */
  private readonly neighbor: Contents;
  private readonly isReplicated: boolean;
  /** Multiplies the segment size and the writes. EIO affects a whole page, and a segment should have several. */
  private readonly scale: number;

  constructor(site: Site, plan: DamagePlan) {
    const { random, subject } = plan;
    const contentsOf = (partition: number): Contents =>
      subject === 'the offsets topic'
        ? new GroupContents(site, random, partition, TOPIC)
        : new TopicContents(site, random, { topic: TOPIC, partition }, subject === 'a compacted topic');
    this.site = site;
    this.plan = plan;
    this.contents = contentsOf(0);
    this.neighbor = contentsOf(1);
    this.operator = new PartitionOperator(site, this.contents.target);
    this.scale = plan.damage === 'EIO' ? 4 : 1;
    this.isReplicated = site.brokers.length > 1;
  }

  async play(): Promise<void> {
    const { site, contents, neighbor } = this;
    const { random, subject, moment } = this.plan;
    const { target } = contents;
    await this.createTopic();
    await this.append(neighbor, 3);
    await this.append(contents, this.scale * (30 + random.below(30)));
    await this.operator.awaitFullIsr();
    const [victim = 0, ...others] = site.stateOf(target).replicas;
    // Without an election, a restart leaves the victim as a follower.
    const leads = random.chance(0.8);
    this.requireNoReport();
    if (this.plan.readFailure !== undefined) await this.failAllReads(victim);
    const damagedOffset = await this.whileWriting(async () => {
      const offset = await this.strike(victim);
      if (leads) await this.operator.elect(victim);
      return offset;
    });
    await this.checkDamaged(victim, damagedOffset);

    // New segments give the cleaner work. The damaged replica may refuse them.
    for (let left = 20 * this.scale; left > 0 && (await contents.write()); ) left--;
    if (subject !== 'a topic') await site.sim.advance(this.isReplicated ? COPY_MS : CLEANER_MS);
    await this.checkDamaged(victim, damagedOffset);
    if (moment === 'while its broker runs') {
      // So far, the broker may have served everything from memory.
      await this.operator.stop(victim);
      await this.operator.start(victim);
      if (leads) await this.operator.elect(victim);
      await this.checkDamaged(victim, damagedOffset);
    }
    await this.append(neighbor, 3);
    await this.requireAll(neighbor, 'damage leaves other partitions working');
    if (!this.isReplicated) return;

    const [copier, intact] = others;
    if (copier !== undefined && intact !== undefined && random.chance(0.5))
      await this.checkCopy(copier, intact);
    await this.operator.require('an intact replica is in sync', () =>
      site.stateOf(target).isr.some((id) => id !== victim),
    );
    await this.whileWriting(async () => {
      await this.replace(victim);
      await this.operator.awaitFullIsr();
    });
    await this.append(contents, 1);
    for (const broker of [...others, victim]) {
      await this.operator.elect(broker);
      await this.operator.require(
        `broker ${broker} leads after the remedy`,
        () => site.stateOf(target).leader === broker,
      );
      await this.requireAll(contents, 'every record is read after the remedy');
    }
    this.requireNoReport();
  }

  /** The disk still takes writes, so only readers notice. They must get every record without an operator. */
  private async failAllReads(victim: number): Promise<void> {
    const { site, operator, contents } = this;
    const restart = async (): Promise<void> => {
      await operator.stop(victim);
      await operator.start(victim);
      await operator.awaitFullIsr();
    };
    // After a restart, no record is in the broker's memory.
    await restart();
    const { disk, directory } = this.placeOf(victim);
    const { unreadableDevices } = disk.faults;
    unreadableDevices.add(directory.slice(0, directory.lastIndexOf('/')));
    await operator.elect(victim);
    await contents.read(site.stateOf(contents.target).leader);
    await site.sim.advance(this.plan.random.between(0, COPY_MS));
    if (this.plan.readFailure === 'for a while' || !this.isReplicated) unreadableDevices.clear();
    await this.requireAll(contents, 'every record is read although a disk has failed its reads');
    unreadableDevices.clear();
    await restart();
  }

  /** Clients keep writing to both partitions during the action. Every acknowledged write must be readable later. */
  private async whileWriting<T>(action: () => Promise<T>): Promise<T> {
    const { random } = this.plan;
    let isOver = false;
    const write = async (contents: Contents): Promise<void> => {
      while (!isOver) {
        await contents.write();
        await this.site.route.pause(random.between(0, 60));
      }
    };
    const acting = action().finally(() => {
      isOver = true;
    });
    const [result] = await Promise.all([acting, write(this.contents), write(this.neighbor)]);
    return result;
  }

  /** Damages a block, and returns the offset of the first batch that it touches. */
  private async strike(victim: number): Promise<number> {
    const { random, moment, damage } = this.plan;
    const { disk, directory } = this.placeOf(victim);
    const isKilled = moment === 'before its broker is killed';
    const segments = () =>
      disk.tree
        .list(directory)
        .filter((name) => name.endsWith('.log'))
        .sort();
    // Recovery may cut the log from the segment with the recovery point on, and only other replicas can make up for
    // that. It refuses an unreadable block there, as loading does at the ends of the last segment.
    const sparesEnd = damage === 'EIO' || (isKilled && !this.isReplicated);
    let lastAtStop = segments().at(-1) ?? '';
    const candidates = () =>
      segments()
        .filter((name) => !sparesEnd || name < lastAtStop)
        .flatMap((name) => disk.tree.file(`${directory}/${name}`) ?? [])
        .filter(({ isSynced, size }) => isSynced && size > 0);
    // A clean stop flushes all segments, and checkpoints the recovery point.
    if (moment !== 'while its broker runs' || candidates().length === 0) {
      await this.operator.stop(victim);
      lastAtStop = segments().at(-1) ?? '';
    }
    if (moment !== 'while its broker is stopped') await this.operator.start(victim);
    await this.operator.require('a segment is flushed', () => candidates().length > 0);
    const file = pick(random, candidates());
    const bytes = Buffer.alloc(file.size);
    file.read(bytes, 0);
    const batches = batchesOf(bytes);
    const position = pick(random, batches).start + LENGTH_AT;
    const { from } =
      damage === 'EIO' ? makeUnreadable(file, position) : damageBlock(file, position, damage, random);
    if (isKilled) this.operator.server(victim).kill();
    await this.operator.start(victim);
    return batches.find(({ end }) => end > from)?.baseOffset ?? 0;
  }

  private async checkDamaged(victim: number, damagedOffset: number): Promise<void> {
    const { outcome } = await this.readUntil(this.contents, victim, RECORD_OR_ERROR, () => true);
    if (outcome === 'error') this.errors++;
    const isFarEnough = ({ stoppedAt = damagedOffset }: Reading): boolean => stoppedAt >= damagedOffset;
    await this.readUntil(this.contents, victim, 'the records before the damage are read', isFarEnough);
    const { server, failures, lastError } = this.operator.server(victim);
    if (
      server === undefined ||
      [...(server.broker.replicas?.allPartitions() ?? [])].some(({ isOffline }) => isOffline)
    )
      throw new InvariantViolation(
        'damage takes no directory offline',
        `broker ${victim} is down or has offline replicas, after ${failures} failures: ${String(lastError)}`,
      );
  }

  /** A follower fetches the whole partition, usually from the damaged replica. It may join the ISR only with every record. */
  private async checkCopy(copier: number, intact: number): Promise<void> {
    const { site, contents } = this;
    if (!site.stateOf(contents.target).isr.includes(intact)) return;
    await this.replace(copier);
    await site.sim.advance(COPY_MS);
    if (!site.stateOf(contents.target).isr.includes(copier)) return;
    await this.operator.elect(copier);
    await this.requireAll(contents, RECORD_OR_ERROR, copier);
  }

  /** Before the damage, this also covers the logs that the run's other faults have hit. */
  private requireNoReport(): void {
    for (const { name, server } of this.site.brokers) {
      for (const { topicPartition, localLog } of server?.broker.replicas?.allPartitions() ?? []) {
        if (localLog?.damage === undefined) continue;
        throw new InvariantViolation(
          'an intact replica is not reported as damaged',
          `${topicPartitionKey(topicPartition)} on ${name}: ${JSON.stringify(localLog.damage)}`,
        );
      }
    }
  }

  private async requireAll(contents: Contents, invariant: string, broker?: number): Promise<void> {
    await this.readUntil(contents, broker, invariant, ({ outcome }) => outcome === 'complete');
  }

  /** Retries while a broker loads or catches up. Without `broker`, reads from the leader. */
  private async readUntil(
    contents: Contents,
    broker: number | undefined,
    invariant: string,
    isEnough: (reading: Reading) => boolean,
  ): Promise<Reading> {
    const { sim } = this.site;
    for (const deadlineMs = sim.nowMs + STEP_MS; ; await sim.advance(RETRY_MS)) {
      const state = this.site.stateOf(contents.target);
      const reading = await contents.read(broker ?? state.leader);
      if (reading.outcome !== 'early end' && isEnough(reading)) return reading;
      if (sim.nowMs < deadlineMs) continue;
      const where = `${topicPartitionKey(contents.target)} on broker ${broker ?? state.leader}`;
      throw new InvariantViolation(invariant, `${where}: ${JSON.stringify({ ...reading, ...state })}`);
    }
  }

  /** The documented remedy. */
  private async replace(broker: number): Promise<void> {
    // A damaged replica is offline while it hands over its leadership.
    await this.operator.require(
      `broker ${broker} has its log`,
      () => this.operator.logOf(broker) !== undefined,
    );
    const { disk, directory } = this.placeOf(broker);
    await this.operator.stop(broker);
    removeTree(disk, directory);
    await this.operator.start(broker);
  }

  private async createTopic(): Promise<void> {
    const { subject } = this.plan;
    const smallSegments = { 'segment.bytes': String(2048 * this.scale) };
    await this.operator.createTopic(TOPIC, 2, {
      ...smallSegments,
      'retention.ms': '-1',
      'cleanup.policy': subject === 'a compacted topic' ? 'compact' : 'delete',
      'min.cleanable.dirty.ratio': '0.1',
    });
    if (subject === 'the offsets topic') await this.operator.configure('topic', OFFSETS_TOPIC, smallSegments);
  }

  private async append(contents: Contents, count: number): Promise<void> {
    for (let left = count; left > 0; left--)
      await this.operator.require(`${topicPartitionKey(contents.target)} accepts writes`, () =>
        contents.write(),
      );
  }

  private placeOf(broker: number): { disk: SimDisk; directory: string } {
    const path = this.operator.logOf(broker)?.cleanable.segments.active.path('.log');
    if (path === undefined)
      throw new InvariantViolation('damage takes no directory offline', `broker ${broker} has no log`);
    return { disk: this.operator.server(broker).host.disk, directory: path.slice(0, path.lastIndexOf('/')) };
  }
}
