/** Suffixes of the files in a log's directory; each name begins with an offset in 20 digits. */
export const FileSuffix = {
  log: '.log',
  offsetIndex: '.index',
  timeIndex: '.timeindex',
  transactionIndex: '.txnindex',
  producerSnapshot: '.snapshot',
  /** Awaiting deletion. */
  deleted: '.deleted',
  /** Being written by the cleaner or by a split. */
  cleaned: '.cleaned',
  /**
   * A new segment whose predecessor is not completely written. Loading removes it, like every `.cleaned`
   * file.
   */
  pending: '.pending.cleaned',
  /** Complete, and about to replace the segments that it was built from. */
  swap: '.swap',
} as const;

export const LEADER_EPOCH_CHECKPOINT = 'leader-epoch-checkpoint';
export const PARTITION_METADATA = 'partition.metadata';

export function offsetFileName(offset: number, suffix: string): string {
  return `${String(offset).padStart(20, '0')}${suffix}`;
}

/** Parses the offset at the start of a file name. Returns undefined for names that no broker creates. */
export function offsetOfFileName(name: string): number | undefined {
  const match = /^(\d{20})\./.exec(name);
  if (match === null) return undefined;
  const offset = Number(match[1]);
  return Number.isSafeInteger(offset) ? offset : undefined;
}
