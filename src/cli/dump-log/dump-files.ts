import { basename, dirname, join, resolve } from 'node:path';
import type { Int64 } from '../../base/int64.ts';
import { MalformedError } from '../../base/malformed-error.ts';
import type { Disk } from '../../env/disk.ts';
import { createNodeEnv } from '../../env/node/create-node-env.ts';
import { printed } from '../../env/node/standard-output.ts';
import { decodeProducerSnapshot } from '../../kafka/log/producer/producer-snapshot.ts';
import { firstSequenceOf } from '../../kafka/log/producer/producer-state-entry.ts';
import { OffsetIndex } from '../../kafka/log/segment/offset-index.ts';
import { TimeIndex } from '../../kafka/log/segment/time-index.ts';
import { TransactionIndex } from '../../kafka/log/segment/transaction-index.ts';
import { readBatch } from '../../wire/kafka/records/records.ts';
import { JavaError } from '../java/java-error.ts';
import type { DumpLogOptions } from '../options/kafka-dump-log.ts';
import { batchLine, optionalLong, recordTexts } from './batch-text.ts';
import { type ContentsOf, contentsReader } from './contents.ts';
import { Findings } from './findings.ts';
import { JournalCheck } from './journal-check.ts';
import { SegmentCheck } from './segment-check.ts';
import { SegmentFile } from './segment-file.ts';

const MAX_INTEGER = 2 ** 31 - 1;
/** No size limit is needed, because indexes are only read here. */
const ANY_SIZE = Number.MAX_SAFE_INTEGER;

/** Dumps the `--files`, then prints any inconsistencies. Returns the exit code. Throws {@link JavaError}. */
export async function dumpFiles(options: DumpLogOptions): Promise<number> {
  const { disk } = createNodeEnv({ logLevel: 'silent' });
  const dump = new LogDump(disk, options);
  const journals = new JournalCheck(disk);
  for (const file of options.required('files').split(',')) {
    const warning = journals.warningFor(file);
    // It follows the dump, so that it stays on the screen, and also explains a dump that fails.
    await dump.dump(file).finally(() => {
      if (warning !== undefined) console.error(`WARNING: ${warning}`);
    });
  }
  dump.findings.print();
  return dump.findings.hasDamage ? 1 : 0;
}

class LogDump {
  readonly findings = new Findings();
  private readonly disk: Disk;
  private readonly options: DumpLogOptions;
  private readonly contentsOf: ContentsOf;
  private readonly showsContents: boolean;

  constructor(disk: Disk, options: DumpLogOptions) {
    this.disk = disk;
    this.options = options;
    this.contentsOf = contentsReader(options);
    const decoders = [
      'print-data-log',
      'offsets-decoder',
      'transaction-log-decoder',
      'cluster-metadata-decoder',
      'share-group-state-decoder',
      'value-decoder-class',
      'key-decoder-class',
    ] as const;
    this.showsContents = decoders.some((name) => options.has(name));
  }

  async dump(file: string): Promise<void> {
    console.log(`Dumping ${file}`);
    const suffix = /\.[^.]*$/.exec(basename(file))?.[0];
    if (suffix === '.log' || suffix === '.checkpoint') await this.dumpLog(file);
    else if (suffix === '.index') this.dumpIndex(file);
    else if (suffix === '.timeindex') this.dumpTimeIndex(file);
    else if (suffix === '.snapshot') this.dumpProducers(file);
    else if (suffix === '.txnindex') this.dumpTransactions(file);
    else console.error(`Ignoring unknown file ${file}`);
  }

