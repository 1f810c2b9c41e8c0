import { getOrPut } from '../../../base/collections.ts';
import type { Disk } from '../../../env/disk.ts';
import { commitsIn, entriesOf, type JournalEntry, type StoredCommit } from '../journal/journal-format.ts';

export interface JournalContent {
  /** The entries that no later one has voided, by the name of their log. */
  readonly logs: Map<string, JournalEntry[]>;
  /** A commit is missing that had been durable. Those that were in flight may be missing without damage. */
  isDamaged: boolean;
}

export function readJournal(disk: Disk, files: ReadonlyMap<string, number>): JournalContent {
  const commits = new Map<number, StoredCommit>();
  let newest: StoredCommit | undefined;
  for (const [path, id] of files) {
    for (const commit of commitsIn(disk.readFile(path), id)) {
      commits.set(commit.sequence, commit);
      if (commit.sequence > (newest?.sequence ?? 0)) newest = commit;
    }
  }
  const content: JournalContent = { logs: new Map(), isDamaged: false };
  if (newest === undefined) return content;
  for (let sequence = newest.firstNeeded; ; sequence++) {
    const commit = commits.get(sequence);
    if (commit !== undefined) {
      for (const entry of entriesOf(commit))
        append(
          getOrPut(content.logs, entry.name, () => []),
          entry,
        );
    } else if (sequence <= newest.lastDurable) {
      content.isDamaged = true;
      // The missing commit may have voided any earlier entry.
      if (sequence <= newest.lastTruncation) content.logs.clear();
    } else return content;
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
