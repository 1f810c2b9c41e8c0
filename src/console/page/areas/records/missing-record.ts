import type { RecordPage } from '../../../api/records.ts';
import { t } from './texts.ts';

/** Explains why an unfiltered page that starts at an offset of one partition has no record at that offset. */
export function missingRecordText(page: RecordPage, partition: number, offset: number): string | undefined {
  const position = page.low.find(([one]) => one === partition)?.[1];
  const next = page.records[0]?.offset;
  if (!page.isDone || position === undefined || page.leaderless.length > 0 || next === offset)
    return undefined;
  if (position > offset) return t.offsetDeleted(offset, position);
  if (next !== undefined) return t.offsetSkipped(offset, next);
  // The notice about open transactions explains this case.
  if (page.heldBack > 0) return undefined;
  return position < offset ? t.offsetBeyondEnd(offset, position) : t.offsetAtEnd(offset);
}
