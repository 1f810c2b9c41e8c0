import { isDeepStrictEqual } from 'node:util';
import type { AclBinding } from '../clients/kafka/admin/acls.ts';
import type { TopicPartition } from '../clients/kafka/cluster/cluster-metadata.ts';
import { isKafkaError } from '../clients/kafka/common/kafka-error.ts';
import { awaitFetches, awaitRecreated, READ_TIMEOUT_MS } from './clean/backlog.ts';
import { type ClientWatch, logKey } from './clean/client-watch.ts';
import { type GroupState, surveyGroups } from './clean/groups.ts';
import {
  type BaselineTopic,
  captureTopic,
  isCompacted,
  lacksPartitions,
  recreateTopic,
  rewriteRecords,
  surveyTopics,
  type TopicState,
  trimTopic,
} from './clean/topics.ts';
import { captureZnodes, initialZnodes, restoreZnodes, type Znodes } from './clean/znodes.ts';
import { TestTopic } from './cluster/topic.ts';
import type { ClusterGeneration } from './cluster-generation.ts';
import type { Inspector } from './common/inspector.ts';
import type { Layout } from './common/layout.ts';
import type { MachineName } from './common/machines.ts';
import type { Faults } from './faults/faults.ts';
import { TestGroup } from './group.ts';
import type { SecuredBrokers } from './security/secured-brokers.ts';
import { TestBroker, type TestServer, TestZooKeeper } from './servers.ts';

/** Only a commit shows that a prefetched record has been handled, but some consumers commit rarely or never. */
const COMMIT_TIMEOUT_MS = 250;
const SCHEMAS_TOPIC = '_schemas';

interface Baseline {
  readonly topics: ReadonlyMap<string, BaselineTopic>;
  /** The committed offsets of the groups that had no members. */
  readonly offsets: ReadonlyMap<string, readonly (TopicPartition & { readonly offset: number })[]>;
  readonly znodes: Znodes;
  /** Of a secured cluster. Default: those of its options. */
  readonly acls?: readonly AclBinding[] | undefined;
}

export interface SavedBaseline {
  readonly baseline: Baseline;
  readonly cleaned: ReadonlyMap<string, TopicState>;
}

export interface CleanerDependencies {
  readonly layout: Layout;
  readonly watch: ClientWatch;
  readonly faults: Faults;
  needsRestart(server: MachineName): boolean;
  now(): ClusterGeneration;
  secured(): SecuredBrokers | undefined;
  /** Makes the schema registry load its topic again. */
  reloadSchemas(): Promise<void>;
}

/** Returns a running cluster to a baseline, while its clients stay connected. */
export class ClusterCleaner {
  private readonly deps: CleanerDependencies;
  private baseline: Baseline;
  /** The topics as the last cleaning left them. */
  private cleaned: ReadonlyMap<string, TopicState> = new Map();
  /** Once in use between two tests, these stay in use: their consumer may only be reconnecting. */
  private readonly consumedTopics = new Set<string>();
  private readonly lastingGroups = new Set<string>();
  /** The groups that had members when the baseline was set. */
  private baselineGroups: readonly string[] = [];
  private hasWarned = false;

  constructor(deps: CleanerDependencies) {
    this.deps = deps;
    const topics = new Map(deps.layout.topics.map((topic) => [topic.name, { topic, records: [] }]));
    this.baseline = { topics, offsets: new Map(), znodes: initialZnodes(deps.layout) };
  }

  private get inspector(): Inspector {
    return this.deps.now().inspector;
  }

  private get hasBrokers(): boolean {
    return this.deps.layout.brokerIds.length > 0;
  }

  saveBaseline(): SavedBaseline {
    return { baseline: this.baseline, cleaned: this.cleaned };
  }

  restoreBaseline({ baseline, cleaned }: SavedBaseline): void {
    this.baseline = baseline;
    this.cleaned = cleaned;
  }

