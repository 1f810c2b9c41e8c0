import { MalformedError } from '../../../base/malformed-error.ts';
import { batchesIn } from '../../../wire/kafka/records/batch.ts';
import { LogError } from '../../log/common/log-error.ts';
import type { AppendInfo } from '../../log/common/log-types.ts';
import { OffsetOrderError } from '../../log/common/segment-errors.ts';
import { UnexpectedAppendOffsetError } from '../../log/local/log-append.ts';
import type { UnifiedLog } from '../../log/unified-log.ts';

/**
 * Appends replicated batches unchanged, one at a time if together they exceed a segment (as after
 * `segment.bytes` was lowered). The first batch of an empty log may begin below the log start, if
 * DeleteRecords left the leader's log starting inside a batch. Throws LogError: CORRUPT_MESSAGE for corrupt
 * data, OFFSET_OUT_OF_RANGE for batches below the log end.
 */
export function appendReplicated(log: UnifiedLog, records: Buffer, leaderEpoch: number): AppendInfo {
  try {
    return appendWhole(log, records, leaderEpoch);
  } catch (error) {
    if (error instanceof MalformedError || error instanceof OffsetOrderError) {
      throw new LogError('CORRUPT_MESSAGE', error.message, { cause: error });
    }
    if (!(error instanceof UnexpectedAppendOffsetError)) throw error;
    throw new LogError('OFFSET_OUT_OF_RANGE', error.message, { cause: error });
  }
}

function appendWhole(log: UnifiedLog, records: Buffer, leaderEpoch: number): AppendInfo {
  try {
    return log.appendAsFollower(records, leaderEpoch);
  } catch (error) {
    if (error instanceof LogError && error.error === 'RECORD_LIST_TOO_LARGE') {
      return appendOneByOne(log, records, leaderEpoch);
    }
    const isFirst =
      error instanceof UnexpectedAppendOffsetError &&
      log.logEndOffset === log.logStartOffset &&
      error.firstOffset < log.logEndOffset &&
      error.lastOffset >= log.logEndOffset;
    if (!isFirst) throw error;
    log.truncateFullyAndStartAt(error.firstOffset);
    return log.appendAsFollower(records, leaderEpoch);
  }
}

function appendOneByOne(log: UnifiedLog, records: Buffer, leaderEpoch: number): AppendInfo {
  let all: AppendInfo | undefined;
  for (const { start, end } of batchesIn(records)) {
    const info = log.appendAsFollower(records.subarray(start, end), leaderEpoch);
    if (info.lastOffset < 0) break;
    all = all === undefined ? info : { ...info, firstOffset: all.firstOffset };
  }
  return all ?? log.appendAsFollower(records, leaderEpoch);
}
