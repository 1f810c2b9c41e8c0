/** A record's delivery state, numbered as on the wire and on disk. */
export const DeliveryState = { available: 0, acquired: 1, acknowledged: 2, archived: 4 } as const;

/** Consecutive records with the same state. Locks are never stored, so the state is never `acquired`. */
export interface StateBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryState: number;
  readonly deliveryCount: number;
}

/** Whether a state is final, so that the record is never delivered again. */
export function isDone(deliveryState: number): boolean {
  return deliveryState === DeliveryState.acknowledged || deliveryState === DeliveryState.archived;
}

export function isWellFormed({ firstOffset, lastOffset, deliveryState, deliveryCount }: StateBatch): boolean {
  const isKnown = deliveryState === DeliveryState.available || isDone(deliveryState);
  const isRange = firstOffset >= 0 && firstOffset <= lastOffset && lastOffset < Number.MAX_SAFE_INTEGER;
  return isKnown && isRange && deliveryCount >= 0;
}

/**
 * Merges batches in any order into `known`, an earlier result, and drops offsets below `startOffset`. Where
 * they overlap, the higher delivery count wins, then the higher state, because writes can be repeated or
 * reordered.
 */
export function combineBatches(
  known: readonly StateBatch[],
  added: readonly StateBatch[],
  startOffset: number,
): StateBatch[] {
  return overlay(known, inOrder(added, startOffset), startOffset);
}

function inOrder(batches: readonly StateBatch[], startOffset: number): readonly StateBatch[] {
  if (batches.every((batch, at) => batch.firstOffset > (batches[at - 1]?.lastOffset ?? -1))) return batches;
  if (batches.length < 2) return batches;
  const half = batches.length >> 1;
  const [left, right] = [batches.slice(0, half), batches.slice(half)];
  return overlay(inOrder(left, startOffset), inOrder(right, startOffset), startOffset);
}

/** Merges two sorted, non-overlapping lists into one, joining adjacent batches with equal state. */
function overlay(left: readonly StateBatch[], right: readonly StateBatch[], from: number): StateBatch[] {
  const result: StateBatch[] = [];
  let [offset, l, r] = [from, 0, 0];
  for (;;) {
    while ((left[l]?.lastOffset ?? Infinity) < offset) l++;
    while ((right[r]?.lastOffset ?? Infinity) < offset) r++;
    const [one, other] = [left[l], right[r]];
    offset = Math.max(offset, Math.min(one?.firstOffset ?? Infinity, other?.firstOffset ?? Infinity));
    const holding = later(covering(one, offset), covering(other, offset));
    if (holding === undefined) return result;
    const next = Math.min(nextChange(one, offset), nextChange(other, offset));
    append(result, offset, next - 1, holding);
    // Above 2^53, which no log reaches, adding one has no effect.
    if (next <= offset) return result;
    offset = next;
  }
}

function covering(batch: StateBatch | undefined, offset: number): StateBatch | undefined {
  return batch !== undefined && batch.firstOffset <= offset ? batch : undefined;
}

function nextChange(batch: StateBatch | undefined, offset: number): number {
  if (batch === undefined) return Infinity;
  return batch.firstOffset > offset ? batch.firstOffset : batch.lastOffset + 1;
}

function later(one: StateBatch | undefined, other: StateBatch | undefined): StateBatch | undefined {
  if (one === undefined || other === undefined) return one ?? other;
  return progress(one, other) >= 0 ? one : other;
}

function progress(one: StateBatch, other: StateBatch): number {
  return one.deliveryCount - other.deliveryCount || one.deliveryState - other.deliveryState;
}

function append(batches: StateBatch[], first: number, lastOffset: number, like: StateBatch): void {
  const before = batches.at(-1);
  const joins = before !== undefined && before.lastOffset + 1 === first && progress(before, like) === 0;
  if (joins) batches.pop();
  const { deliveryState, deliveryCount } = like;
  batches.push({ firstOffset: joins ? before.firstOffset : first, lastOffset, deliveryState, deliveryCount });
}