  /**
   * In each topic of the baseline, the records written after `to` replace those written between `from` and `to`.
   * Returns whether the baseline has changed, in which case the cluster needs cleaning.
   */
  replaceRecords(from: SavedBaseline, to: SavedBaseline): boolean {
    const replaced = new Map<string, BaselineTopic>();
    for (const [name, topic] of this.baseline.topics) {
      const state = to.cleaned.get(name);
      if (name === SCHEMAS_TOPIC || state === undefined || state.id !== topic.id) continue;
      const kept = from.baseline.topics.get(name)?.records ?? [];
      const added = topic.records.filter(
        ({ partition, offset }) => offset >= (state.partitions[partition]?.end ?? 0),
      );
      if (added.length > 0 && topic.records.length > kept.length + added.length)
        replaced.set(name, { ...topic, records: [...kept, ...added] });
    }
    this.baseline = { ...this.baseline, topics: new Map([...this.baseline.topics, ...replaced]) };
    this.cleaned = new Map([...this.cleaned].filter(([name]) => !replaced.has(name)));
    return replaced.size > 0;
  }

  async setBaseline(): Promise<void> {
    const { inspector } = this;
    this.deps.now().keepClients();
    const { layout } = this.deps;
    const znodes = await inspector.inZooKeeper(
      (client) => captureZnodes(client, layout),
      layout.keepProtectedZnodes,
    );
    if (!this.hasBrokers) {
      this.baseline = { ...this.baseline, znodes };
      return;
    }
    const states = await surveyTopics(inspector);
    const topics = await Promise.all([...states.values()].map((state) => captureTopic(inspector, state)));
    const groups = await surveyGroups(inspector);
    this.baselineGroups = groups.flatMap(({ groupId, memberIds }) => (memberIds.length > 0 ? groupId : []));
    const idle = groups
      .filter(({ memberIds, isShareGroup }) => memberIds.length === 0 && !isShareGroup)
      .map(({ groupId }) => groupId);
    const committed = idle.length === 0 ? [] : [...(await inspector.admin.listConsumerGroupOffsets(idle))];
    this.baseline = {
      topics: new Map(topics.map((each) => [each.topic.name, each])),
      offsets: new Map(committed.map(([groupId, offsets]) => [groupId, [...offsets.values()]])),
      znodes,
      acls: this.deps.secured() && (await inspector.admin.describeAcls()),
    };
    this.cleaned = states;
  }

  async clean(): Promise<void> {
    const { layout } = this.deps;
    await this.deps.now().endClients();
    await (this.hasBrokers ? this.cleanKafka() : this.startServers());
    await this.inspector.inZooKeeper(
      (client) => restoreZnodes(client, this.baseline.znodes, layout),
      layout.keepProtectedZnodes,
    );
  }

  private async cleanKafka(): Promise<void> {
    const { now, watch } = this.deps;
    const secured = this.deps.secured();
    await watch.withShortFetches(async () => {
      await this.startServers();
      await secured?.acls.restore(this.inspector, this.baseline.acls ?? secured.initialAcls);
      await this.removeDisconnected();
      await this.awaitConsumers();
    });
    const before = this.cleaned;
    await watch.holding(async () => {
      const groups = await surveyGroups(this.inspector);
      this.noteConsumers(groups);
      await this.deleteGroups(groups);
      now().leaderEpochs.carryOver();
      await this.cleanTopics();
      await this.restoreOffsets();
    });
    await this.awaitConsumersOfRecreated(before);
  }

  private async startServers(): Promise<void> {
    const { now, layout, needsRestart } = this.deps;
    const zookeeperNames = layout.zookeeperIds.map((id): MachineName => ({ role: 'zookeeper', id }));
    const brokerNames = layout.brokerIds.map((id): MachineName => ({ role: 'broker', id }));
    for (const name of [...zookeeperNames, ...brokerNames]) if (needsRestart(name)) now().nodes.kill(name);
    const zookeepers = zookeeperNames.map((name) => new TestZooKeeper(now, name));
    const brokers = brokerNames.map((name) => new TestBroker(now, name));
    const affected = [zookeepers, brokers].map((servers: readonly TestServer[]) =>
      servers.filter(({ isRunning, isPaused, isIsolated }) => !isRunning || isPaused || isIsolated),
    );
    for (const server of affected.flat()) {
      server.heal();
      server.resume();
    }
    // For a running server, `start` only waits until it is back in the cluster.
    for (const servers of affected) await Promise.all(servers.map((server) => server.start()));
    await now().recover();
  }

