import { groupBy } from '../../../base/collections.ts';
import { murmur2 } from '../../../base/murmur2.ts';
import type { Admin } from '../admin/admin.ts';
import type { ConfigChange, ConfigChanges } from '../admin/configs.ts';
import { isKafkaError, KafkaError } from '../common/kafka-error.ts';
import { addedBy, type Layout, type Move } from './layout.ts';
import type { Job } from './plan.ts';
import { readTopicConfigs } from './read-layout.ts';
import { coversAll, formatThrottleList, parseThrottleList, type ThrottleList } from './throttle-list.ts';

const SIDES = ['leader', 'follower'] as const;
type Side = (typeof SIDES)[number];
type TopicLists = Readonly<Record<Side, ThrottleList>>;

const rateKey = (side: Side): string => `${side}.replication.throttled.rate`;
const listKey = (side: Side): string => `${side}.replication.throttled.replicas`;

/** Identifies a job by what it is asked to do, so that a repeated command has the same id. */
function idOf(job: Job): number {
  const subjects = job.kind === 'drain' ? job.brokers.map(String) : (job.topics ?? []);
  const factor = job.kind === 'set-replication-factor' ? job.factor : null;
  const leadersOnly = job.kind === 'rebalance' && job.leadersOnly === true;
  return murmur2(Buffer.from(JSON.stringify([job.kind, subjects.toSorted(), factor, leadersOnly]))) >>> 1;
}

/**
 * The replication throttle (KIP-73) of a job, including what a killed run has left. The topics' lists record
 * which rates belong to the job, so they are written before the rates and cleared after them.
 */
export class Throttle {
  /** Whether a different job has set the throttle that was found. That job may still be running. */
  isOfAnotherJob = false;
  private readonly admin: Admin;
  private readonly jobId: number;
  private readonly warn: (text: string) => void;
  /** The topics that have entries of the job. */
  private readonly topics = new Set<string>();
  /** The brokers that have a rate of the job. */
  private readonly rates: Readonly<Record<Side, Set<number>>> = { leader: new Set(), follower: new Set() };
  private readonly inherited = new Map<string, readonly string[]>();

  private constructor(admin: Admin, job: Job, warn: (text: string) => void) {
    this.admin = admin;
    this.jobId = idOf(job);
    this.warn = warn;
  }

  /** Reads the throttle of an earlier run, if there is one. */
  static async read(admin: Admin, job: Job, layout: Layout, warn: (text: string) => void): Promise<Throttle> {
    const throttle = new Throttle(admin, job, warn);
    for (const [topic, lists] of await throttle.readLists(layout.partitions.map(({ topic }) => topic))) {
      for (const side of SIDES) {
        const { jobEntries, jobRates, jobId } = lists[side];
        if (jobId !== undefined && jobId !== throttle.jobId) throttle.isOfAnotherJob = true;
        if (jobEntries.length + jobRates.length > 0) throttle.topics.add(topic);
        for (const id of jobRates) throttle.rates[side].add(id);
      }
      throttle.inherited.set(topic, lists.follower.jobEntries);
    }
    return throttle;
  }

  /** Whether an earlier run has throttled this move. */
  isInherited(move: Move): boolean {
    return addedBy(move).some((id) => this.inherited.get(move.topic)?.includes(`${move.partition}:${id}`));
  }

  /** Limits the rate at which each broker sends and fetches the copies that the moves need. */
  async set(moves: readonly Move[], bytesPerSecond: number, running: Layout['racks']): Promise<void> {
    const copies = moves.filter((move) => addedBy(move).length > 0);
    const brokers = [...new Set(copies.flatMap(({ from, to }) => [...from, ...to]))];
    await this.claimRates(brokers.filter((id) => running.has(id)));
    const byTopic = groupBy(copies, ({ topic }) => topic);
    const lists = await this.readLists([...byTopic.keys()]);
    for (const topic of lists.keys()) this.topics.add(topic);
    for (const side of SIDES) {
      if (this.rates[side].size === 0 || lists.size === 0) continue;
      if (![...lists.values()].every((ofTopic) => coversAll(ofTopic[side]))) continue;
      this.warn(`${listKey(side)} is *, so if this process is killed, remove ${rateKey(side)} yourself`);
    }
    await this.writeLists(lists, (topic, side) =>
      (byTopic.get(topic) ?? []).flatMap((move) =>
        (side === 'leader' ? move.from : addedBy(move)).map((id) => `${move.partition}:${id}`),
      ),
    );
    const value = String(bytesPerSecond);
    await this.admin.incrementalAlterConfigs(
      this.rateChanges((name) => ({ name, operation: 'SET', value })).filter(({ name }) =>
        running.has(Number(name)),
      ),
    );
  }

