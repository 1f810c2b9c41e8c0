import assert from 'node:assert/strict';
import type { Disk } from '../../../src/env/disk.ts';
import type { LogManager } from '../../../src/kafka/log/log-manager.ts';
import { decodeProducerSnapshot } from '../../../src/kafka/log/producer/producer-snapshot.ts';
import { batchesIn } from '../../../src/wire/kafka/records/batch.ts';
import { readBatch } from '../../../src/wire/kafka/records/records.ts';
import type { GoldenFile } from '../../support/golden-checks/check.ts';
import { type Expected, filesOf, LOG_DIR, type OpenedArchive, openArchive } from './kafka-log-archive.ts';
import { CLEANER_CHECKPOINT, checkCompacted, cleanedBetween, halfIndexed } from './kafka-log-cleaned.ts';
import { describeRecord, type ExpectedRecord } from './kafka-log-reading.ts';

function filesUnder(disk: Disk, path: string, prefix = ''): Map<string, Buffer> {
  const files = new Map<string, Buffer>();
  for (const name of disk.list(path)) {
    const full = `${path}/${name}`;
    if (disk.stat(full)?.kind === 'directory') {
      for (const [each, content] of filesUnder(disk, full, `${prefix}${name}/`)) files.set(each, content);
    } else {
      files.set(prefix + name, disk.readFile(full));
    }
  }
  return files;
}

/** A file in a form in which it can be compared with the one that Apache's broker left. */
function comparable(path: string, content: Buffer): unknown {
  if (path.endsWith('-checkpoint')) return content.toString('utf8').split('\n').sort();
  return content.toString('hex');
}

/** What a lone broker does as leader of all its partitions. */
function leadAll(manager: LogManager): void {
  for (const log of manager.allLogs()) {
    if (log.config.messageFormatMagic === 2)
      log.assignEpochStartOffset(log.latestEpoch ?? 0, log.logEndOffset);
    log.updateHighWatermark(log.logEnd);
  }
}

/** Not the log's own. */
const NOT_COMPARED = /^(\.lock|meta\.properties)$/;

/**
 * Our snapshot may have more producers, which Apache's broker has expired by record age, and more batches for
 * each, which Apache's broker ignores.
 */
function compareProducers(path: string, found: Buffer, expected: Buffer, { isLive }: OpenedArchive): void {
  const theirs = decodeProducerSnapshot(expected);
  const known = new Set(theirs.map(({ producerId }) => producerId));
  const [shared, more] = [true, false].map((isKnown) =>
    decodeProducerSnapshot(found).filter(({ producerId }) => known.has(producerId) === isKnown),
  );
  const asApache = (entries: typeof theirs = []) => entries.map((entry) => entry.withLastBatchOnly());
  assert.deepEqual(asApache(shared), asApache(theirs), path);
  for (const producer of more ?? []) assert.ok(!isLive(producer), path);
}

const partitionOf = (path: string) => path.slice(0, Math.max(0, path.indexOf('/')));

function recordsOf(files: ReadonlyMap<string, Buffer>, partition: string): ExpectedRecord[] {
  const segments = [...files.keys()].filter(
    (path) => partitionOf(path) === partition && path.endsWith('.log'),
  );
  return segments
    .sort()
    .flatMap((path) =>
      [...batchesIn(files.get(path) ?? Buffer.alloc(0))]
        .filter((batch) => !batch.isControl)
        .flatMap((batch) => [...readBatch(batch)].map((record) => describeRecord({ batch, record }))),
    );
}

/** Compares what our log manager leaves in an archive's directory with what Apache's broker left there. */
export async function checkLeft(archive: GoldenFile, after: GoldenFile, expected: Expected): Promise<void> {
  const opened = await openArchive(archive, expected);
  leadAll(opened.manager);
  await opened.manager.shutdown();
  const [found, theirs] = [filesUnder(opened.disk, LOG_DIR), filesOf(after)];
  const before = filesOf(archive);
  const cleaned = cleanedBetween(before, theirs);
  const half = halfIndexed(before);
  const isCompared = (path: string) => {
    if (NOT_COMPARED.test(path) || cleaned.has(partitionOf(path))) return false;
    if (/(index|snapshot)$/.test(path) && half.has(partitionOf(path))) return false;
    return cleaned.size === 0 || path !== CLEANER_CHECKPOINT;
  };
  const paths = (files: ReadonlyMap<string, Buffer>) => [...files.keys()].filter(isCompared).sort();
  assert.deepEqual(paths(found), paths(theirs));
  for (const path of paths(theirs)) {
    const [a, b] = [found.get(path), theirs.get(path)];
    assert.ok(a !== undefined && b !== undefined);
    if (path.endsWith('.snapshot')) compareProducers(path, a, b, opened);
    else assert.deepEqual(comparable(path, a), comparable(path, b), path);
  }
  for (const partition of cleaned) checkCompacted(recordsOf(found, partition), recordsOf(theirs, partition));
}
