import type { ModernGroup } from '../state/modern-group.ts';
import type { ModernGroupChange } from '../state/modern-records.ts';
import type { RebalanceTrigger } from '../state/rebalance-events.ts';
import type { GroupRecord } from '../state/records.ts';

/** Collects the records of one write, and the group state that will result from them. */
export class Draft {
  readonly records: GroupRecord[] = [];
  /** The group before these records. */
  readonly base: ModernGroup;
  /** In-memory updates to run once the records are committed or have failed for good. */
  whenSettled: (() => void) | undefined;
  /** Set if these records start a rebalance. */
  trigger: RebalanceTrigger | undefined;
  /** Set if these records give a static member a new member id. */
  replacement: { readonly formerId: string; readonly memberId: string } | undefined;
  private current: ModernGroup;

  constructor(group: ModernGroup) {
    this.base = group;
    this.current = group;
  }

  /** Copied on the first change, so that most heartbeats copy nothing. */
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