  private async dumpLog(file: string): Promise<void> {
    const name = basename(file);
    if (name.endsWith('.log')) console.log(`Log starting offset: ${startOffset(file)}`);
    else if (name === 'bootstrap.checkpoint') console.log('KRaft bootstrap snapshot');
    else {
      const [, offset, epoch] = /^(\d+)-(\d+)\./.exec(name) ?? [];
      console.log(`Snapshot end offset: ${Number(offset)}, epoch: ${Number(epoch)}`);
    }
    const maxBytes = this.options.number('max-bytes') ?? MAX_INTEGER;
    const deep = this.options.has('deep-iteration') || this.showsContents;
    const log = new SegmentFile(this.disk, file);
    try {
      const end = Math.min(log.sizeBytes, maxBytes);
      const report = (position: number, reason: string): void =>
        this.findings.add('damage', file, `  At position ${position}, ${reason}`);
      const check = name.endsWith('.log') ? new SegmentCheck(this.disk, file, report) : undefined;
      let valid = 0;
      let last = -1;
      for (const { batch, position } of log.batches(0, end)) {
        const lines = [batchLine(batch, position)];
        check?.add({ batch, position });
        if (deep) {
          for (const { record, text } of recordTexts(batch)) {
            if (last !== -1 && record.offset !== last + 1) {
              this.findings.add('notConsecutive', file, `  ${last} is followed by ${record.offset}`);
            }
            last = record.offset;
            lines.push(
              this.recordLine(
                text,
                this.showsContents && !batch.isControl ? this.contentsOf(record) : undefined,
              ),
            );
          }
        }
        await printed(`${lines.join('\n')}\n`);
        valid = position + batch.sizeInBytes;
      }
      if (end === log.sizeBytes) check?.end();
      if (end > valid && maxBytes === MAX_INTEGER) {
        console.log(`Found ${end - valid} invalid bytes at the end of ${name}`);
      }
    } finally {
      log.close();
    }
  }

  private recordLine(text: string, contents: ReturnType<ContentsOf> | undefined): string {
    const shown = this.options.has('skip-record-metadata') ? '' : `| ${text}`;
    const key = contents?.key === undefined ? '' : `${shown === '' ? '| ' : ' '}key: ${contents.key}`;
    const payload = contents?.payload === undefined ? '' : ` payload: ${contents.payload}`;
    return shown + key + payload;
  }

  private dumpIndex(file: string): void {
    const log = new SegmentFile(this.disk, logOf(file));
    try {
      const base = startOffset(file);
      const index = new OffsetIndex(this.disk, this.existing(file), base, ANY_SIZE);
      if (index.entries === 0) {
        console.log(`${file} is empty.`);
        return;
      }
      if (this.options.has('index-sanity-check')) {
        if (index.lastOffset < base) throw corruptIndex(file, index.sizeBytes, index.lastOffset, base);
        console.log(`${file} passed sanity check.`);
        return;
      }
      const slice = this.options.number('max-message-size') ?? MAX_INTEGER;
      for (let slot = 0; slot < index.entries; slot += 1) {
        const { offset, position } = index.entry(slot);
        // Stop at the zero padding that a crash leaves at the end of an index.
        if (offset === base && slot > 0) return;
        const [first] = log.batches(position, Math.min(log.sizeBytes, position + slice));
        if (first === undefined) throw new JavaError('java.util.NoSuchElementException', null);
        const { lastOffset } = first.batch;
        if (lastOffset !== offset)
          this.findings.add('indexMismatch', file, `  Index offset: ${offset}, log offset: ${lastOffset}`);
        if (!this.options.has('verify-index-only')) console.log(`offset: ${offset} position: ${position}`);
      }
    } finally {
      log.close();
    }
  }

  private dumpTimeIndex(file: string): void {
    const log = new SegmentFile(this.disk, logOf(file));
    try {
      const base = startOffset(file);
      const offsets = new OffsetIndex(
        this.disk,
        this.existing(file.replace(/timeindex$/, 'index')),
        base,
        ANY_SIZE,
      );
      const index = new TimeIndex(this.disk, this.existing(file), base, ANY_SIZE);
      if (this.options.has('index-sanity-check')) {
        const { offset } = index.lastEntry;
        if (index.entries > 0 && offset < base) throw corruptIndex(file, index.sizeBytes, offset, base);
        console.log(`${file} passed sanity check.`);
        return;
      }
      let previous: Int64 = -1;
      for (let slot = 0; slot < index.entries; slot += 1) {
        const { timestamp, offset } = index.entry(slot);
        if (offset === base && slot > 0) return;
        const { position } = offsets.lookup(offset);
        this.checkTimestamp(file, log, { timestamp, offset, position, previous });
        if (!this.options.has('verify-index-only')) {
          console.log(`timestamp: ${timestamp} offset: ${offset}`);
        }
        previous = timestamp;
      }
    } finally {
      log.close();
    }
  }

