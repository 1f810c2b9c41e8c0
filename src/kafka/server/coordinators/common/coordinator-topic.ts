import type { ZkStores } from '../../../zk/stores.ts';

/**
 * Tracks the partition count of a coordinator's topic, which determines where a group or transactional id is
 * stored. An existing topic takes precedence over the configuration. The count is fixed until the topic is
 * deleted, because groups would lose their offsets if it changed. Apache's `GroupMetadataManager` (3.9) reads
 * it once per process, so most groups have no coordinator if the topic is recreated with fewer partitions.
 */
export class CoordinatorTopic {
  readonly name: string;
  private readonly topics: Pick<ZkStores['topics'], 'assignment'>;
  private readonly configured: () => number;
  private known: number | undefined;

  constructor(name: string, topics: Pick<ZkStores['topics'], 'assignment'>, configured: () => number) {
    this.name = name;
    this.topics = topics;
    this.configured = configured;
  }

  get partitions(): number {
    return this.known ?? this.configured();
  }

  /** Reads the partition count. Await it before this broker leads any of the topic's partitions. */
  async learn(): Promise<void> {
    if (this.known !== undefined) return;
    const found = await this.topics.assignment(this.name);
    if (found !== null) this.known ??= found.partitions.size;
  }

  deleted(): void {
    this.known = undefined;
  }
}
