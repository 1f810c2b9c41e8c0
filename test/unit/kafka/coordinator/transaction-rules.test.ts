import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { TimeSlicer } from '../../../../src/base/time-slicer.ts';
import {
  ending,
  LAST_EPOCH,
  newTransaction,
  type Transaction,
} from '../../../../src/kafka/coordinator/transaction/transaction.ts';
import { transactionCodec } from '../../../../src/kafka/coordinator/transaction/transaction-codec.ts';
import {
  TransactionCoordinator,
  type TransactionFilter,
} from '../../../../src/kafka/coordinator/transaction/transaction-coordinator.ts';
import type {
  EndRequest,
  InitRequest,
  InitResult,
} from '../../../../src/kafka/coordinator/transaction/transaction-shard.ts';
import type { ProtocolRequest } from '../../../../src/kafka/coordinator/transaction/verdicts.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { buildBatch } from '../../../../src/wire/kafka/records/builder.ts';
import { encodeRecord } from '../../../support/kafka/encode-record.ts';
import { errorName, flush, MemoryPartitionLog, quietLog } from '../../../support/kafka/group-harness.ts';
import { VirtualTime } from '../../../support/virtual-time.ts';

const TIMEOUT_MS = 60_000;
const WRITE_TIMEOUT_MS = 5000;
const EXPIRATION_MS = 600_000;
const RETRY_MS = 100;
const PRODUCER = { transactionalId: 'id', producerId: 70n, producerEpoch: 3, protocol: 1 } as const;
const ledger = (...indexes: number[]) => new Map([['ledger', new Set(indexes)]]);
const ONGOING = { state: 'Ongoing', partitions: ledger(0), startedMs: 0 } as const;
const stored = (changes: Partial<Transaction>): Transaction => ({
  ...newTransaction(70n, TIMEOUT_MS, 0),
  producerEpoch: 3,
  ...changes,
});
const at = (producerEpoch: number, producerId = 70n) => ({ producerId, producerEpoch });

/** A coordinator that has loaded the given state for each id. New producer ids start at 71. */
async function loaded(changes: Partial<Transaction> = {}, ids = ['id']) {
  const time = new VirtualTime(0);
  const log = new MemoryPartitionLog();
  const markers: { text: string; respond: (isWritten: boolean) => void }[] = [];
  const forgotten: number[] = [];
  let nextProducerId = 71n;
  const coordinator = new TransactionCoordinator({
    env: { clock: time, timers: time, log: quietLog },
    pace: new TimeSlicer(time, Infinity),
    config: {
      maxTimeoutMs: () => TIMEOUT_MS,
      expirationMs: EXPIRATION_MS,
      expiryIntervalMs: EXPIRATION_MS,
      loadBufferBytes: 1_000_000,
      writeTimeoutMs: WRITE_TIMEOUT_MS,
    },
    partitionLog: log,
    statePartitions: () => 1,
    producerIds: { next: async () => nextProducerId++ },
    markers: {
      write: ({ committed, producerEpoch, coordinatorEpoch }) =>
        new Promise((respond) => {
          markers.push({
            text: `${committed ? 'commit' : 'abort'} ${producerEpoch} from ${coordinatorEpoch}`,
            respond,
          });
        }),
      forget: (partition) => void forgotten.push(partition),
    },
  });
  log.appendRaw(
    buildBatch(
      ids.map((transactionalId) => ({
        timestamp: 0,
        ...encodeRecord(transactionCodec, { transactionalId, value: stored(changes) }),
      })),
    ),
  );
  log.onHighWatermark = (offset) => coordinator.highWatermarkAdvanced(0, offset);
  await coordinator.elect(0, 5);
  const outcome = async (response: Promise<InitResult>) => {
    const { error, producerId, producerEpoch } = await response;
    if (error === ErrorCode.NONE) return `${producerId}/${producerEpoch}`;
    assert.deepEqual([producerId, producerEpoch], [-1n, -1]);
    return errorName(error);
  };
  return {
    time,
    log,
    coordinator,
    forgotten,
    sent: () => markers.map(({ text }) => text),
    current: () => coordinator.describe('id').transaction,
    respondToMarker: (index: number, isWritten = true) => {
      markers[index]?.respond(isWritten);
      return flush();
    },
    init: (over: Partial<InitRequest> = {}) =>
      outcome(
        coordinator.init({ transactionalId: 'id', timeoutMs: TIMEOUT_MS, expected: undefined, ...over }),
      ),
    end: (over: Partial<EndRequest> = {}) =>
      outcome(coordinator.end({ ...PRODUCER, isCommit: true, ...over })),
    add: (over: Partial<ProtocolRequest> = {}, partitions = ledger(1)) =>
      coordinator.addPartitions({ ...PRODUCER, ...over }, partitions).then(errorName),
    verify: (over: Partial<ProtocolRequest> = {}) =>
      errorName(coordinator.verify({ ...PRODUCER, ...over }, 'ledger', 0)),
  };
}

