import type { ModernGroup } from '../state/modern-group.ts';
import type { ModernGroupChange } from '../state/modern-records.ts';
import type { GroupRecord } from '../state/records.ts';

/** The records of one write while they are drawn up, and the group as it will be with them. */
export class Draft {
  readonly records: GroupRecord[] = [];
  /** The group without them. */
  readonly base: ModernGroup;
  /** What is to follow in memory once they are committed, or never will be. */
  whenSettled: (() => void) | undefined;
  private current: ModernGroup;

  constructor(group: ModernGroup) {
    this.base = group;
    this.current = group;
  }

  /** Another object after the first change: most heartbeats change nothing, and copy nothing. */
  get group(): ModernGroup {
    return this.current;
  }

  write(change: ModernGroupChange): void {
    if (this.current === this.base) this.current = this.base.copy();
    this.current.apply(change);
    this.records.push({ kind: this.current.kind, group: this.current.groupId, ...change });
  }

  removeMember(memberId: string): void {
    for (const type of ['progress', 'target', 'profile'] as const)
      this.write({ type, memberId, value: null });
  }
}
