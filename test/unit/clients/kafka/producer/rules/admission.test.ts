import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  BufferFullError,
  KafkaError,
  MetadataTimeoutError,
} from '../../../../../../src/clients/kafka/common/kafka-error.ts';
import { producerSettings } from '../../../../../../src/clients/kafka/producer/producer-options.ts';
import type { ProducerRecord } from '../../../../../../src/clients/kafka/producer/state/producer-record.ts';
import { BOOTSTRAP } from '../../../../../support/kafka/manual/manual-brokers.ts';
import { states, watch } from '../../../../../support/kafka/manual/outcome.ts';
import { ProducerBed } from '../../../../../support/kafka/manual/producer-bed.ts';
import { Metadata, Produce } from '../../../../../support/kafka/pairs.ts';

const ONE_BATCH = { bufferBytes: 100, maxBlockMs: 400 };
const RECORD = { topic: 't', value: 'a' };

async function sendAborted(bed: ProducerBed, record: ProducerRecord<string, string>) {
  const controller = new AbortController();
  const sent = await bed.call((producer) => producer.send(record, { signal: controller.signal }));
  controller.abort(new Error('aborted'));
  await bed.advance();
  assert.equal(sent.state, 'aborted');
}

describe('a record that waits for buffer space', () => {
  it('is admitted in order when a batch completes, unless its send was aborted', async () => {
    const bed = new ProducerBed({ ...ONE_BATCH, lingerMs: 50 });
    await bed.sendTo(0, 1);
    await sendAborted(bed, { ...RECORD, partition: 1 });
    await bed.send('c', 2);
    const room = await bed.call((producer) => producer.room());
    await bed.answer();
    assert.deepEqual([bed.inFlight, room.state], [['b'], 'pending']);
    await bed.answer();
    assert.equal(room.state, 'resolved');
  });

  for (const isKnown of [true, false]) {
    it(`is not overtaken by a record that fits, ${isKnown ? 'with' : 'without'} cached metadata`, async () => {
      const bed = new ProducerBed(ONE_BATCH);
      if (isKnown) {
        await bed.send('x');
        await bed.answer();
      }
      await bed.sendTo(0, 1, 0);
      assert.deepEqual(bed.inFlight, ['a']);
    });
  }

  it('is admitted without moving the records behind it', async (t) => {
    const bed = new ProducerBed(ONE_BATCH);
    await bed.call((producer) => producer.sendMany(Array.from({ length: 1000 }, () => RECORD)));
    const { shift } = Array.prototype;
    t.after(() => {
      Array.prototype.shift = shift;
    });
    let longest = 0;
    Array.prototype.shift = function (this: unknown[]) {
      longest = Math.max(longest, this.length);
      return shift.call(this);
    };
    await bed.answer();
    assert.equal(bed.inFlight.length, 1);
    assert.ok(longest < 500, `shifted an array of ${longest}`);
  });

  it('fails maxBlockMs after its own send', async () => {
    const bed = new ProducerBed(ONE_BATCH);
    await bed.send('a');
    const first = await bed.send('b');
    await bed.advance(1);
    const second = await bed.send('c');
    await bed.advance(399);
    assert.deepEqual(states(first, second), ['TIMED_OUT', 'pending']);
    await bed.advance(1);
    assert.ok(second.error instanceof BufferFullError);
  });

  it('is announced by hasRoom', async () => {
    const bed = new ProducerBed({ batchBytes: 1000, bufferBytes: 1000 });
    assert.equal(bed.producer.hasRoom, true);
    const sending = bed.send('a');
    assert.equal(bed.producer.hasRoom, false, 'a record waits for metadata');
    await sending;
    assert.equal(bed.producer.hasRoom, true, 'a batch takes only as much as it contains');
    await bed.send('b'.repeat(900));
    assert.equal(bed.producer.hasRoom, false, 'the buffer is full');
  });
});