type Case<R> = [name: string, state: Partial<Transaction>, request: Partial<R>, expected: string];

describe('verifying a partition', () => {
  const cases: Case<ProtocolRequest>[] = [
    ['a partition of the open transaction', ONGOING, {}, 'NONE'],
    ['a partition that was not added', { ...ONGOING, partitions: ledger(1) }, {}, 'TRANSACTION_ABORTABLE'],
    ['a producer without a transaction', {}, {}, 'TRANSACTION_ABORTABLE'],
    ['a committing transaction', { ...ONGOING, state: 'PrepareCommit' }, {}, 'CONCURRENT_TRANSACTIONS'],
    ['an aborting transaction', { ...ONGOING, state: 'PrepareAbort' }, {}, 'CONCURRENT_TRANSACTIONS'],
    ['an old epoch', ONGOING, at(2), 'PRODUCER_FENCED'],
    ['another producer id', ONGOING, at(3, 9n), 'INVALID_PRODUCER_ID_MAPPING'],
    ['an unknown transactional id', ONGOING, { transactionalId: 'other' }, 'INVALID_PRODUCER_ID_MAPPING'],
    ['an empty transactional id', ONGOING, { transactionalId: '' }, 'INVALID_REQUEST'],
  ];
  for (const [name, state, request, expected] of cases)
    it(`returns ${expected} for ${name}`, async () =>
      assert.equal((await loaded(state)).verify(request), expected));
});

