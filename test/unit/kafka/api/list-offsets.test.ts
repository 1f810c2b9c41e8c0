import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { TimeSlicer } from '../../../../src/base/time-slicer.ts';
import { listOffsetsHandler } from '../../../../src/kafka/api/02-list-offsets.ts';
import type { Partition } from '../../../../src/kafka/replica/partition/partition.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import {
  ListOffsetsRequest,
  ListOffsetsResponse,
} from '../../../../src/wire/kafka/messages/02-list-offsets.ts';
import { callHandler } from '../../../support/kafka/call-handler.ts';
import { settle } from '../../../support/settle.ts';

/** A search costs `costUs` and finds the partition's number, which for odd numbers is not cached. */
function listing(costUs: number, ...asked: (readonly [string, number[]])[]) {
  const turns: (() => void)[] = [];
  const searched: number[] = [];
  const replica = (_: string, offset: number) => {
    const offsetForTimestampSoon = (timestamp: number, pace: TimeSlicer) => {
      searched.push(offset);
      pace.spend(costUs);
      const found = { timestamp, offset, leaderEpoch: 0 };
      return offset % 2 === 0 ? found : Promise.resolve(found);
    };
    return { logFor: () => ({ highWatermark: 1e9, offsetForTimestampSoon }) } as unknown as Partition;
  };
  const readPace = new TimeSlicer({ soon: (action) => turns.push(action) });
  const topics = asked.map(([name, indexes]) => ({
    name,
    partitions: indexes.map((partitionIndex) => ({ partitionIndex, timestamp: 0 })),
  }));
  const messages = { request: ListOffsetsRequest, response: ListOffsetsResponse };
  const results = callHandler(listOffsetsHandler({ replicas: { replica, readPace } }), messages, 7, {
    replicaId: -1,
    topics,
  }).then((response) =>
    response?.topics.flatMap(({ partitions }) => partitions.map((each) => each.errorCode || each.offset)),
  );
  return { results, turns, searched };
}

describe('ListOffsets', () => {
  it("continues in the next turn when a turn's budget is spent, and keeps the order", async () => {
    const { results, turns, searched } = listing(1000, ['a', [0, 1, 2, 3, 4]]);
    await settle();
    assert.deepEqual(searched, [0, 1, 2]);
    turns.shift()?.();
    assert.deepEqual(await results, [0, 1, 2, 3, 4]);
  });

  it('rejects only the partitions that are listed twice', async () => {
    const invalid = ErrorCode.INVALID_REQUEST;
    assert.deepEqual(await listing(0, ['a', [1, 2, 1]]).results, [invalid, 2, invalid]);
    assert.deepEqual(await listing(0, ['a', [1]], ['b', [1]], ['a', [2, 1]]).results, [
      invalid,
      1,
      2,
      invalid,
    ]);
    assert.deepEqual(await listing(0, ['a', [70_000]], ['b', [70_000]]).results, [70_000, 70_000]);
  });
});