  /** Removes the throttle. The rate of a broker that is offline stays recorded for the next run. */
  async remove(): Promise<void> {
    const changes = this.rateChanges((name) => ({ name, operation: 'DELETE' }));
    if (changes.length + this.topics.size === 0) return;
    const running = new Set((await this.admin.describeCluster()).brokers.map(({ id }) => id));
    await this.admin.incrementalAlterConfigs(changes.filter(({ name }) => running.has(Number(name))));
    for (const side of SIDES) for (const id of running) this.rates[side].delete(id);
    await this.writeLists(await this.readLists([...this.topics]), () => []);
    this.topics.clear();
    for (const { name } of changes.filter((change) => !running.has(Number(change.name)))) {
      this.warn(`broker ${name} is offline and keeps its throttle rate: repeat the command when it is back`);
    }
  }

  /** Adds the rates that the user has not set to those of the job. */
  private async claimRates(brokers: readonly number[]): Promise<void> {
    const resources = brokers.map((id) => ({ type: 'BROKER' as const, name: String(id) }));
    for (const { name, entries } of (await this.admin.describeConfigs(resources)).values()) {
      const id = Number(name);
      for (const side of SIDES) {
        const own = entries.find(
          (entry) => entry.name === rateKey(side) && entry.source === 'DYNAMIC_BROKER_CONFIG',
        );
        if (own === undefined) this.rates[side].add(id);
        else if (!this.rates[side].has(id)) {
          this.warn(
            `broker ${id} keeps its own ${own.name}=${own.value}, which applies instead of the throttle`,
          );
        }
      }
    }
  }

  private rateChanges(change: (name: string) => ConfigChange): ConfigChanges[] {
    return [...new Set([...this.rates.leader, ...this.rates.follower])].map((id) => ({
      type: 'BROKER',
      name: String(id),
      changes: SIDES.filter((side) => this.rates[side].has(id)).map((side) => change(rateKey(side))),
    }));
  }

  private async readLists(topics: readonly string[]): Promise<Map<string, TopicLists>> {
    const configs = await readTopicConfigs(this.admin, [...new Set(topics)], SIDES.map(listKey));
    return new Map(
      [...configs].map(([topic, entries]) => {
        const list = (side: Side): ThrottleList =>
          parseThrottleList(entries.find(({ name }) => name === listKey(side))?.value ?? '');
        return [topic, { leader: list('leader'), follower: list('follower') }];
      }),
    );
  }

  private async writeLists(
    lists: ReadonlyMap<string, TopicLists>,
    entriesOf: (topic: string, side: Side) => readonly string[],
  ): Promise<void> {
    const resources = [...lists].map(([topic, ofTopic]) => ({
      type: 'TOPIC' as const,
      name: topic,
      changes: SIDES.map((side): ConfigChange => {
        const name = listKey(side);
        const value = formatThrottleList({
          userEntries: ofTopic[side].userEntries,
          jobEntries: [...new Set(entriesOf(topic, side))],
          jobRates: [...this.rates[side]],
          jobId: this.jobId,
        });
        return value === '' ? { name, operation: 'DELETE' } : { name, operation: 'SET', value };
      }),
    }));
    for (const outcome of (await this.admin.incrementalAlterConfigs(resources).settled()).values()) {
      if (outcome instanceof KafkaError && !isKafkaError(outcome, 'UNKNOWN_TOPIC_OR_PARTITION'))
        throw outcome;
    }
  }
}
