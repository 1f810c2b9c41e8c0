import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { offsetFileName } from '../../../../src/kafka/log/common/file-names.ts';
import type { LogConfig } from '../../../../src/kafka/log/common/log-config.ts';
import { isDamageError } from '../../../../src/kafka/log/common/log-error.ts';
import type { UnifiedLog } from '../../../../src/kafka/log/unified-log.ts';
import { BatchField, batchesIn } from '../../../../src/wire/kafka/records/batch.ts';
import { endMarker, testBatch } from '../../../support/kafka/log-batches.ts';
import { type LogBed, logBed, putFile } from '../../../support/kafka/log-bed.ts';
import { loadedManager, logConfig } from '../../../support/kafka/log-env.ts';
import { A } from '../../../support/kafka/replica-bed.ts';

const fileOf = (suffix: string, baseOffset = 0): string => `/data/t-0/${offsetFileName(baseOffset, suffix)}`;
const MARKER_TYPE = 69;

type Damage = (batch: Buffer) => unknown;
const flip =
  (at: number): Damage =>
  (batch) =>
    batch.writeUInt8(batch.readUInt8(at) ^ 1, at);
const zeros: Damage = (batch) => batch.fill(0);
const zerosAfterOffsets: Damage = (batch) => batch.fill(0, BatchField.producerId);

/** A log with one record in each batch. In its scripts, `p` and `q` are transactional producers, and `-` is another. */
class ScriptedLog {
  private bed: LogBed;
  private readonly config: Partial<LogConfig>;
  private readonly sequences = { p: 0, q: 0 };

  private constructor(bed: LogBed, config: Partial<LogConfig>) {
    this.bed = bed;
    this.config = config;
  }

  static async of(script: string, config: Partial<LogConfig> = {}): Promise<ScriptedLog> {
    const settings = { retentionMs: -1, ...config };
    return new ScriptedLog(await logBed([], settings), settings).append(script);
  }

  get log(): UnifiedLog {
    return this.bed.log;
  }

  /** The producer id and the first offset of each. */
  get openTransactions(): [bigint, number][] {
    return this.log
      .activeProducers()
      .filter(({ currentTxnStartOffset }) => currentTxnStartOffset >= 0)
      .map(({ producerId, currentTxnStartOffset }) => [producerId, currentTxnStartOffset]);
  }

  /** `p` is a record, `p.small` one in a batch of a marker's size, and `p.COMMIT` and `p.ABORT` are markers. */
  append(script: string): this {
    for (const step of script.split(' ')) {
      const [name, kind] = step.split('.');
      const producerId = name === 'p' ? 2n : 3n;
      if (name !== 'p' && name !== 'q') this.log.appendAsLeader(testBatch(), 0);
      else if (kind === 'COMMIT' || kind === 'ABORT')
        this.log.appendAsLeader(endMarker(kind, producerId), 0, 'coordinator');
      else {
        const valueBytes = kind === 'small' ? 5 : 20;
        const baseSequence = this.sequences[name]++;
        this.log.appendAsLeader(testBatch({ producerId, baseSequence, valueBytes, transactional: true }), 0);
      }
    }
    this.log.updateHighWatermark(this.log.logEndOffset);
    return this;
  }

  async damage(offset: number, damage: Damage, count = 1): Promise<void> {
    await this.log.flush();
    const { disk } = this.bed.env;
    const path = fileOf('.log', this.log.cleanable.segments.floor(offset)?.baseOffset);
    const bytes = Buffer.from(disk.readFile(path));
    const batches = [...batchesIn(bytes)].filter(({ baseOffset }) => baseOffset >= offset).slice(0, count);
    damage(bytes.subarray(batches[0]?.start, batches.at(-1)?.end));
    const file = disk.open(path, 'write');
    file.write([bytes], 0);
    file.close();
  }

  async damageSnapshot(offset: number): Promise<void> {
    await this.log.flush();
    putFile(this.bed.env.disk, fileOf('.snapshot', offset), Buffer.alloc(8, 1));
  }

  /** After a crash, the recovery point is at the log end, and there is no journal. */
  async restart(after: 'crash' | 'stop', ...lostFiles: string[]): Promise<void> {
    const { env } = this.bed;
    await this.bed.manager.shutdown();
    if (after === 'crash') env.disk.remove('/data/.kafka_cleanshutdown');
    for (const suffix of lostFiles) env.disk.remove(fileOf(suffix));
    const manager = await loadedManager(env, { configFor: () => logConfig(this.config) });
    const log = manager.get(A) ?? assert.fail('the log was not loaded');
    log.updateHighWatermark(log.logEndOffset);
    this.bed = { env, manager, log };
  }

