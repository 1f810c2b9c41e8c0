import type { ZkStores } from '../../../zk/stores.ts';

/**
 * How many partitions a coordinator's topic has, on which it depends where a group or a transactional id is kept. The topic
 * decides, as long as there is one; the configuration says only how it is made. Once known the number stays until the topic is
 * deleted: groups would lose their offsets if it changed. Apache's `GroupMetadataManager` (3.9) learns it once in a broker's
 * life, and has no coordinator for most groups when the topic is made anew with fewer partitions.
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

  /** To be awaited before this broker leads any of its partitions. */
  async learn(): Promise<void> {
    if (this.known !== undefined) return;
    const found = await this.topics.assignment(this.name);
    if (found !== null) this.known ??= found.partitions.size;
  }

  deleted(): void {
    this.known = undefined;
  }
}
