import type { StoredRecord } from '../../../../clients/kafka/consumer/record-json.ts';
import { type PartitionScan, type Slice, scan } from '../../../../clients/kafka/scan/scan.ts';
import type { Origin, RecordPage, ShownRecord } from '../../../api/records.ts';
import { cursorOf, givenCursor, goesBackwards, partitionScansAt } from './origins.ts';
import { type Reading, reportOf } from './reading.ts';
import { IN_LIST, shownRecord } from './shown-record.ts';

const PROGRESS_EVERY_MS = 250;

/** Finds the `limit` matching records nearest to a position, and periodically yields intermediate results. */
export async function* browse(reading: Reading, from: Origin, limit: number): AsyncGenerator<RecordPage> {
  const { log } = reading;
  const isBackwards = goesBackwards(from);
  const watermarks = await log.ends(true);
  const lanes = await partitionScansAt(log, from);
  const given = givenCursor(log, from);
  const near = cursorOf(lanes, given);
  const hasBehind = lanes.some(({ position, start, end }) =>
    isBackwards ? position < end : position > start,
  );
  const heldBack = lanes.reduce(
    (sum, lane) => sum + Math.max(0, (watermarks.get(lane.partition) ?? 0) - lane.end),
    0,
  );
  const nearest = new Nearest(reading, limit, isBackwards);

  const page = (isDone: boolean): RecordPage => {
    const reached = lanes.map((lane) => ({ ...lane, position: nearest.edgeOf(lane) }));
    const report = reportOf(reading, reached, isBackwards);
    const [far, hasAhead, records] = [cursorOf(reached, given), report.left > 0, nearest.records()];
    const common = { isDone, heldBack, partitionCount: log.partitionCount, ...report };
    return isBackwards
      ? {
          records: records.reverse(),
          low: far,
          high: near,
          hasOlder: hasAhead,
          hasNewer: hasBehind,
          ...common,
        }
      : { records, low: near, high: far, hasOlder: hasBehind, hasNewer: hasAhead, ...common };
  };

  let reportedAtMs = log.env.clock.monotonicMs();
  for await (const slice of scan(log, lanes, isBackwards, (lane) => nearest.mayGainBy(lane))) {
    await nearest.take(slice);
    if (log.env.clock.monotonicMs() - reportedAtMs < PROGRESS_EVERY_MS) continue;
    yield page(false);
    reportedAtMs = log.env.clock.monotonicMs();
  }
  yield page(true);
}

interface Ranked {
  readonly partition: number;
  /**
   * The most extreme timestamp seen so far in the partition. Ranking by it keeps offset order even if
   * timestamps are out of order.
   */
  readonly rank: number;
}

interface Candidate extends Ranked {
  readonly offset: number;
}

/** Merges partitions by timestamp, keeping only the best records so far instead of a buffer per partition. */
class Nearest {
  private readonly reading: Reading;
  private readonly limit: number;
  private readonly sign: 1 | -1;
  private kept: (Candidate & { readonly shown: ShownRecord })[] = [];
  private readonly ranks = new Map<number, number>();
  /** For each partition, the offset of the nearest match that did not fit. */
  private readonly dropped = new Map<number, number>();

  constructor(reading: Reading, limit: number, isBackwards: boolean) {
    this.reading = reading;
    this.limit = limit;
    this.sign = isBackwards ? -1 : 1;
  }

  records(): ShownRecord[] {
    return this.kept.map(({ shown }) => shown);
  }

  /** Returns the offset up to which all of a partition's matches are kept. */
  edgeOf({ partition, position }: PartitionScan): number {
    const dropped = this.dropped.get(partition);
    if (dropped === undefined) return position;
    return this.sign > 0 ? dropped : dropped + 1;
  }

  mayGainBy({ partition }: PartitionScan): boolean {
    const [last, rank] = [this.kept[this.limit - 1], this.ranks.get(partition)];
    return last === undefined || rank === undefined || this.compare({ partition, rank }, last) < 0;
  }

  async take({ lane: { partition }, records }: Slice): Promise<void> {
    const matches = new Set(await this.reading.filter.pick(records));
    const fresh: (Candidate & { readonly record: StoredRecord })[] = [];
    for (const record of records) {
      const rank = Math.max(
        this.ranks.get(partition) ?? Number.NEGATIVE_INFINITY,
        this.sign * record.timestamp,
      );
      this.ranks.set(partition, rank);
      if (matches.has(record)) fresh.push({ partition, rank, offset: record.offset, record });
      if (fresh.length > this.limit) break;
    }
    const all = [...this.kept, ...fresh].sort((a, b) => this.compare(a, b));
    for (const one of all.splice(this.limit).reverse()) this.dropped.set(one.partition, one.offset);
    this.kept = [];
    for (const one of all) {
      const shown = 'shown' in one ? one.shown : await shownRecord(one.record, this.reading.schemas, IN_LIST);
      this.kept.push({ partition: one.partition, rank: one.rank, offset: one.offset, shown });
    }
  }

  private compare(a: Ranked, b: Ranked): number {
    return a.rank - b.rank || this.sign * (a.partition - b.partition);
  }
}
