import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Producer } from '../../../../../../src/clients/kafka/producer/producer.ts';
import { PartitionQueue } from '../../../../../../src/clients/kafka/producer/state/partition-queue.ts';
import {
  type TransactionPhase,
  TransactionState,
} from '../../../../../../src/clients/kafka/producer/state/transaction-state.ts';
import { ErrorCode } from '../../../../../../src/wire/kafka/errors.ts';
import { DISCONNECTED, MALFORMED } from '../../../../../support/kafka/manual/manual-brokers.ts';
import { Deferred, states } from '../../../../../support/kafka/manual/outcome.ts';
import { ProducerBed } from '../../../../../support/kafka/manual/producer-bed.ts';
import {
  begun,
  TRANSACTION_GROUP,
  TransactionBed,
} from '../../../../../support/kafka/manual/transaction-bed.ts';
import {
  EndTxn,
  InitProducerId,
  Metadata,
  Produce,
  TxnOffsetCommit,
} from '../../../../../support/kafka/pairs.ts';

describe('a transaction', () => {
  it('adds each partition once before it writes, and commits after the last response', async () => {
    const bed = await begun();
    await bed.send('a');
    await bed.send('b', 2);
    assert.deepEqual(bed.waiting, ['AddPartitionsToTxn']);
    await bed.add(0);
    await bed.add(0);
    await bed.send('c');
    const commit = await bed.commit();
    assert.deepEqual([bed.waiting, bed.next(Produce).version], [['Produce', 'Produce'], 11]);
    assert.throws(() => bed.producer.beginTransaction(), /while commitTransaction is in progress/);
    for (let left = 3; left > 0; left--) await bed.answer();
    const { version, body, respond } = bed.next(EndTxn);
    await respond();
    assert.deepEqual([version, body.committed, commit.state, bed.waiting], [4, true, 'resolved', []]);
    assert.match(`${(await bed.commit()).error}`, /call beginTransaction first/);
    bed.producer.beginTransaction();
    await bed.send('d');
    await bed.add(0);
    assert.deepEqual(bed.sequences, ['0/2']);
  });

  it('of version 2 adds nothing, and continues with the epoch from EndTxn', async () => {
    const bed = await begun({ transactionVersion: 2 });
    await bed.write();
    await bed.sendOffsets();
    assert.equal(bed.next(TxnOffsetCommit).version, 5);
    await bed.storeOffsets(0, 0);
    await bed.commit();
    await bed.next(EndTxn).respond(DISCONNECTED);
    await bed.advance(100);
    assert.equal(bed.next(EndTxn).version, 5);
    await bed.next(EndTxn).respond({ producerId: 0n, producerEpoch: 1 });
    bed.producer.beginTransaction();
    await bed.send('b');
    assert.deepEqual([bed.sequences, bed.next(Produce).version], [['1/0'], 13]);
  });

  it('sends a lingering batch at the commit, and leaves no timer of its calls', async () => {
    const bed = new TransactionBed({ lingerMs: 500 });
    const idleTimers = bed.time.timersSet;
    await bed.init({ transactionVersion: 2 });
    bed.producer.beginTransaction();
    await bed.send('a');
    await bed.commit();
    await bed.answer();
    await bed.next(EndTxn).respond({ producerId: 0n, producerEpoch: 1 });
    assert.deepEqual([bed.state.phase, bed.time.timersSet], ['ready', idleTimers]);
  });

  it('without records or offsets ends without a request', async () => {
    const bed = await begun();
    await bed.call((producer) => producer.sendOffsetsToTransaction([], TRANSACTION_GROUP));
    assert.deepEqual([(await bed.commit()).state, bed.waiting], ['resolved', []]);
  });

  it('is followed by an epoch bump when the brokers switch to version 2', async () => {
    const bed = await begun();
    bed.transactionVersion = 2;
    await bed.commit();
    const { producerId, producerEpoch } = bed.next(InitProducerId).body;
    assert.deepEqual([producerId, producerEpoch], [0n, 0]);
  });

  it('includes a record that still waits for metadata at the commit', async () => {
    const bed = await begun();
    bed.holdsMetadata = true;
    await bed.send('a');
    await bed.commit();
    await bed.next(Metadata).respond(bed.metadata());
    await bed.add(0);
    await bed.answer();
    assert.deepEqual(bed.waiting, ['EndTxn']);
  });

  for (const response of ['metadata', 'an error']) {
    it(`is not affected by ${response} for a record of the aborted one`, async () => {
      const bed = await begun({ transactionVersion: 2 });
      bed.holdsMetadata = true;
      await bed.send('a');
      await bed.abort();
      bed.producer.beginTransaction();
      await bed.send('b');
      await bed.next(Metadata).respond(response === 'metadata' ? bed.metadata() : MALFORMED);
      await bed.next(Metadata).respond(bed.metadata());
      assert.deepEqual(bed.inFlight, ['b']);
    });
  }

  for (const [isAborted, state] of [
    [false, 'TRANSACTION_ABORTABLE'],
    [true, 'resolved'],
  ] as const) {
    it(`has a commit that is ${state} if the lookup for ${isAborted ? 'an aborted' : 'a'} send fails`, async () => {
      const bed = await begun();
      bed.holdsMetadata = true;
      const controller = new AbortController();
      await bed.call((producer) => producer.send({ topic: 't', value: null }, { signal: controller.signal }));
      if (isAborted) controller.abort();
      const commit = await bed.commit();
      await bed.next(Metadata).respond(MALFORMED);
      assert.deepEqual([commit.state, commit.error?.cause], [state, isAborted ? undefined : MALFORMED]);
    });
  }

  it('fails with the error of a partitioner', async () => {
    const bed = await begun({}, { partitioner: () => assert.fail('no partition') });
    await bed.send('a', -1);
    assert.deepEqual([bed.state.phase, bed.state.error?.code], ['abortable', 'TRANSACTION_ABORTABLE']);
  });

  for (const [name, retriable, then, phase] of [
    ['rejects a value', false, 'nothing', 'open'],
    ['is unavailable', true, 'nothing', 'abortable'],
    ['rejects a value during the commit', false, 'commit', 'abortable'],
    ['fails for an aborted send during the commit', true, 'abort', 'ready'],
  ] as const) {
    it(`is ${phase} after a serializer ${name}`, async () => {
      const result = new Deferred<Uint8Array>();
      const bed = await begun({}, { valueSerializer: { serializeAsync: () => result.promise } });
      const controller = new AbortController();
      await bed.call((producer) => producer.send({ topic: 't', value: 'a' }, { signal: controller.signal }));
      if (then === 'abort') controller.abort();
      if (then !== 'nothing') await bed.commit();
      result.reject(Object.assign(new Error('failed'), { retriable }));
      await bed.advance();
      assert.equal(bed.state.phase, phase);
    });
  }

  for (const [initVersion, retried] of [
    [5, 'TRANSACTION_ABORTED'],
    [4, 'pending'],
  ] as const) {
    it(`leaves a retried batch ${retried} at an abort, with InitProducerId version ${initVersion}`, async () => {
      const bed = await begun({ initVersion });
      const waiting = await bed.send('a');
      await bed.add(0);
      await bed.answer(DISCONNECTED);
      const flying = await bed.send('b', 2);
      await bed.add(0);
      const unsent = await bed.send('c');
      const abort = await bed.abort();
      assert.deepEqual(states(waiting, flying, unsent, abort), [
        retried,
        'pending',
        'TRANSACTION_ABORTED',
        'pending',
      ]);
    });
  }

  it('fails the batches in flight too when the producer is fenced', async () => {
    const bed = await begun();
    const flying = await bed.send('a');
    await bed.add(0);
    await bed.send('b', 1);
    await bed.add(ErrorCode.PRODUCER_FENCED);
    assert.deepEqual(
      states(flying, await bed.abort(), await bed.send('c')),
      Array(3).fill('PRODUCER_FENCED'),
    );
  });

  for (const [initVersion, transactionVersion, phase] of [
    [2, 0, 'fatal'],
    [3, 0, 'abortable'],
    [2, 2, 'abortable'],
  ] as const) {
    it(`of version ${transactionVersion} is ${phase} after an unknown outcome, with InitProducerId version ${initVersion}`, async () => {
      const bed = await begun({ initVersion, transactionVersion });
      await bed.write();
      await bed.send('b');
      await bed.answer(ErrorCode.UNKNOWN_SERVER_ERROR);
      assert.equal(bed.state.phase, phase);
    });
  }

  it('reuses the sequence of a refused batch if the brokers cannot bump the epoch', async () => {
    const bed = await begun({ initVersion: 2 });
    await bed.write();
    await bed.send('b');
    await bed.answer(ErrorCode.INVALID_RECORD);
    await bed.abort();
    await bed.next(EndTxn).respond();
    bed.producer.beginTransaction();
    await bed.send('c');
    await bed.add(0);
    assert.deepEqual(bed.sequences, ['0/1']);
  });

  it('is aborted by close, which waits for the coordinator', async () => {
    const bed = await begun();
    await bed.write();
    const close = await bed.call((producer) => producer.close());
    assert.deepEqual([close.state, bed.next(EndTxn).body.committed], ['pending', false]);
  });

  it('is left to its commit by close', async () => {
    const bed = await begun();
    await bed.write();
    await bed.commit();
    const close = await bed.call((producer) => producer.close());
    assert.equal(close.state, 'pending');
    await bed.next(EndTxn).respond();
    assert.deepEqual([close.state, bed.warnings], ['resolved', []]);
  });

  it('ends the producer if a batch is not authorized for the transactional id', async () => {
    const bed = await begun({ transactionVersion: 2 });
    await bed.send('a');
    await bed.answer(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
    assert.equal(bed.state.phase, 'fatal');
  });
});

describe('transaction(work)', () => {
  const work = (producer: Producer) => producer.transaction(() => producer.send({ topic: 't', value: 'a' }));
  const ready = () => new TransactionBed().init({ transactionVersion: 2 });

  it('needs a function and a transactional id', async () => {
    const bed = new ProducerBed();
    assert.deepEqual(
      states(await bed.call(work), await bed.call((producer) => producer.transaction(5 as never))),
      ['INVALID_STATE', 'INVALID_ARGUMENT'],
    );
  });

  it('refuses a second call during the commit, and does not abort after a fatal error', async () => {
    const bed = await ready();
    const first = await bed.call(work);
    await bed.answer();
    assert.equal((await bed.call(work)).state, 'INVALID_STATE');
    await bed.next(EndTxn).respond({ errorCode: ErrorCode.PRODUCER_FENCED });
    assert.deepEqual([first.state, bed.warnings], ['PRODUCER_FENCED', []]);
  });

  it('refuses new work after a commit that timed out and succeeded, until that is reported', async () => {
    const bed = await ready();
    const first = await bed.call(work);
    await bed.answer();
    await bed.advance(6000);
    assert.deepEqual([first.state, first.error?.retriable], ['TIMED_OUT', false]);
    await bed.next(EndTxn).respond();
    assert.match(`${(await bed.call(work)).error}`, /has been committed since/);
    assert.deepEqual(states(await bed.commit(), await bed.call(work)), ['resolved', 'pending']);
  });

  it('aborts a commit that timed out and failed, and then does the new work', async () => {
    const bed = await ready();
    await bed.call(work);
    await bed.answer();
    await bed.advance(6000);
    await bed.next(EndTxn).respond({ errorCode: ErrorCode.TRANSACTION_ABORTABLE });
    await bed.call(work);
    await bed.next(EndTxn).respond();
    assert.deepEqual(bed.inFlight, ['a']);
  });

  for (const earlier of ['has failed', 'has a commitTransaction that timed out']) {
    it(`first finishes a transaction that ${earlier}`, async () => {
      const bed = await begun({ transactionVersion: 2 });
      await bed.send('x');
      await bed.answer(earlier === 'has failed' ? ErrorCode.INVALID_RECORD : 0);
      await bed.commit();
      await bed.advance(2000);
      await bed.call(work);
      await bed.next(EndTxn).respond();
      assert.deepEqual(bed.inFlight, ['a']);
    });
  }

  it('neither commits nor aborts a transaction that other code has begun meanwhile', async () => {
    const bed = await ready();
    const done = new Deferred();
    const call = await bed.call((producer) => producer.transaction(() => done.promise));
    await bed.abort();
    bed.producer.beginTransaction();
    done.resolve();
    await bed.advance();
    assert.deepEqual([call.state, bed.state.phase], ['INVALID_STATE', 'open']);
  });

  it('aborts failed work, and passes the record through the interceptors', async () => {
    const seen: unknown[] = [];
    const bed = await new TransactionBed({
      interceptors: [
        {
          onSend: (record) => ({ ...record, value: 'b' }),
          onAcknowledgement: ({ value }, _, error) => seen.push(value, error),
        },
      ],
    }).init({ transactionVersion: 2 });
    const call = await bed.call(work);
    await bed.answer(MALFORMED);
    assert.equal(bed.next(EndTxn).body.committed, false);
    await bed.next(EndTxn).respond();
    assert.deepEqual([call.state, seen], ['MALFORMED', ['b', MALFORMED]]);
  });
});

describe('the transaction state', () => {
  function stateAfter(phases: readonly TransactionPhase[], openMs = 0) {
    let nowMs = 500;
    const state = new TransactionState('id', { timeoutMs: 1000, nowMs: () => nowMs });
    for (const phase of ['initializing', ...phases] as const) {
      state.to(phase, 'test');
      if (phase === 'open') nowMs += openMs;
    }
    return state;
  }

  for (const [phases, openMs, isNew, error, consequence] of [
    [[], 999, false, 'PRODUCER_FENCED', undefined],
    [[], 1000, false, 'INVALID_PRODUCER_EPOCH', 'be closed'],
    [[], 1000, true, 'INVALID_PRODUCER_EPOCH', 'continue'],
    [['committing'], 1000, true, 'PRODUCER_FENCED', 'be closed'],
    [['committing'], 1000, true, 'INVALID_TXN_STATE', undefined],
    [['committing', 'ready'], 1000, true, 'PRODUCER_FENCED', undefined],
  ] as const) {
    it(`explains ${error} of a batch after ${openMs} ms and [${phases}]: ${consequence}`, () => {
      const state = Object.assign(stateAfter(['ready', 'open', ...phases], openMs), { isNew });
      assert.equal(state.explain(ErrorCode[error])?.match(/be closed|continue/)?.[0], consequence);
      assert.equal(state.isOverdue, openMs === 1000);
    });
  }

  it('blames the timeout for INVALID_TXN_STATE only in a commit of version 2', () => {
    const isBlamed = (
      phase: TransactionPhase,
      isNew: boolean,
      errorCode: number = ErrorCode.INVALID_TXN_STATE,
    ) =>
      Object.assign(stateAfter(['ready', 'open', phase], 1000), { isNew }).explainFatal(errorCode) !==
      undefined;
    assert.deepEqual(
      [
        isBlamed('committing', true),
        isBlamed('committing', false),
        isBlamed('aborting', true),
        isBlamed('committing', true, ErrorCode.INVALID_REQUEST),
      ],
      [true, false, false, false],
    );
  });

  it('names the remedy for a repeated initTransactions', () => {
    const init =
      (...phases: TransactionPhase[]) =>
      () =>
        stateAfter(phases).to('initializing', 'initTransactions');
    assert.throws(init(), /await the previous call/);
    assert.throws(init('ready'), /only once/);
    assert.throws(init('ready', 'open'), /only once/);
  });

  it('keeps the first fatal error, and allows no write after it', () => {
    const state = stateAfter(['ready', 'open']);
    const queue = new PartitionQueue('t', 0);
    state.added([queue]);
    state.failForGood(MALFORMED);
    state.failForGood(DISCONNECTED);
    assert.deepEqual([state.error, state.mayWrite(queue)], [MALFORMED, false]);
  });

  it('keeps the cause during an abort, and adds no partition', () => {
    const state = stateAfter(['ready', 'open']);
    state.batchFailed(new Error('failed'));
    assert.equal(state.canAbort, true);
    state.to('aborting', 'test');
    state.join(new PartitionQueue('t', 0));
    assert.deepEqual(
      [state.error?.code, state.isEnding, state.partitionsToAdd],
      ['TRANSACTION_ABORTABLE', true, []],
    );
  });
});