  /** Removes the members, and aborts the transactions, of clients that are gone. Both would block the next test. */
  private async removeDisconnected(): Promise<void> {
    const { watch, faults } = this.deps;
    const { admin } = this.inspector;
    const groups = await surveyGroups(this.inspector);
    const { open } = watch;
    for (const { groupId: group, memberIds } of groups) {
      for (const memberId of memberIds) {
        const connection = watch.connectionOf(group, memberId);
        if (connection === undefined || open.includes(connection)) continue;
        const wasCutOff = connection.precedesRestart && this.baselineGroups.includes(group);
        const mayReconnect = connection.isExternal && (this.lastingGroups.has(group) || wasCutOff);
        if (!mayReconnect) await faults.expireSession({ group, memberId });
      }
    }
    const abandoned = (await admin.listTransactions({ states: ['Ongoing'] }))
      .map(({ transactionalId }) => transactionalId)
      .filter((id) => !open.some(({ transactionalIds }) => transactionalIds.has(id)));
    if (abandoned.length > 0) await admin.fenceProducers(abandoned);
  }

  /** Lets the consumers finish the previous test's records, so that their results do not reach the next test. */
  private async awaitConsumers(): Promise<void> {
    const { inspector } = this;
    const { groups, unread } = await awaitFetches(inspector, this.deps.watch, this.lastingGroups);
    const reading = groups.filter(({ assigned }) => assigned.length > 0);
    const lags = async (): Promise<[string, number][]> => {
      const all = reading.map(({ groupId }) => new TestGroup(() => inspector, groupId).lag());
      return (await Promise.all(all)).flatMap((lag) => Object.entries(lag));
    };
    if (unread.length === 0) {
      await inspector.waiting.atMost(COMMIT_TIMEOUT_MS, async () =>
        (await lags()).every(([, lag]) => lag === 0),
      );
      return;
    }
    // A consumer that is reconnecting does not fetch, but may have committed everything.
    const known = await lags();
    const isCommitted = (partition: string): boolean => {
      const own = known.filter(([key]) => key === partition);
      return own.length > 0 && own.every(([, lag]) => lag === 0);
    };
    this.warnOfUnread(unread.filter((partition) => !isCommitted(partition)));
  }

  private async awaitConsumersOfRecreated(before: ReadonlyMap<string, TopicState>): Promise<void> {
    const { watch } = this.deps;
    const recreated = [...this.cleaned.values()].filter(
      ({ name, id }) =>
        id !== (before.get(name)?.id ?? id) &&
        this.consumedTopics.has(name) &&
        watch.open.some(({ fetchedTopics }) => fetchedTopics.has(name)),
    );
    if (recreated.length === 0) return;
    const unfetched = await awaitRecreated(this.inspector, watch, recreated);
    if (unfetched.length === 0) return;
    process.emitWarning(
      `a test deleted ${unfetched.join(', ')}, and a connected consumer did not fetch from the new topic within ` +
        `${READ_TIMEOUT_MS} ms, so it may miss records: stop the consumer before you delete its topic`,
    );
  }

  private warnOfUnread(partitions: readonly string[]): void {
    if (this.hasWarned || partitions.length === 0) return;
    this.hasWarned = true;
    const assertion = this.inspector.waiting.notation.name('shouldHaveNoLag');
    process.emitWarning(
      `the test cluster deleted records of ${partitions.join(', ')} that a connected consumer did not read ` +
        `within ${READ_TIMEOUT_MS} ms: end the test with ${assertion}(), or close the consumer`,
    );
  }