describe('InitProducerId', () => {
  const rotatedFrom9 = { protocol: 2, lastProducerId: 9n } as const;
  const cases: Case<InitRequest>[] = [
    ['a new producer', {}, {}, '70/4'],
    ['the current producer', {}, { expected: at(3) }, '70/4'],
    ['an old epoch', {}, { expected: at(2) }, 'PRODUCER_FENCED'],
    ['another producer id', {}, { expected: at(3, 9n) }, 'PRODUCER_FENCED'],
    ['the previous id with epochs left', rotatedFrom9, { expected: at(3, 9n) }, 'PRODUCER_FENCED'],
    ['another id in the last epoch', at(LAST_EPOCH), { expected: at(LAST_EPOCH, 9n) }, 'PRODUCER_FENCED'],
    ['an old epoch of an exhausted id', at(LAST_EPOCH), { expected: at(3) }, 'PRODUCER_FENCED'],
    ['any producer of an id without an epoch', at(-1), { expected: at(3, 9n) }, '70/0'],
    ['an old epoch during a transaction', ONGOING, { expected: at(2) }, 'PRODUCER_FENCED'],
    ['the current epoch during a transaction', ONGOING, { expected: at(3) }, 'CONCURRENT_TRANSACTIONS'],
    ['an ending transaction', { state: 'PrepareCommit' }, {}, 'CONCURRENT_TRANSACTIONS'],
    ['a timeout of 0', {}, { timeoutMs: 0 }, 'INVALID_TRANSACTION_TIMEOUT'],
    ['a timeout above the maximum', {}, { timeoutMs: TIMEOUT_MS + 1 }, 'INVALID_TRANSACTION_TIMEOUT'],
    ['an empty id, whatever the timeout', {}, { transactionalId: '', timeoutMs: 0 }, 'INVALID_REQUEST'],
  ];
  for (const [name, state, request, expected] of cases)
    it(`returns ${expected} for ${name}`, async () =>
      assert.equal(await (await loaded(state)).init(request), expected));

  it('does not give the new producer id to the producer that was replaced', async () => {
    const { init } = await loaded(at(LAST_EPOCH));
    assert.equal(await init(), '71/0');
    assert.equal(await init({ expected: at(LAST_EPOCH) }), 'PRODUCER_FENCED');
  });

  it('lets a protocol 2 producer bump its epoch during its own transaction', async () => {
    const { init, respondToMarker } = await loaded({ ...ONGOING, protocol: 2 });
    assert.equal(await init({ expected: at(3) }), 'CONCURRENT_TRANSACTIONS');
    await respondToMarker(0);
    assert.equal(await init({ expected: at(3) }), '70/4');
  });

  it('fences the old producer even if the abort cannot be written, and reuses that epoch', async () => {
    const { init, log, verify, sent, respondToMarker } = await loaded(ONGOING);
    log.appendError = ErrorCode.NOT_ENOUGH_REPLICAS;
    assert.equal(await init(), 'COORDINATOR_NOT_AVAILABLE');
    assert.equal(verify(), 'PRODUCER_FENCED');
    log.appendError = undefined;
    assert.equal(await init(), 'CONCURRENT_TRANSACTIONS');
    assert.deepEqual(sent(), ['abort 4 from 5']);
    await respondToMarker(0);
    assert.equal(await init(), '70/5');
  });

  it('forgets a fencing epoch that it could not write once a later epoch is written', async () => {
    const { init, log, add, respondToMarker } = await loaded(ONGOING);
    log.appendError = ErrorCode.NOT_ENOUGH_REPLICAS;
    await init();
    log.appendError = undefined;
    await init();
    await respondToMarker(0);
    assert.deepEqual([await init(), await add(at(5))], ['70/5', 'NONE']);
  });

  it('allocates no producer id for a known transactional id', async () => {
    const { init } = await loaded();
    assert.deepEqual([await init(), await init({ transactionalId: 'other' })], ['70/4', '71/0']);
  });
});

describe('AddPartitionsToTxn', () => {
  const committing = { state: 'PrepareCommit' } as const;
  const cases: Case<ProtocolRequest>[] = [
    ['another epoch while protocol 1 ends', committing, at(2), 'PRODUCER_FENCED'],
    ['protocol 2 while protocol 1 ends', committing, { ...at(2), protocol: 2 }, 'CONCURRENT_TRANSACTIONS'],
    ['an empty transactional id', {}, { transactionalId: '' }, 'INVALID_REQUEST'],
  ];
  for (const [name, state, request, expected] of cases)
    it(`returns ${expected} for ${name}`, async () =>
      assert.equal(await (await loaded(state)).add(request), expected));

  it('waits until the previous transaction is complete', async () => {
    const { add, current, respondToMarker } = await loaded({ ...ONGOING, ...committing });
    const added = add();
    assert.equal(await add(), 'CONCURRENT_TRANSACTIONS', 'only one request waits');
    await respondToMarker(0);
    assert.deepEqual([await added, current()?.state, current()?.partitions], ['NONE', 'Ongoing', ledger(1)]);
  });

  it('is validated again after it has waited', async () => {
    const { add, respondToMarker } = await loaded({ ...committing, protocol: 2 });
    const added = add(at(2));
    await respondToMarker(0);
    assert.equal(await added, 'PRODUCER_FENCED');
  });

  it('returns CONCURRENT_TRANSACTIONS if the previous transaction takes 100 ms, and adds nothing later', async () => {
    const { add, time, current, respondToMarker } = await loaded(committing);
    const added = add();
    time.advance(100);
    assert.equal(await added, 'CONCURRENT_TRANSACTIONS');
    await respondToMarker(0);
    assert.equal(current()?.state, 'CompleteCommit');
  });

  it('returns NOT_COORDINATOR if the coordinator resigns while it waits', async () => {
    const { add, coordinator } = await loaded(committing);
    const added = add();
    coordinator.resign(0, 6);
    assert.equal(await added, 'NOT_COORDINATOR');
  });

  it('keeps the partitions and start time of an open transaction, and writes only changes', async () => {
    const { add, time, log, current } = await loaded(ONGOING);
    time.advance(7);
    const audit = new Map([['audit', new Set([0])]]);
    for (const partitions of [ledger(0), ledger(0, 1), audit, audit])
      assert.equal(await add({}, partitions), 'NONE');
    assert.deepEqual(
      [current()?.partitions, current()?.startedMs],
      [new Map([...ledger(0, 1), ...audit]), 0],
    );
    assert.equal(log.endOffset, 3);
  });

  it('starts a transaction without the partitions of the last one', async () => {
    const { add, time, current } = await loaded({ state: 'CompleteCommit', partitions: ledger(0, 1) });
    time.advance(7);
    await add();
    assert.deepEqual(
      [current()?.state, current()?.partitions, current()?.startedMs],
      ['Ongoing', ledger(1), 7],
    );
  });
});

