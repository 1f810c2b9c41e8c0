import type { TextRow } from '../tables/table-events.ts';

const MAX_BYTES = 32 * 1024 * 1024;
const ENTRY_BYTES = 64;

/**
 * The deferrable keys that one transaction has assigned to rows. Two rows can have such a key until the constraint is
 * checked, and the log does not show whether a row remains after a later delete of that key.
 */
export class AssignedKeys {
  private readonly keys = new Set<string>();
  private bytes = 0;

  /** Records a change. Returns true if it removes a key that the transaction may have assigned. */
  track(oid: number, key: readonly string[], old: TextRow | null, row: TextRow | null): boolean {
    const textOf = (of: TextRow): string =>
      JSON.stringify([oid, ...key.map((name) => of[name] ?? old?.[name])]);
    const removed = old && textOf(old);
    const added = row && textOf(row);
    if (removed === added) return false;
    const isFull = this.bytes > MAX_BYTES;
    if (added !== null && !isFull) {
      this.keys.add(added);
      this.bytes += added.length + ENTRY_BYTES;
    }
    return removed !== null && (isFull || this.keys.has(removed));
  }
}
