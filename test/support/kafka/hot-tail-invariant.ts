import assert from 'node:assert/strict';
import { UnifiedLog } from '../../../src/kafka/log/unified-log.ts';

/** The methods that change a log's segments or use its hot tail. */
const CHECKED = [
  'appendAsLeader',
  'appendAsFollower',
  'truncateTo',
  'truncateFullyAndStartAt',
  'applyRetention',
  'deleteOldSegments',
  'read',
  'readSoon',
  'readAsync',
] as const;

/**
 * The cached chunks lie in the segments and follow each other up to the log end. It reads no files, because tests
 * count and break disk calls.
 */
function assertHotTailAgrees(log: UnifiedLog): void {
  const { segments } = log['local'];
  const chunks = log['hotTail']['chunks'].filter((chunk) => chunk !== undefined);
  for (const [index, { lastOffset, segmentBaseOffset, position, buffer }] of chunks.entries()) {
    const next = chunks[index + 1];
    const what = `the hot tail of ${log.directory} has a chunk that ends at offset ${lastOffset}`;
    if (next === undefined) assert.equal(lastOffset + 1, log.logEndOffset, `${what}, not at the log end`);
    else assert.ok(lastOffset < next.baseOffset, `${what}, but the next begins at ${next.baseOffset}`);
    // Retention leaves the chunks of deleted segments, which no read can reach.
    if (lastOffset < log.logStartOffset) continue;
    const segment = segments.floor(lastOffset);
    assert.equal(segmentBaseOffset, segment?.baseOffset, `${what}, in another segment than the log`);
    const end = next?.segmentBaseOffset === segmentBaseOffset ? next.position : segment?.sizeBytes;
    assert.equal(position + buffer.length, end, `${what}, at another position than the segment`);
  }
}

/** From now on, every log of this process checks its hot tail after each change and read. */
export function checkHotTails(): void {
  for (const name of CHECKED) {
    const method = UnifiedLog.prototype[name];
    Reflect.set(UnifiedLog.prototype, name, function (this: UnifiedLog, ...args: unknown[]): unknown {
      const result: unknown = Reflect.apply(method, this, args);
      assertHotTailAgrees(this);
      return result;
    });
  }
}