describe('EndTxn', () => {
  const committed = { state: 'CompleteCommit', protocol: 2 } as const;
  const afterRotation = { ...committed, producerEpoch: 0, lastProducerId: 9n };
  const v2 = (epoch: number, id?: bigint) => ({ protocol: 2, ...at(epoch, id) }) as const;
  const cases: Case<EndRequest>[] = [
    ['a commit', ONGOING, {}, '70/3'],
    ['a commit in the last epoch', { ...ONGOING, ...at(LAST_EPOCH) }, at(LAST_EPOCH), `70/${LAST_EPOCH}`],
    ['a repeated commit', { state: 'CompleteCommit' }, {}, '70/3'],
    ['a repeated abort', { state: 'CompleteAbort' }, { isCommit: false }, '70/3'],
    ['a commit after an abort', { state: 'CompleteAbort' }, {}, 'INVALID_TXN_STATE'],
    ['an abort without a transaction', {}, { isCommit: false }, 'INVALID_TXN_STATE'],
    ['an unknown transactional id', {}, { transactionalId: 'other' }, 'INVALID_PRODUCER_ID_MAPPING'],
    ['an empty transactional id', {}, { transactionalId: '' }, 'INVALID_REQUEST'],
    ['a protocol 2 commit', ONGOING, v2(3), '70/4'],
    ['a protocol 2 commit without a transaction', committed, v2(3), 'INVALID_TXN_STATE'],
    ['a protocol 2 abort without a transaction', {}, { ...v2(3), isCommit: false }, '70/4'],
    ['a repeated protocol 2 commit', committed, v2(2), '70/3'],
    ['the previous epoch in protocol 1', committed, at(2), 'PRODUCER_FENCED'],
    ['the previous epoch during the next transaction', { ...ONGOING, protocol: 2 }, v2(2), 'PRODUCER_FENCED'],
    ['the epoch before the previous one', committed, v2(1), 'PRODUCER_FENCED'],
    ['the previous epoch of another id', committed, v2(2, 9n), 'INVALID_PRODUCER_ID_MAPPING'],
    ['a repeated commit of the previous id', afterRotation, v2(LAST_EPOCH, 9n), '70/0'],
    [
      'the fencing epoch of the previous id',
      afterRotation,
      v2(LAST_EPOCH + 1, 9n),
      'INVALID_PRODUCER_ID_MAPPING',
    ],
    ['the last epoch of an unrelated id', afterRotation, v2(LAST_EPOCH, 8n), 'INVALID_PRODUCER_ID_MAPPING'],
    [
      'the previous id in a later epoch',
      { ...afterRotation, ...at(1) },
      v2(LAST_EPOCH, 9n),
      'INVALID_PRODUCER_ID_MAPPING',
    ],
  ];
  for (const [name, state, request, expected] of cases)
    it(`returns ${expected} for ${name}`, async () =>
      assert.equal(await (await loaded(state)).end(request), expected));

  it('sets the start time only if there was no transaction', () => {
    const startOf = (state: Partial<Transaction>) =>
      ending(stored(state), false, { protocol: 2, nowMs: 7 }).startedMs;
    assert.deepEqual([startOf({ ...ONGOING, updatedMs: 3 }), startOf({})], [0, 7]);
  });

  it('must be retried while a write is in flight, like all other changes', async () => {
    const { log, add, end, init } = await loaded(committed);
    log.commitAtOnce = false;
    void add();
    assert.deepEqual([await end(v2(2)), await add(), await init()], Array(3).fill('CONCURRENT_TRANSACTIONS'));
  });

  it('sends markers only once the decision is committed, even after a timeout', async () => {
    const { log, end, time, sent } = await loaded(ONGOING);
    log.commitAtOnce = false;
    const response = end();
    time.advance(WRITE_TIMEOUT_MS);
    assert.deepEqual([await response, sent()], ['COORDINATOR_NOT_AVAILABLE', []]);
    log.commit();
    assert.deepEqual(sent(), ['commit 3 from 5']);
  });

  it('allocates no producer id in protocol 1', async () => {
    const { init, end } = await loaded({ ...ONGOING, ...at(LAST_EPOCH) });
    await end(at(LAST_EPOCH));
    assert.equal(await init({ transactionalId: 'other' }), '71/0');
  });
});