describe('a record that waits for metadata', () => {
  it('holds back later records of its topic until its new partition appears', async () => {
    const bed = new ProducerBed();
    await bed.send('x');
    await bed.answer();
    await bed.sendTo(3, 0);
    bed.topics.t.leaders.push(1);
    await bed.expectAfter(100, Produce);
    await bed.advance(3000);
    assert.deepEqual([bed.inFlight, bed.lookups.length], [['a b'], 3]);
  });

  it('fails after a quarter of maxBlockMs if its partition does not exist', async () => {
    const bed = new ProducerBed({ maxBlockMs: 400 });
    const sent = await bed.sendTo(0, 3, 1);
    assert.deepEqual(bed.inFlight, ['a']);
    await bed.answer();
    await bed.expectAfter(100, Produce);
    await bed.answer();
    assert.match(`${sent.error}`, /has no partition 3: it has 3/);
  });

  it('holds back nothing once its send is aborted', async () => {
    const bed = new ProducerBed();
    await sendAborted(bed, { ...RECORD, partition: 3 });
    await sendAborted(bed, RECORD);
    await bed.send('b');
    await bed.advance(100);
    assert.deepEqual(bed.inFlight, ['b']);
  });

  it('fails if the topic has no partitions', async () => {
    const bed = new ProducerBed();
    bed.topics.t.leaders = [];
    assert.match(`${(await bed.send('a', -1)).error}`, /has no partitions at the moment/);
    const explicit = await bed.send('a', 0);
    assert.equal(explicit.state, 'pending');
    await bed.advance(3000);
    assert.match(`${explicit.error}`, /has no partition 0/);
  });

  for (const [holdsMetadata, cause] of [
    [true, /no broker responds/],
    [false, /last response.*UNKNOWN_TOPIC/],
  ] as const) {
    it(`times out with the cause ${cause}`, async () => {
      const bed = new ProducerBed({ maxBlockMs: 400 });
      bed.holdsMetadata = holdsMetadata;
      const sent = await bed.send('a', -1, 'missing');
      await bed.advance(400);
      assert.ok(sent.error instanceof MetadataTimeoutError);
      assert.match(sent.error.message, cause);
    });
  }

  for (const [code, retriable] of [
    ['UNREACHABLE', true],
    ['UNKNOWN_TOPIC_OR_PARTITION', true],
    ['TOPIC_AUTHORIZATION_FAILED', false],
  ] as const) {
    it(`fails with the lookup's ${code}, which is ${retriable ? '' : 'not '}retriable`, async () => {
      const bed = new ProducerBed();
      bed.holdsMetadata = true;
      const sent = await bed.send('a');
      await bed.next(Metadata).respond(new KafkaError(code, 'lookup failed'));
      assert.deepEqual([sent.state, sent.error?.retriable], [code, retriable]);
    });
  }

  it('is not lost when a refresh for earlier records ends', async () => {
    const bed = new ProducerBed({ maxBlockMs: 400 });
    await bed.send('x');
    await bed.answer();
    bed.holdsMetadata = true;
    await bed.send('a', 3);
    await bed.advance(100);
    await bed.send('b', 3);
    bed.topics.t.leaders.push(1);
    await bed.next(Metadata).respond(bed.metadata());
    assert.deepEqual(bed.inFlight, ['b']);
  });
});

describe('send', () => {
  for (const [fields, expected] of [
    [{ topic: '' }, /topic is empty/],
    [{ topic: 5 }, /topic is empty/],
    [{ partition: -2 }, /partition is -2/],
    [{ partition: 0.5 }, /partition is 0.5/],
    [{ timestamp: -1 }, /timestamp is -1/],
    [{ timestamp: 0.5 }, /timestamp is 0.5/],
    [{ timestamp: 2 ** 63 }, /timestamp is/],
    [{ value: undefined, messages: [] }, /use sendMany/],
    [{ value: 5 }, /specify a valueSerializer/],
    [{ headers: { h: 5 } }, /header h is number/],
    [{ headers: [{ key: 5 }] }, /key is number/],
  ] as const) {
    it(`rejects ${JSON.stringify(fields)}`, async () => {
      const sent = await new ProducerBed().call((producer) =>
        producer.send({ ...RECORD, ...fields } as never),
      );
      assert.match(`${sent.error}`, expected);
    });
  }

  it('accepts tombstones, unknown fields and every timestamp from 0', async () => {
    const bed = new ProducerBed();
    const all = [{ timestamp: 0, value: null }, { exactTimestamp: 0n, messages: [] }, { timestamp: 2 ** 60 }];
    const sent = await bed.call((producer) =>
      producer.sendMany(new Set(all.map((one) => ({ ...RECORD, ...one })))),
    );
    await bed.answer({ baseOffset: -1 });
    assert.deepEqual(
      sent.value?.map(({ offset, timestamp, exactTimestamp }) => [offset, exactTimestamp ?? timestamp]),
      [
        [-1, 0],
        [-1, 0],
        [-1, 2n ** 60n],
      ],
    );
  });

  for (const [maxRequestBytes, bufferBytes, limit] of [
    [98, 98, undefined],
    [97, 98, 'maxRequestBytes'],
    [98, 97, 'bufferBytes'],
  ] as const) {
    it(`finds a record of 98 bytes above ${limit ?? 'no limit'}`, async () => {
      const { error } = await new ProducerBed({ maxRequestBytes, bufferBytes }).send('a');
      assert.equal(error?.message.match(/larger than (\w+)/)?.[1], limit);
      assert.equal(`${error}`.includes('buffer.memory'), limit === 'bufferBytes');
    });
  }

  it('sends nothing for an aborted signal, an empty list or a closed producer', async () => {
    const bed = new ProducerBed();
    const signal = AbortSignal.abort(new Error('aborted'));
    const { producer } = bed;
    const calls = [
      producer.send(RECORD, { signal }),
      producer.sendMany([RECORD], { signal }),
      producer.sendMany([]),
      producer.sendMany(RECORD as never),
      producer.close(),
      producer.send(RECORD),
    ].map(watch<unknown>);
    await bed.advance();
    assert.deepEqual(
      [states(...calls), bed.lookups],
      [['aborted', 'aborted', 'resolved', 'INVALID_ARGUMENT', 'resolved', 'CLOSED'], []],
    );
  });

  it('rejects sendMany as soon as its signal aborts, and close still waits for the records', async () => {
    const bed = new ProducerBed();
    const controller = new AbortController();
    const sent = await bed.call((producer) => producer.sendMany([RECORD], { signal: controller.signal }));
    controller.abort(new Error('aborted'));
    const close = await bed.call((producer) => producer.close());
    assert.deepEqual(states(sent, close), ['aborted', 'pending']);
  });
});