  /** The offsets of the records that a `read_committed` consumer gets. After each error (`!`), it moves on by one offset. */
  async consume(): Promise<string> {
    const seen: (number | string)[] = [];
    for (let startOffset = this.log.logStartOffset; startOffset < this.log.logEndOffset; ) {
      const options = {
        startOffset,
        maxBytes: 10_000,
        isolation: 'last-stable-offset',
        minOneMessage: true,
      } as const;
      const read = await this.log.readAsync(options).catch((error) => assert.ok(isDamageError(error), error));
      if (read === undefined) {
        seen.push('!');
        startOffset += 1;
        continue;
      }
      if (read.bytes === 0) return [...seen, 'waits'].join(' ');
      let aborted = read.abortedTransactions ?? [];
      for (const { baseOffset, producerId, isControl, nextOffset } of batchesIn(Buffer.concat(read.chunks))) {
        const own = aborted.filter(
          (each) => each.producerId === producerId && each.firstOffset <= baseOffset,
        );
        if (isControl) aborted = aborted.filter((each) => !own.includes(each));
        else if (own.length === 0) seen.push(baseOffset);
        startOffset = nextOffset;
      }
      assert.ok(startOffset > options.startOffset, `no progress after ${seen}`);
    }
    return seen.join(' ');
  }

  /** Expects the same records now, and after each kind of restart. */
  async expect(records: string): Promise<void> {
    assert.equal(await this.consume(), records);
    for (const after of ['stop', 'crash', 'crash', 'stop'] as const) {
      await this.restart(after);
      assert.equal(await this.consume(), records, `after a ${after}`);
    }
  }

  async runCleaner(): Promise<void> {
    for (let round = 0; round < 10; round++) await this.bed.env.pass(15_000);
  }
}

describe('a marker with one changed byte', () => {
  const fields = {
    ...BatchField,
    loweredOffset: 7,
    producerId: BatchField.producerId + 7,
    type: MARKER_TYPE,
  };
  for (const [field, at] of Object.entries(fields)) {
    if (field === 'leaderEpoch') continue;
    for (const [outcome, opposite, records] of [
      ['COMMIT', 'ABORT', '0 1 2 ! 4'],
      ['ABORT', 'COMMIT', '0 ! 4 5'],
    ] as const) {
      it(`in its ${field} keeps the outcome ${outcome}`, async () => {
        const log = await ScriptedLog.of(`- p p p.${outcome} -`);
        await log.damage(3, flip(at));
        await log.restart('crash', '.txnindex');
        log.append(`p p.${opposite}`);
        await log.expect(records);
        assert.equal(log.log.damage?.unknownFrom, undefined);
      });
    }
  }

  it('ends its transaction as the last batch of the log', async () => {
    const log = await ScriptedLog.of('- p p.COMMIT');
    await log.damage(2, flip(MARKER_TYPE));
    await log.restart('crash');
    await log.append('p p.ABORT -').expect('0 1 ! 5');
  });

  it("does not end another producer's transaction", async () => {
    const log = await ScriptedLog.of('q p p.COMMIT -');
    await log.damage(2, flip(BatchField.producerId + 7));
    await log.restart('crash');
    await log.append('q.ABORT').expect('1 ! 3');
  });
});

describe('a marker that cannot be read', () => {
  for (const [name, damage] of Object.entries({ zeros, zerosAfterOffsets })) {
    for (const later of ['p p.ABORT -', 'p p.COMMIT -', '- - -']) {
      it(`stops consumers before its transaction (${name}, then ${later})`, async () => {
        const log = await ScriptedLog.of('- p - p.COMMIT -');
        await log.damage(3, damage);
        await log.restart('crash');
        assert.equal(log.log.damage?.unknownFrom, 1);
        const rest = { 'p p.ABORT -': '7', 'p p.COMMIT -': '5 7' }[later] ?? '5 6 7';
        await log.append(later).expect(`0 ! ! ! 4 ${rest}`);
        assert.equal(log.log.damage?.unknownFrom, 1);
      });
    }
  }

  it('stops consumers before its transaction if the batch before it is destroyed too', async () => {
    const log = await ScriptedLog.of('- p - p.COMMIT -');
    await log.damage(2, zeros, 2);
    await log.restart('crash');
    assert.equal(log.log.damage?.unknownFrom, 1);
    await log.append('p p.ABORT -').expect('0 ! ! ! 4 7');
  });

  it('is an abort if the transaction index lists it, and ends no other transaction', async () => {
    const log = await ScriptedLog.of('q p p.ABORT -');
    await log.damage(2, zeros);
    await log.restart('crash');
    await log.append('q.COMMIT').expect('0 ! 3');
  });

  it('is no commit just because the transaction index lacks it', async () => {
    const log = await ScriptedLog.of('p p.ABORT -');
    await log.damage(1, zeros);
    await log.restart('crash', '.txnindex');
    await log.append('p p.COMMIT').expect('! ! 2 3');
  });

  it('keeps the cleaner from its transaction, also in an earlier segment', async () => {
    const log = await ScriptedLog.of('- p', { compact: true });
    log.log.roll();
    log.append('p.COMMIT -');
    await log.damage(2, zeros);
    await log.restart('crash');
    log.append('p p.ABORT');
    const { sizeBytes } = log.log;
    await log.runCleaner();
    assert.equal(log.log.sizeBytes, sizeBytes);
    await log.expect('0 ! ! 3');
  });

  it('stops no consumer once a truncation has removed it', async () => {
    const log = await ScriptedLog.of('p - p.COMMIT -');
    await log.damage(2, zeros);
    await log.restart('crash');
    log.log.truncateTo(2);
    assert.equal(await log.consume(), 'waits');
    await log.append('p.COMMIT').expect('0 1');
  });
});

