import type { Int64 } from '../../base/int64.ts';

type Pairs = Map<string, [Int64, Int64][]>;

function add(pairs: Pairs, file: string, pair: [Int64, Int64]): void {
  pairs.set(file, [...(pairs.get(file) ?? []), pair]);
}

/** The inconsistencies found in a dump, by file. */
export class Findings {
  private readonly indexes: Pairs = new Map();
  private readonly times: Pairs = new Map();
  private readonly disorder: Pairs = new Map();
  private readonly missing: Pairs = new Map();
  private readonly gaps: Pairs = new Map();

  /** An index entry's offset differs from the last offset of the batch at its position. */
  indexMismatch(file: string, indexOffset: number, logOffset: number): void {
    add(this.indexes, file, [indexOffset, logOffset]);
  }

  timeMismatch(file: string, indexTimestamp: Int64, logTimestamp: Int64): void {
    add(this.times, file, [indexTimestamp, logTimestamp]);
  }

  timeDisorder(file: string, timestamp: Int64, previous: Int64): void {
    add(this.disorder, file, [timestamp, previous]);
  }

  timeOffsetMissing(file: string, indexOffset: number, logOffset: number): void {
    add(this.missing, file, [indexOffset, logOffset]);
  }

  notConsecutive(file: string, first: number, second: number): void {
    add(this.gaps, file, [first, second]);
  }

  /** Prints to standard error with Apache's wording and order, which is newest first for some lists. */
  print(): void {
    for (const [file, pairs] of this.indexes) {
      console.error(`Mismatches in :${file}`);
      for (const [index, log] of pairs.toReversed()) {
        console.error(`  Index offset: ${index}, log offset: ${log}`);
      }
    }
    for (const [file, pairs] of this.times) {
      console.error(`Found timestamp mismatch in :${file}`);
      for (const [index, log] of pairs) {
        console.error(`  Index timestamp: ${index}, log timestamp: ${log}`);
      }
    }
    for (const [file, pairs] of this.disorder) {
      console.error(`Found out of order timestamp in :${file}`);
      for (const [now, before] of pairs) {
        console.error(`  Index timestamp: ${now}, Previously indexed timestamp: ${before}`);
      }
    }
    for (const pairs of this.missing.values()) {
      console.error('The following indexed offsets are not found in the log.');
      for (const [index, log] of pairs) {
        console.error(`Indexed offset: ${index}, found log offset: ${log}`);
      }
    }
    for (const [file, pairs] of this.gaps) {
      console.error(`Non-consecutive offsets in ${file}`);
      for (const [first, second] of pairs.toReversed()) console.error(`  ${first} is followed by ${second}`);
    }
  }
}
