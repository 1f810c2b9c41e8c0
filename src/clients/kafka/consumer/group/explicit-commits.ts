import type { AssignedPartition } from '../state/assigned-partition.ts';

/** The application's unfinished commits, which an auto-commit of an older position must not overwrite. */
export class ExplicitCommits {
  private readonly latest = new Map<AssignedPartition, Promise<void>>();

  /** The latest unfinished commit of the partition. */
  get(partition: AssignedPartition): Promise<void> | undefined {
    return this.latest.get(partition);
  }

  /** Settles like `commit`. */
  async track(partitions: readonly AssignedPartition[], commit: Promise<void>): Promise<void> {
    for (const one of partitions) this.latest.set(one, commit);
    try {
      await commit;
    } finally {
      for (const one of partitions) if (this.latest.get(one) === commit) this.latest.delete(one);
    }
  }
}