describe('completing a transaction', () => {
  it('retries a failed write without sending the markers again', async () => {
    const { log, time, sent, current, respondToMarker } = await loaded({ state: 'PrepareCommit' });
    log.appendError = ErrorCode.NOT_ENOUGH_REPLICAS;
    await respondToMarker(0);
    log.appendError = undefined;
    time.advance(RETRY_MS);
    assert.deepEqual([current()?.state, sent()], ['CompleteCommit', ['commit 3 from 5']]);
  });

  it('writes nothing more after a write that commits late', async () => {
    const { log, time, current, respondToMarker } = await loaded({ state: 'PrepareCommit' });
    log.commitAtOnce = false;
    await respondToMarker(0);
    time.advance(WRITE_TIMEOUT_MS + RETRY_MS);
    log.commit();
    time.advance(RETRY_MS);
    assert.deepEqual([current()?.state, log.endOffset], ['CompleteCommit', 2]);
  });

  for (const delayMs of [0, WRITE_TIMEOUT_MS]) {
    it(`after ${delayMs} ms does not complete the next one before its markers are written`, async () => {
      const { log, time, add, end, current, respondToMarker } = await loaded({ state: 'PrepareCommit' });
      log.commitAtOnce = false;
      await respondToMarker(0);
      time.advance(delayMs);
      log.commitAtOnce = true;
      log.commit();
      await add();
      await end();
      time.advance(RETRY_MS);
      assert.equal(current()?.state, 'PrepareCommit');
      await respondToMarker(1);
      assert.equal(current()?.state, 'CompleteCommit');
    });
  }

  for (const next of [at(4), at(3, 71n)]) {
    it(`of producer ${next.producerId}/${next.producerEpoch} ignores the markers of 70/3`, async () => {
      const { coordinator, log, current, respondToMarker } = await loaded({ state: 'PrepareCommit' });
      const value = stored({ state: 'PrepareAbort', ...next });
      log.appendRaw(
        buildBatch([{ timestamp: 0, ...encodeRecord(transactionCodec, { transactionalId: 'id', value }) }]),
      );
      await coordinator.elect(0, 7);
      await respondToMarker(0);
      assert.equal(current()?.state, 'PrepareAbort');
    });
  }

  it('sends no markers after a resignation', async () => {
    const { coordinator, log, end, sent } = await loaded(ONGOING);
    log.commitAtOnce = false;
    const response = end();
    coordinator.resign(0, 6);
    assert.deepEqual([await response, sent()], ['NOT_COORDINATOR', []]);
  });

  it('ignores a second response to its markers once the next transaction is open', async () => {
    const { coordinator, add, current, respondToMarker } = await loaded({ state: 'PrepareCommit' });
    await coordinator.elect(0, 7);
    await respondToMarker(1);
    await add();
    await respondToMarker(0);
    assert.equal(current()?.state, 'Ongoing');
  });
});

