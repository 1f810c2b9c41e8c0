import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { originalBytes } from '../../../../../../src/clients/kafka/consumer/fetch/original-bytes.ts';
import {
  type FetchedRecords,
  RecordDecoder,
} from '../../../../../../src/clients/kafka/consumer/fetch/record-decoder.ts';
import { RecordSource } from '../../../../../../src/clients/kafka/consumer/polling/record-source.ts';
import { buildBatch } from '../../../../../../src/wire/kafka/records/builder.ts';
import { endMarker } from '../../../../../support/kafka/log-batches.ts';
import {
  type BedOptions,
  batchFrom,
  ConsumerBed,
  place,
} from '../../../../../support/kafka/manual/consumer-bed.ts';
import { Deferred } from '../../../../../support/kafka/manual/outcome.ts';

class SourceBed extends ConsumerBed {
  readonly source = new RecordSource(this.context, this.fetcher, this.context.settings);

  take(max = 100, maxBytes?: number) {
    return this.source.nextRecords(max, maxBytes).map(({ offset }) => offset);
  }

  takeBatch(max?: number) {
    return this.source.nextBatch(max)?.records.map(({ offset }) => offset);
  }
}

/** By default, partition 0 has offsets 5 to 7. */
async function fetched(options: BedOptions = {}, partitions = [batchFrom(5, 3)]) {
  const bed = await new SourceBed(options).assign({}, {});
  await bed.fetch(partitions.map((records) => ({ records })));
  return bed;
}

const TWO_PARTITIONS = [batchFrom(5, 3), batchFrom(10, 2)];
const TEXT = { deserialize: (data: Buffer) => `${data}` };
const failAtSix = (data: Buffer) => (`${data}` === '6' ? assert.fail('six') : `${data}`);
const DESERIALIZERS = {
  synchronous: { deserialize: failAtSix },
  asynchronous: { deserializeAsync: failAtSix },
};

describe('the record source', () => {
  it('limits a poll by records and by bytes, and marks all its partitions as processed afterwards', async () => {
    const bed = await fetched({}, TWO_PARTITIONS);
    assert.deepEqual([bed.take(9, 2), bed.take(2), bed.at(0).consumed], [[5, 6], [7, 10], 5]);
    bed.source.consume();
    assert.deepEqual([bed.at(0).consumed, bed.at(1).consumed], [8, 11]);
  });

  it('returns batches of one partition, and frees the buffer at the end of each', async () => {
    const bed = await fetched({}, TWO_PARTITIONS);
    assert.deepEqual(
      [bed.takeBatch(2), bed.takeBatch(1), bed.takeBatch(), bed.at(1).bufferedBytes, bed.takeBatch()],
      [[5, 6], [7], [10, 11], 0, undefined],
    );
  });

  for (const [leaderEpoch, expected] of [
    [0, 0],
    [-1, 4],
  ] as const) {
    it(`has the position epoch ${expected} after a batch with epoch ${leaderEpoch}`, async () => {
      const bed = await fetched({}, [batchFrom(5, 1, { leaderEpoch })]);
      bed.at(0).positionEpoch = 4;
      bed.take();
      assert.equal(bed.at(0).positionEpoch, expected);
    });
  }

  for (const take of ['take', 'takeBatch'] as const) {
    for (const [change, rest] of [
      [{ paused: true }, [6, 7]],
      [{ isHeld: true }, [6, 7]],
      [{ jumps: 9 }, []],
      [{ gone: true }, []],
    ] as const) {
      it(`leaves a chunk in ${take} when its partition gets ${JSON.stringify(change)}, and later returns [${rest}]`, async () => {
        const bed = await fetched({}, TWO_PARTITIONS);
        bed.take(1);
        Object.assign(bed.at(0), change);
        assert.deepEqual(bed[take](), [10, 11]);
        bed.fetcher.enqueueIfReady(Object.assign(bed.at(0), { paused: false, isHeld: false }));
        assert.deepEqual(bed.take(), rest);
      });
    }

    for (const [kind, valueDeserializer] of Object.entries(DESERIALIZERS)) {
      it(`returns from ${take} the records before one that a ${kind} deserializer refuses`, async () => {
        const bed = await fetched({ valueDeserializer });
        assert.deepEqual(bed[take](), [5]);
        assert.throws(() => bed[take](), { code: 'SERIALIZATION' });
        assert.deepEqual((await fetched({ valueDeserializer, onUnparsable: () => 'skip' }))[take](), [5, 7]);
      });
    }
  }

  for (const [change, position, isRewound] of [
    [{}, 5, true],
    [{ consumed: 0 }, 0, true],
    [{ consumed: 8 }, 8, false],
    [{ consumed: -1 }, 8, false],
    [{ gone: true }, 8, false],
    [{ phase: 'resetting' }, 8, false],
  ] as const) {
    it(`continues at ${position} after a loop has exited with ${JSON.stringify(change)}`, async () => {
      const bed = await fetched({}, TWO_PARTITIONS);
      bed.source.breakOff();
      bed.source.consume();
      bed.take();
      const { jumps } = Object.assign(bed.at(0), change);
      bed.source.breakOff();
      bed.source.consume();
      assert.deepEqual(
        [bed.at(0).position, bed.at(0).jumps > jumps, bed.at(1).position, bed.infos.length],
        [position, isRewound, 5, 1],
      );
    });
  }

  for (const [parts, deserializer, isKept] of [
    ['nothing', 'keyDeserializer', false],
    ['keys', 'keyDeserializer', true],
    ['keys', 'valueDeserializer', false],
    ['all', 'valueDeserializer', true],
    ['all', undefined, false],
  ] as const) {
    it(`keeps ${isKept ? 'the' : 'no'} raw bytes for '${parts}' with ${deserializer ?? 'no deserializer'}`, async () => {
      const { source } = await fetched(deserializer && { [deserializer]: TEXT });
      source.keepBytesOf(parts);
      const record = source.next() ?? assert.fail();
      assert.deepEqual([originalBytes(record) !== record, record.key], [isKept, null]);
    });
  }
});

