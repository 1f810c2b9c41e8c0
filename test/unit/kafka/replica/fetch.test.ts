import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  Fetch,
  type FetchParams,
  type FetchSource,
  type PartitionFetch,
} from '../../../../src/kafka/replica/fetch.ts';
import type { Purgatory } from '../../../../src/kafka/replica/purgatory.ts';
import { logEnv } from '../../../support/log-env.ts';
import { settle } from '../../../support/settle.ts';

describe('a fetch of many partitions from their files', () => {
  it('reads a few at a time, each once, and answers in the order of the request', async () => {
    const reads = { begun: 0, ended: 0, mostAtOnce: 0 };
    // Gives as many bytes as the offset says, by which results are told apart.
    const read = async (_: unknown, { startOffset }: { startOffset: number }) => {
      reads.begun += 1;
      reads.mostAtOnce = Math.max(reads.mostAtOnce, reads.begun - reads.ended);
      await settle();
      reads.ended += 1;
      return { bytes: startOffset };
    };
    const source = {
      clock: logEnv().clock,
      lookup: () => ({ logFor: () => ({}), read }),
      isThrottled: () => false,
    } as unknown as FetchSource;
    const offsets = Array.from({ length: 50 }, (_, index) => index + 1);
    const requests = offsets.map(
      (fetchOffset) => ({ fetchOffset, maxBytes: 100, lastFetchedEpoch: -1 }) as PartitionFetch,
    );
    const params = { replicaId: -1, maxBytes: 5000, maxWaitMs: 0 } as FetchParams;
    const results = await new Fetch(source, {} as Purgatory, params, requests).run();
    assert.deepEqual(
      results.map(({ bytes }) => bytes),
      offsets,
    );
    assert.deepEqual(reads, { begun: 50, ended: 50, mostAtOnce: 8 });
  });
});
