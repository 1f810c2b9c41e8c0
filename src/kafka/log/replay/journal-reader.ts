import { getOrPut } from '../../../base/collections.ts';
import type { Disk } from '../../../env/disk.ts';
import { commitsIn, entriesOf, type JournalEntry, type StoredCommit } from '../journal/journal-format.ts';

/**
 * Returns the entries that no later one has voided, by the name of their log. Commits that were in flight may be missing at
 * the end. If one is missing that had been durable, the journal is damaged, and the result is undefined.
 */
export function readJournal(
  disk: Disk,
  files: ReadonlyMap<string, number>,
): Map<string, JournalEntry[]> | undefined {
  const commits = new Map<number, StoredCommit>();
  let newest: StoredCommit | undefined;
  for (const [path, id] of files) {
    for (const commit of commitsIn(disk.readFile(path), id)) {
      commits.set(commit.sequence, commit);
      if (commit.sequence > (newest?.sequence ?? 0)) newest = commit;
    }
  }
  const logs = new Map<string, JournalEntry[]>();
  if (newest === undefined) return logs;
  for (let sequence = newest.firstNeeded; ; sequence++) {
    const commit = commits.get(sequence);
    if (commit === undefined) return sequence > newest.lastDurable ? logs : undefined;
    for (const entry of entriesOf(commit))
      append(
        getOrPut(logs, entry.name, () => []),
        entry,
      );
  }
}

function append(entries: JournalEntry[], entry: JournalEntry): void {
  const { segmentBaseOffset, position } = entry;
  for (let last = entries.at(-1); last !== undefined; last = entries.at(-1)) {
    const isSameSegment = last.segmentBaseOffset === segmentBaseOffset;
    const keptBytes = position - last.position;
    if (isSameSegment ? keptBytes >= last.records.length : last.segmentBaseOffset < segmentBaseOffset) break;
    entries.pop();
    if (isSameSegment && keptBytes > 0)
      entries.push({ ...last, endOffset: last.startOffset, records: last.records.subarray(0, keptBytes) });
  }
  entries.push(entry);
}
