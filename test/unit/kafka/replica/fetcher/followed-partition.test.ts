import { describe } from 'node:test';
import { DiskFullError } from '../../../../../src/kafka/log/common/disk-space.ts';
import {
  advance,
  type Entry,
  retryTimeMs,
} from '../../../../../src/kafka/replica/fetcher/followed-partition.ts';
import { fake, itEach } from '../../../../support/kafka/rule-tables.ts';

const refusal = new DiskFullError('full', 'copy', 1);

describe('the refusal of the records at offset 5 by a full disk', () => {
  itEach(
    ({
      lastOffset = -1,
      ...leader
    }: {
      lastOffset?: number;
      highWatermark: number;
      logStartOffset: number;
    }) => {
      const entry = fake<Entry>({ fetchOffset: 5, lastFetchedEpoch: 1, refusal });
      advance(entry, fake({ lastOffset }), leader, fake({}));
      return entry.refusal;
    },
    [
      ['ends when records are stored', { lastOffset: 5, logStartOffset: 0, highWatermark: 9 }, undefined],
      [
        'ends when the leader is trimmed exactly to that offset',
        { logStartOffset: 5, highWatermark: 5 },
        undefined,
      ],
      ['stays if the trimmed leader has more records', { logStartOffset: 5, highWatermark: 6 }, refusal],
      ['stays if only the high watermark stops there', { logStartOffset: 4, highWatermark: 5 }, refusal],
    ],
  );
});

describe('a partition that is delayed at 130 ms is fetched again', () => {
  itEach(
    ({ backoffMs, ...entry }: Partial<Entry> & { backoffMs: number }) =>
      retryTimeMs(fake(entry), 130, backoffMs),
    [
      ['after the backoff', { backoffMs: 100 }, 230],
      ['at the next multiple of the backoff if the disk is full', { refusal, backoffMs: 100 }, 200],
      ['at once without a backoff', { refusal, backoffMs: 0 }, 130],
    ],
  );
});