describe('damage in ordinary batches of an open transaction stops consumers only there', () => {
  const cases: [script: string, Damage, count: number][] = [
    ['p p -', zeros, 1],
    ['p - -', zeros, 1],
    ['p p -', flip(BatchField.length), 1],
    ['p p.small -', flip(BatchField.attributes + 1), 1],
    ['p p p p', zeros, 2],
  ];
  for (const [index, [script, damage, count]] of cases.entries()) {
    for (const outcome of ['COMMIT', 'ABORT']) {
      it(`case ${index}: ${script} p.${outcome}`, async () => {
        const log = await ScriptedLog.of(script);
        await log.damage(1, damage, count);
        await log.restart('crash');
        assert.equal(await log.consume(), 'waits');
        const isCommit = outcome === 'COMMIT';
        const last = count === 1 || isCommit ? ` ${count + 1}` : '';
        await log.append(`p.${outcome}`).expect(`${isCommit ? '0 ' : ''}${count === 1 ? '!' : '! !'}${last}`);
      });
    }
  }
});

describe('a rebuild of the indexes', () => {
  const cases: [outcome: string, Damage, lost: string[], records: string][] = [
    ['COMMIT', flip(MARKER_TYPE), ['.txnindex'], '0 ! 2'],
    ['ABORT', flip(MARKER_TYPE), ['.txnindex'], '! 2 3'],
    ['ABORT', zerosAfterOffsets, [], '! 2 3'],
    ['COMMIT', zerosAfterOffsets, [], '! ! 2'],
    ['ABORT', zeros, [], '! ! ! !'],
  ];
  for (const [index, [outcome, damage, lost, records]] of cases.entries()) {
    it(`lets no later marker decide after a damaged ${outcome} (case ${index})`, async () => {
      const log = await ScriptedLog.of(`p p.${outcome} - p p.${outcome === 'COMMIT' ? 'ABORT' : 'COMMIT'}`);
      log.log.roll();
      await log.damage(1, damage);
      await log.restart('stop', '.index', ...lost);
      await log.expect(records);
    });
  }

  it('lists an abort once if its damaged marker ends the segment', async () => {
    const log = await ScriptedLog.of('- p p.ABORT');
    log.log.roll();
    await log.damage(2, zerosAfterOffsets);
    await log.restart('stop', '.index');
    const aborted = log.log.cleanable.segments.floor(0)?.transactionIndex.all() ?? [];
    assert.deepEqual(
      Array.from(aborted, ({ firstOffset, lastOffset }) => [firstOffset, lastOffset]),
      [[1, 2]],
    );
  });
});

describe('a truncation after damage', () => {
  for (const [name, damage] of Object.entries({
    'a changed producer': flip(BatchField.producerId + 7),
    zerosAfterOffsets,
    zeros,
  })) {
    it(`in a commit marker reopens only the transactions that were open (${name})`, async () => {
      const log = await ScriptedLog.of('p p.COMMIT - q - q.ABORT - p', { indexIntervalBytes: 0 });
      await log.damage(1, damage);
      log.log.truncateTo(5);
      assert.deepEqual(log.openTransactions, [[3n, 3]]);
    });
  }

  it('in a base offset does not reopen a transaction that was committed after it', async () => {
    const log = await ScriptedLog.of('p - p.COMMIT - - - -', { indexIntervalBytes: 0 });
    await log.damage(1, flip(6));
    log.log.truncateTo(5);
    assert.deepEqual(log.openTransactions, []);
  });

  it('in a snapshot reopens a transaction of an earlier segment whose commit marker it removes', async () => {
    const log = await ScriptedLog.of('p -');
    log.log.roll();
    await log.append('- p.COMMIT').damageSnapshot(2);
    log.log.truncateTo(3);
    assert.deepEqual(log.openTransactions, [[2n, 0]]);
  });
});
