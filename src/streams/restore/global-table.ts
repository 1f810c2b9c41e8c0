import { Condition } from '../../base/condition.ts';
import { RefusalLog } from '../../base/refusal-log.ts';
import type { Env } from '../../env/env.ts';
import type { PreparedTopics } from '../assignment/internal-topics.ts';
import { StreamsError } from '../core/errors.ts';
import type { Subtopology } from '../core/model.ts';
import type { InputRecord } from '../core/record.ts';
import type { InternalSerde } from '../core/state-serdes.ts';
import { changelogTopic, type StateStore } from '../core/store.ts';
import type { MemoryBudget, PendingWrites } from '../state/memory-budget.ts';
import type { Storage, TaskStorage } from '../state/storage.ts';
import type { TaskOptions } from '../task/options.ts';
import { Task } from '../task/task.ts';
import type { ChangelogReader, Restoration } from './changelog-reader.ts';

export interface GlobalTableOptions {
  readonly topics: PreparedTopics;
  readonly storage: Storage;
  readonly memory: MemoryBudget;
  readonly changelogs: ChangelogReader;
  readonly task: Pick<TaskOptions, 'applicationId' | 'processing' | 'backOff'>;
  /** The current number of partitions. */
  partitionCount(topic: string): Promise<number>;
}

/** A table that each instance has in full. It follows all partitions of its topic, outside the group. */
export class GlobalTable implements PendingWrites {
  private readonly env: Env;
  private readonly options: GlobalTableOptions;
  private readonly subtopology: Subtopology;
  private readonly topic: string;
  private readonly storageId: string;
  private readonly woken: Condition;
  private restorations: Restoration[] = [];
  private current: { readonly task: Task; readonly storage: TaskStorage } | undefined;
  private checkpoints = new Map<string, number>();
  private partitions = 0;
  /** `invalid`: the stored state must be deleted. */
  private state: 'loading' | 'loaded' | 'invalid' = 'loading';
  private isApplying = false;
  private isClosed = false;

  constructor(env: Env, subtopology: Subtopology, options: GlobalTableOptions) {
    this.env = env;
    this.options = options;
    this.subtopology = subtopology;
    this.topic = subtopology.nodes.find((node) => node.kind === 'source')?.topic ?? '';
    this.storageId = `global-${subtopology.stores[0]?.name}`;
    this.woken = new Condition(env.timers);
    options.memory.holders.add(this);
  }

  get pendingBytes(): number {
    return this.current?.storage.uncommittedBytes ?? 0;
  }

  /** Undefined until the table is loaded, and for the store of another table. */
  store(name: string): StateStore | undefined {
    return this.state === 'loaded' ? this.current?.task.stores.get(name)?.store : undefined;
  }

  /** Reads the topic to its end, from the stored state if that is still valid. */
  async load(): Promise<void> {
    while (!this.isClosed) {
      await this.open();
      if (this.state === 'loading') await this.catchUp();
      if (this.state === 'loading') {
        this.state = 'loaded';
        return;
      }
      await this.release();
    }
  }

  /** Resolves once the table has the records that were committed before the call, also in new partitions. */
  async catchUp(): Promise<void> {
    const count = await this.options.partitionCount(this.topic);
    if (this.isClosed || this.state === 'invalid') return;
    if (count > this.partitions) this.follow(count);
    await Promise.all(this.restorations.map((restoration) => restoration.catchUp()));
    await this.storeRestored();
  }

  async close(): Promise<void> {
    this.isClosed = true;
    await this.release();
  }