  private checkTimestamp(
    file: string,
    log: SegmentFile,
    entry: { timestamp: Int64; offset: number; position: number; previous: Int64 },
  ): void {
    const { timestamp, offset, position, previous } = entry;
    let found: number | undefined;
    for (const { batch } of log.batches(position, log.sizeBytes)) {
      if (batch.lastOffset < offset) continue;
      found = batch.lastOffset;
      if (found !== offset) break;
      let latest: Int64 = -1;
      for (const record of readBatch(batch)) if (record.timestamp > latest) latest = record.timestamp;
      const indexed = `  Index timestamp: ${timestamp}`;
      if (latest !== timestamp)
        this.findings.add('timeMismatch', file, `${indexed}, log timestamp: ${latest}`);
      if (previous >= timestamp)
        this.findings.add('timeDisorder', file, `${indexed}, Previously indexed timestamp: ${previous}`);
      return;
    }
    this.findings.add(
      'timeOffsetMissing',
      file,
      `Indexed offset: ${offset}, found log offset: ${found ?? -1}`,
    );
  }

  private dumpTransactions(file: string): void {
    const index = new TransactionIndex(this.disk, file, startOffset(file));
    for (const { producerId, firstOffset, lastOffset, lastStableOffset } of index.all()) {
      const offsets = `firstOffset: ${firstOffset} lastOffset: ${lastOffset}`;
      console.log(`version: 0 producerId: ${producerId} ${offsets} lastStableOffset: ${lastStableOffset}`);
    }
  }

  private dumpProducers(file: string): void {
    if (this.disk.stat(file)?.kind !== 'file') {
      throw new JavaError('java.nio.file.NoSuchFileException', file);
    }
    try {
      for (const entry of decodeProducerSnapshot(this.disk.readFile(file))) {
        const batch = entry.lastBatch;
        const first = optionalLong(entry.currentTransactionFirstOffset);
        const epochs = `producerEpoch: ${entry.producerEpoch} coordinatorEpoch: ${entry.coordinatorEpoch}`;
        const state = `currentTxnFirstOffset: ${first} lastTimestamp: ${entry.lastTimestamp} `;
        const sequences =
          batch === undefined
            ? ''
            : `firstSequence: ${firstSequenceOf(batch)} lastSequence: ${batch.lastSequence} lastOffset: ${batch.lastOffset} offsetDelta: ${batch.offsetDelta} timestamp: ${batch.timestamp}`;
        console.log(`producerId: ${entry.producerId} ${epochs} ${state}${sequences}`);
      }
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      console.error(error.message);
    }
  }

  /** Throws if the file is missing, because opening a missing index would create it. */
  private existing(path: string): string {
    if (this.disk.stat(path)?.kind === 'file') return path;
    throw new JavaError('java.io.FileNotFoundException', `${path} (No such file or directory)`);
  }
}

function startOffset(file: string): number {
  const [digits = ''] = basename(file).split('.');
  if (/^\d+$/.test(digits)) return Number(digits);
  throw new JavaError('java.lang.NumberFormatException', `For input string: "${digits}"`);
}

/** Returns the path of the log segment for an index file. */
function logOf(file: string): string {
  const [digits] = basename(file).split('.');
  return join(dirname(resolve(file)), `${digits}.log`);
}

function corruptIndex(file: string, sizeBytes: number, lastOffset: number, baseOffset: number): JavaError {
  return new JavaError(
    'org.apache.kafka.storage.internals.log.CorruptIndexException',
    `Corrupt index found, index file ${resolve(file)} has non-zero size ${sizeBytes} but the last offset is ${lastOffset} which is less than the base offset ${baseOffset}`,
  );
}