describe('a transaction that times out', () => {
  it('fences its protocol 1 producer', async () => {
    const { time, init, respondToMarker } = await loaded(ONGOING);
    time.advance(TIMEOUT_MS);
    await respondToMarker(0);
    assert.equal(await init({ expected: at(3) }), 'PRODUCER_FENCED');
  });

  it('is aborted by a retry if the first write fails', async () => {
    const { time, log, sent } = await loaded(ONGOING);
    log.appendError = ErrorCode.NOT_ENOUGH_REPLICAS;
    time.advance(TIMEOUT_MS);
    log.appendError = undefined;
    time.advance(RETRY_MS);
    assert.deepEqual(sent(), ['abort 4 from 5']);
  });

  it('is aborted after the write that was in flight at its deadline', async () => {
    const { add, log, time, sent } = await loaded(ONGOING);
    time.advance(TIMEOUT_MS - 1);
    log.commitAtOnce = false;
    void add();
    time.advance(1);
    log.commitAtOnce = true;
    log.commit();
    time.advance(RETRY_MS);
    assert.deepEqual(sent(), ['abort 4 from 5']);
  });

  it('is not aborted while its commit is being written', async () => {
    const { time, log, end, current } = await loaded(ONGOING);
    log.commitAtOnce = false;
    void end();
    time.advance(TIMEOUT_MS);
    log.commit();
    assert.equal(current()?.state, 'PrepareCommit');
  });

  it('in the last epoch does not give the fencing epoch to its protocol 2 producer', async () => {
    const { time, init, respondToMarker } = await loaded({ ...ONGOING, ...at(LAST_EPOCH), protocol: 2 });
    time.advance(TIMEOUT_MS);
    await respondToMarker(0);
    assert.equal(await init({ expected: at(LAST_EPOCH) }), 'PRODUCER_FENCED');
  });
});

describe('the expiry of transactional ids', () => {
  for (const [name, state, expected] of [
    ['deletes an id that has been idle for the expiration time', {}, 'TRANSACTIONAL_ID_NOT_FOUND'],
    ['keeps an id that was used later', { updatedMs: 1 }, 'NONE'],
    ['keeps an open transaction', { ...ONGOING, timeoutMs: 2 * EXPIRATION_MS }, 'NONE'],
  ] as const) {
    it(name, async () => {
      const { time, coordinator } = await loaded(state);
      time.advance(EXPIRATION_MS + RETRY_MS);
      assert.equal(errorName(coordinator.describe('id').error), expected);
    });
  }

  it('keeps an id with a write in flight', async () => {
    const { time, log, add, current } = await loaded();
    log.commitAtOnce = false;
    void add();
    time.advance(EXPIRATION_MS);
    log.commit();
    assert.equal(current()?.state, 'Ongoing');
  });

  it('deletes 1000 ids at a time, and continues soon', async () => {
    const { time, log } = await loaded(
      {},
      Array.from({ length: 1001 }, (_, index) => `id-${index}`),
    );
    time.advance(EXPIRATION_MS + RETRY_MS);
    assert.deepEqual(
      log.batches.map(({ baseOffset, nextOffset }) => nextOffset - baseOffset),
      [1001, 1000, 1],
    );
  });
});