  private async open(): Promise<void> {
    const storage = await this.options.storage.open(this.storageId);
    if (this.isClosed) return storage.close();
    const warnings = new RefusalLog(this.env);
    const task = new Task({
      ...this.options.task,
      subtopology: this.subtopology,
      partition: 0,
      cacheEntries: 0,
      collector: {
        // Every instance reads the record at every start, so its dead letter would be written many times.
        send: () => warnings.warn(`the global table of ${this.topic} has skipped a record that failed`, {}),
        partitionCount: () => 1,
      },
      wallClock: () => this.env.clock.nowMs(),
      warn: (text, fields) => warnings.warn(text, fields),
      debug: (text, fields) => this.env.log.debug(text, fields),
      openBytes: ({ name }) => storage.bytes(name),
      globalStore: () => undefined,
      wake: () => this.woken.notifyAll(),
    });
    task.start([]);
    this.current = { task, storage };
    this.checkpoints = new Map(storage.offsets);
    this.partitions = 0;
    const isOwn = [...storage.offsets.keys()].every((key) => key.startsWith(this.checkpointKey('')));
    this.state = isOwn && this.keepsKeySchema() ? 'loading' : 'invalid';
  }

  /** Notes the id of the key's schema beside the offsets. Keys that were stored with another would not be found. */
  private keepsKeySchema(): boolean {
    const [store] = this.subtopology.stores;
    const topic = changelogTopic(this.options.task.applicationId, store?.name ?? '');
    const id = (store?.keySerde as InternalSerde | undefined)?.stateSchemas?.keyIdOf(topic);
    const name = this.checkpointKey('key-schema');
    const stored = this.checkpoints.get(name) ?? id;
    if (id !== undefined) this.checkpoints.set(name, id);
    return stored === id;
  }

  private follow(count: number): void {
    const added = Array.from({ length: count - this.partitions }, (_, index) => this.partitions + index);
    this.partitions = count;
    const targets = added.map((partition) => ({
      topic: this.topic,
      partition,
      checkpoint: this.checkpoints.get(this.checkpointKey(partition)),
      restore: (records: readonly InputRecord[]) => this.apply(records),
      clear: () => this.invalidate(),
    }));
    this.restorations.push(this.options.changelogs.follow(targets));
  }

  private async apply(records: readonly InputRecord[]): Promise<void> {
    const last = records.at(-1);
    if (this.current === undefined || last === undefined) return;
    const { task } = this.current;
    // It stays set after an error, so that the storage keeps its last consistent state.
    this.isApplying = true;
    task.add(this.topic, records);
    while (task.buffered(this.topic) > 0) {
      if (task.process(records.length) === 0) await this.woken.wait();
      if (this.current?.task !== task) return;
    }
    this.isApplying = false;
    this.checkpoints.set(this.checkpointKey(last.partition), last.offset + 1);
    const { memory } = this.options;
    if (this.pendingBytes > 0 && memory.isFull) await memory.storeRestored();
  }

  /** Tasks cannot join with a table that is being reloaded, so a loaded table stops the instance. */
  private invalidate(): void {
    const wasLoaded = this.state === 'loaded';
    this.state = 'invalid';
    for (const restoration of this.restorations) restoration.stop();
    if (!wasLoaded) return;
    const message = `the topic ${this.topic} of a global table was truncated or recreated: restart the instance to reload it`;
    throw new StreamsError('INVALID_STATE', message);
  }

  async storeRestored(): Promise<void> {
    if (this.state !== 'invalid' && !this.isApplying)
      await this.current?.storage.commit(new Map(this.checkpoints));
  }

  private async release(): Promise<void> {
    const { current } = this;
    if (current === undefined) return;
    for (const restoration of this.restorations.splice(0)) restoration.stop();
    const stored = this.storeRestored();
    this.current = undefined;
    this.isApplying = false;
    current.task.close();
    this.woken.notifyAll();
    await stored.finally(() => current.storage.close());
    if (this.state === 'invalid') await this.options.storage.remove(this.storageId);
  }

  /** It includes the topic id, because a recreated topic has other offsets. */
  private checkpointKey(partition: number | '' | 'key-schema'): string {
    return `${this.topic} ${this.options.topics.topicIds.get(this.topic)} ${partition}`;
  }
}