  private noteConsumers(groups: readonly GroupState[]): void {
    for (const { groupId, memberIds, assigned } of groups) {
      if (memberIds.length > 0) this.lastingGroups.add(groupId);
      for (const { topic } of assigned) this.consumedTopics.add(topic);
    }
    for (const { fetchedTopics } of this.deps.watch.open)
      for (const topic of fetchedTopics) this.consumedTopics.add(topic);
  }

  private async deleteGroups(groups: readonly GroupState[]): Promise<void> {
    const unused = groups.map(({ groupId }) => groupId).filter((id) => !this.lastingGroups.has(id));
    if (unused.length === 0) return;
    // A coordinator drops a group without members and offsets by itself.
    for (const result of (await this.inspector.admin.deleteGroups(unused).settled()).values())
      if (result !== undefined && !isKafkaError(result, 'GROUP_ID_NOT_FOUND')) throw result;
  }

  private async cleanTopics(): Promise<void> {
    const { inspector, baseline } = this;
    const states = await surveyTopics(inspector);
    const isChanged = (name: string) => !isDeepStrictEqual(states.get(name), this.cleaned.get(name));
    if (isChanged(SCHEMAS_TOPIC)) await this.deps.reloadSchemas();
    const canDelete = this.deps.layout.config['delete.topic.enable'] !== 'false';
    const cleanOne = async (name: string): Promise<void> => {
      const [state, wanted] = [states.get(name), baseline.topics.get(name)];
      // A consumer auto-creates a topic that a test has deleted, with the default number of partitions.
      const staysInUse = this.consumedTopics.has(name) && !lacksPartitions(state, wanted);
      if (state !== undefined && (staysInUse || !canDelete)) return this.trim(state, isChanged(name));
      if (state !== undefined && wanted !== undefined && !isChanged(name)) return;
      if (state !== undefined) await new TestTopic(() => inspector, name).delete();
      if (wanted !== undefined) await recreateTopic(inspector, wanted);
      if (state !== undefined) this.deps.watch.deletedTopics.add(name, state.partitions.length);
    };
    await Promise.all([...new Set([...states.keys(), ...baseline.topics.keys()])].map(cleanOne));
    this.cleaned = await surveyTopics(inspector);
  }

  /** Empties a topic and keeps its offsets, so that consumers' positions stay valid. */
  private async trim(state: TopicState, isChanged: boolean): Promise<void> {
    const wanted = this.baseline.topics.get(state.name);
    // A consumer receives rewritten records again, which is harmless only if they are a table's rows.
    const keepsRecords = isCompacted(state) || !this.consumedTopics.has(state.name);
    if (keepsRecords && wanted !== undefined && !isChanged) return;
    const configs = wanted === undefined ? state.configs : (wanted.topic.configs ?? {});
    await trimTopic(this.inspector, state, configs as TopicState['configs']);
    for (const { partition, end } of state.partitions)
      this.deps.watch.cleanedOffsets.set(logKey(state.id, partition), end);
    if (keepsRecords && wanted !== undefined) await rewriteRecords(this.inspector, wanted);
  }

  private async restoreOffsets(): Promise<void> {
    for (const [groupId, offsets] of this.baseline.offsets) {
      if (this.lastingGroups.has(groupId)) continue;
      const restored = offsets.flatMap(({ topic, partition, offset }) => {
        const [wanted, state] = [this.baseline.topics.get(topic), this.cleaned.get(topic)];
        const range = state?.partitions[partition];
        if (wanted === undefined || range === undefined) return [];
        const isOriginal = state?.id === wanted.id && !this.consumedTopics.has(topic);
        // Rewritten records have no gaps between their offsets.
        const before = wanted.records.filter((each) => each.partition === partition && each.offset < offset);
        return [
          {
            topic,
            partition,
            offset: isOriginal ? offset : Math.min(range.start + before.length, range.end),
          },
        ];
      });
      if (restored.length > 0) await this.inspector.admin.alterConsumerGroupOffsets(groupId, restored);
    }
  }
}