describe('an asynchronous deserializer', () => {
  const UNAVAILABLE = Object.assign(new Error('unavailable'), { retriable: true });
  async function deserializing(options: BedOptions = {}, partitions?: Buffer[]) {
    const calls: Deferred<string>[] = [];
    const deserializeAsync = () => {
      const call = new Deferred<string>();
      calls.push(call);
      return call.promise;
    };
    const bed = await fetched(
      { valueDeserializer: { deserializeAsync }, apiTimeoutMs: 1000, ...options },
      partitions,
    );
    const idleTimers = bed.time.timersSet;
    assert.deepEqual([bed.take(), bed.takeBatch(), bed.at(0).position], [[], undefined, 5]);
    bed.wakes = 0;
    const finish = (error?: Error) => {
      for (const call of calls.splice(0)) error === undefined ? call.resolve('value') : call.reject(error);
      return bed.advance();
    };
    return { bed, calls, finish, idleTimers };
  }

  it('gets maxPollRecords records at a time, and the reader is woken once for them', async () => {
    const { bed, calls, finish, idleTimers } = await deserializing({ maxPollRecords: 2 });
    assert.equal(calls.length, 2);
    await finish();
    assert.deepEqual([bed.wakes, bed.time.timersSet, bed.takeBatch()], [1, idleTimers, [5, 6]]);
    await finish();
    assert.deepEqual(
      bed.source.nextRecords(9).map(({ key, value }) => [key, value]),
      [[null, 'value']],
    );
  });

  it('is retried after a backoff with one warning, until its error is final', async () => {
    const { bed, calls, finish } = await deserializing();
    for (const waitMs of [100, 200]) {
      await finish(UNAVAILABLE);
      await bed.advance(waitMs - 1);
      assert.equal(calls.length, 0);
      await bed.advance(1);
    }
    bed.wakes = 0;
    await finish(new Error('final'));
    assert.throws(() => bed.take(), /does not parse: final/);
    assert.deepEqual([bed.warnings.length, bed.wakes], [1, 1]);
  });

  for (const [first, late, cause] of [
    [undefined, undefined, /has not returned/],
    [UNAVAILABLE, new Error('late'), /1000 ms: unavailable/],
  ] as const) {
    it(`times out with ${cause}, and is called again by the next read`, async () => {
      const { bed, calls, finish } = await deserializing();
      if (first !== undefined) await finish(first);
      await bed.advance(1000);
      await finish(late);
      assert.throws(() => bed.take(), cause);
      assert.deepEqual([bed.take(), calls.length], [[], 3]);
    });
  }

  for (const [change, retries] of [
    [{ isHeld: true }, 3],
    [{ paused: true }, 0],
    [{ jumps: 9 }, 0],
    ['close', 0],
  ] as const) {
    it(`has ${retries} retries after ${JSON.stringify(change)}`, async () => {
      const { bed, calls, finish } = await deserializing();
      if (change === 'close') bed.cluster.close();
      else Object.assign(bed.at(0), change);
      bed.take();
      await finish(UNAVAILABLE);
      await bed.advance(100);
      assert.equal(calls.length, retries);
      await finish();
      bed.fetcher.enqueueIfReady(Object.assign(bed.at(0), { isHeld: false }));
      assert.equal(bed.take().length, retries);
    });
  }

  it('gets the records before a corrupt batch', async () => {
    const { bed, finish } = await deserializing({}, [
      Buffer.concat([batchFrom(5), batchFrom(6).fill(9, 67, 68)]),
    ]);
    await finish();
    assert.deepEqual(bed.take(), [5]);
    assert.throws(() => bed.take(), /offset 6/);
  });

  it('that returns at once needs no timer, and the promise of a synchronous one is a value', async () => {
    const promise = Promise.resolve('value');
    const bed = await fetched(
      {
        keyDeserializer: { deserializeAsync: () => 'key' },
        valueDeserializer: { deserialize: () => promise },
      },
      [buildBatch([{ timestamp: 0, key: Buffer.from('k'), value: Buffer.from('v') }], { baseOffset: 5 })],
    );
    const { timersSet } = bed.time;
    const record = bed.source.next();
    assert.deepEqual([record?.key, record?.value === promise, bed.time.timersSet], ['key', true, timersSet]);
  });

  it('that throws a retriable error at once is retried after the backoff', async () => {
    let calls = 0;
    const bed = await fetched({
      valueDeserializer: { deserializeAsync: () => (calls++ === 0 ? assert.fail(UNAVAILABLE) : '') },
    });
    assert.deepEqual(bed.take(), []);
    await bed.advance(100);
    assert.deepEqual(bed.take(), [5, 6, 7]);
  });

  it('is not called for a missing key', async () => {
    const bed = await fetched({ keyDeserializer: { deserializeAsync: () => 'key' } });
    assert.equal(bed.source.next()?.key, null);
  });

  it('for the value is still called after the one for the key has failed', async () => {
    const options = {
      keyDeserializer: { deserializeAsync: failAtSix },
      valueDeserializer: TEXT,
      onUnparsable: 'raw',
    } as const;
    const bed = await fetched(options, [
      buildBatch([{ timestamp: 2n ** 60n, key: Buffer.from('6'), value: Buffer.from('v') }], {
        baseOffset: 5,
      }),
    ]);
    const record = bed.source.next();
    assert.deepEqual(
      [record?.unparsed?.part, record?.value, record?.exactTimestamp],
      ['key', 'v', 2n ** 60n],
    );
  });

  it('is followed by the next partition at the end of a chunk', async () => {
    const bed = await fetched({ valueDeserializer: { deserializeAsync: () => '' } }, TWO_PARTITIONS);
    assert.deepEqual(bed.take(), [5, 6, 7, 10, 11]);
  });
});