describe('the settings of a producer', () => {
  const settingsOf = (options: object) => producerSettings({ ...BOOTSTRAP, ...options });
  for (const [options, expected] of [
    [{ acks: 2 }, /acks is 2/],
    [{ compression: 'zip' }, /compression is zip/],
    [{ partitioner: 'any' }, /partitioner is any/],
    [{ compression: 'gzip', compressionLevel: 10 }, /1 to 9/],
    [{ compression: 'gzip', compressionLevel: -2 }, /1 to 9/],
    [{ deliveryTimeoutMs: 30_004 }, /less than lingerMs/],
    [{ transactionalId: '' }, /is empty/],
    [{ transactionalId: 'x', idempotence: false }, /needs idempotence/],
    [{ transactionalId: 'x', acks: 1 }, /transactionalId needs acks/],
    [{ idempotence: true, retries: 0 }, /idempotence needs retries/],
  ] as const) {
    it(`refuse ${JSON.stringify(options)}`, () => assert.throws(() => settingsOf(options), expected));
  }

  for (const [options, idempotence] of [
    [{ acks: -1, deliveryTimeoutMs: 30_005 }, true],
    [{ requestTimeoutMs: 200_000, partitioner: () => 0 }, true],
    [{ compression: 'gzip', compressionLevel: 9 }, true],
    [{ compression: 'zstd', compressionLevel: 22 }, true],
    [{ acks: 1 }, false],
    [{ retries: 0 }, false],
    [{ maxInFlightRequests: 6 }, false],
  ] as const) {
    it(`have idempotence ${idempotence} with ${JSON.stringify(options)}`, () =>
      assert.equal(settingsOf(options).idempotence, idempotence));
  }

  it('cause no warning for zstd without a level, or for a level of gzip', () => {
    for (const options of [{ compression: 'zstd' }, { compression: 'gzip', compressionLevel: 1 }] as const)
      assert.deepEqual(new ProducerBed(options).warnings, []);
  });
});

describe('a close with a timeout', () => {
  it('fails the records that wait for buffer space or metadata, and leaves no timer', async () => {
    const bed = new ProducerBed({ bufferBytes: 100 });
    const sent = [await bed.send('a'), await bed.send('b')];
    bed.holdsMetadata = true;
    sent.push(await bed.send('c', 0, 'u'));
    const room = await bed.call((producer) => producer.room());
    await bed.call((producer) => producer.close({ timeoutMs: 0 }));
    assert.deepEqual(
      [...sent, room].map(({ state }) => state),
      ['CLOSED', 'CLOSED', 'CLOSED', 'resolved'],
    );
    await bed.next(Metadata).respond(bed.metadata());
    assert.equal(bed.time.timersSet, 0);
  });

  it('leaves no timer if it finishes in time', async () => {
    const bed = new ProducerBed();
    await bed.call((producer) => producer.close({ timeoutMs: 1000 }));
    assert.equal(bed.time.timersSet, 0);
  });
});