describe('the transaction coordinator', () => {
  const ALL = { states: [], producerIds: [], longerThanMs: -1 };

  it('lists the transactions that match all filters', async () => {
    const { coordinator, time } = await loaded({ ...ONGOING, startedMs: 5 });
    const count = (filter: Partial<TransactionFilter>) =>
      coordinator.list({ ...ALL, ...filter }).transactions.length;
    assert.deepEqual([{}, { longerThanMs: 0 }].map(count), [1, 0]);
    time.advance(15);
    assert.deepEqual(
      [{ states: ['Ongoing'] }, { producerIds: [70n] }, { longerThanMs: 9 }].map(count),
      [1, 1, 1],
    );
    assert.deepEqual(
      [{ states: ['Empty'] }, { producerIds: [9n] }, { longerThanMs: 10 }].map(count),
      [0, 0, 0],
    );
  });

  it('reports that it is loading or closed', async () => {
    const { coordinator } = await loaded();
    const errors = () => [coordinator.list(ALL).error, coordinator.describe('id').error].map(errorName);
    void coordinator.elect(0, 7);
    assert.deepEqual(errors(), Array(2).fill('COORDINATOR_LOAD_IN_PROGRESS'));
    coordinator.close();
    assert.deepEqual(errors(), Array(2).fill('COORDINATOR_NOT_AVAILABLE'));
  });

  it('fails its writes, cancels its timers and stops sending markers when it closes', async () => {
    const { coordinator, log, time, add, forgotten } = await loaded(ONGOING);
    log.commitAtOnce = false;
    const response = add();
    coordinator.close();
    time.advance(0);
    assert.deepEqual([time.timersSet, forgotten], [0, [0]]);
    assert.equal(await response, 'NOT_COORDINATOR');
  });

  it('returns no epoch that it could not write', async () => {
    const { log, init } = await loaded();
    log.appendError = ErrorCode.NOT_LEADER_OR_FOLLOWER;
    assert.equal(await init(), 'NOT_COORDINATOR');
  });

  it('keeps sending markers after a reelection or an outdated resignation', async () => {
    const { coordinator, end, sent, forgotten } = await loaded(ONGOING);
    await coordinator.elect(0, 6);
    coordinator.resign(0, 4);
    await end();
    assert.deepEqual([sent(), forgotten], [['commit 3 from 6'], []]);
  });

  it('stops sending markers when its replica is deleted, and restarts at the first epoch', async () => {
    const { coordinator, sent, forgotten } = await loaded({ state: 'PrepareAbort' });
    coordinator.resign(0, undefined);
    await coordinator.elect(0, 0);
    assert.deepEqual([sent(), forgotten], [['abort 3 from 5', 'abort 3 from 0'], [0]]);
  });

  it('does not know a new transactional id that it could not write', async () => {
    const { coordinator, log, init } = await loaded();
    log.appendError = ErrorCode.NOT_ENOUGH_REPLICAS;
    assert.equal(await init({ transactionalId: 'other' }), 'COORDINATOR_NOT_AVAILABLE');
    assert.equal(errorName(coordinator.describe('other').error), 'TRANSACTIONAL_ID_NOT_FOUND');
  });
});

describe('a record of __transaction_state', () => {
  const encode = (state: Partial<Transaction>) =>
    encodeRecord(transactionCodec, { transactionalId: 'id', value: stored(state) });
  const STATE_POSITION = 16;

  it('has a null list of partitions only in the Empty state', () => {
    assert.deepEqual(
      [{}, ONGOING].map((state) => encode(state).value?.readInt32BE(STATE_POSITION + 1)),
      [-1, 1],
    );
  });

  it('is skipped with an unknown key version, and malformed with an unknown state', () => {
    const { key, value } = encode({});
    assert.equal(transactionCodec.decode(Buffer.from([0, 1]), value), undefined);
    value?.writeInt8(99, STATE_POSITION);
    assert.throws(() => transactionCodec.decode(key, value), /unknown transaction state 99/);
  });
});