describe('the record decoder', () => {
  function decode(batches: Buffer[], rest: Partial<FetchedRecords> = {}) {
    const decoder = new RecordDecoder(
      {
        ...place(0),
        bytes: Buffer.concat(batches),
        fromOffset: 0,
        abortedTransactions: null,
        checkCrcs: false,
        ...rest,
      },
      ({ offset, timestamp }) => `${offset}@${timestamp}`,
    );
    const found = [];
    for (let one = decoder.next(); one !== undefined; one = decoder.next()) found.push(one);
    return [...found, decoder.nextOffset];
  }

  // Bytes 57 to 60 are the record count, and byte 61 is the first record's length as a zigzag varint.
  for (const [index, value, message] of [
    [57, 255, /declares -/],
    [60, 1, /after its last record/],
    [61, 1, /length -1/],
    [61, 100, /length 50/],
    [61, 0, /declared length/],
  ] as const) {
    it(`reports ${message}`, () =>
      assert.throws(() => decode([batchFrom(0, 2).fill(value, index, index + 1)]), message));
  }

  it('passes empty batches, never moves back, and uses the log append time', () => {
    const batches = [
      batchFrom(0, 0, { lastOffset: 0 }),
      batchFrom(1, 3, { logAppendTimeMs: 9 }),
      batchFrom(4, 0, { lastOffset: 6 }),
    ];
    assert.deepEqual(decode(batches, { fromOffset: 3 }), ['3@9', 7]);
  });

  it('skips only transactional batches, from the start of an aborted transaction to its ABORT marker', () => {
    const own = (offset: number, transactional = true) =>
      batchFrom(offset, 1, { producerId: 1n, producerEpoch: 0, baseSequence: 0, transactional });
    const marker = (type: 'COMMIT' | 'ABORT', offset: number) => endMarker(type, 1n).fill(offset, 7, 8);
    const batches = [own(0), own(1), own(2, false), marker('COMMIT', 3), own(4), marker('ABORT', 5), own(6)];
    assert.deepEqual(decode(batches, { abortedTransactions: [{ producerId: 1n, firstOffset: 1 }] }), [
      '0@0',
      '2@0',
      '6@0',
      7,
    ]);
  });
});
