import type { IsrChange } from './isr-changes.ts';

/**
 * A leader's view of a partition's ISR (Apache's PartitionState, KIP-497).
 *
 * States: committed -> expanding or shrinking (request in flight) -> committed, on the response or a newer
 * controller command.
 */
export interface IsrState {
  readonly kind: 'committed' | 'expanding' | 'shrinking';
  /** The ISR that the controller has confirmed. */
  readonly isr: ReadonlySet<number>;
  /**
   * The largest ISR that may be in effect. Acknowledgements wait for all of it: a new member counts as soon
   * as an expansion is requested, and old members count until a shrink is confirmed.
   */
  readonly maximal: ReadonlySet<number>;
  /** The proposed change. Undefined when committed. */
  readonly change: IsrChange | undefined;
}

export function committedIsr(isr: Iterable<number>): IsrState {
  const members = new Set(isr);
  return { kind: 'committed', isr: members, maximal: members, change: undefined };
}

/** The state while a change to a committed ISR is in flight. */
export function pendingIsr(committed: IsrState, change: IsrChange): IsrState {
  const wanted = new Set(change.isr.map(({ brokerId }) => brokerId));
  const expands = [...wanted].some((id) => !committed.isr.has(id));
  return {
    kind: expands ? 'expanding' : 'shrinking',
    isr: committed.isr,
    maximal: expands ? new Set([...committed.isr, ...wanted]) : committed.isr,
    change,
  };
}
