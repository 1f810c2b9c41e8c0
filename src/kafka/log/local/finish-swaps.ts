import { basename } from 'node:path';
import type { Log } from '../../../env/log.ts';
import type { FileComputation } from '../common/file-io.ts';
import { FileSuffix, offsetOfFileName } from '../common/file-names.ts';
import type { LogConfig } from '../common/log-config.ts';
import { LogSegment, type SegmentContext } from '../segment/segment.ts';

/** Completes the swaps that a crash has interrupted. `swaps` are the names of their complete `.swap` files. */
export function* finishSwaps(
  env: SegmentContext,
  { directory, config, log }: { readonly directory: string; readonly config: LogConfig; readonly log: Log },
  swaps: readonly string[],
): FileComputation<void> {
  const { disk } = env;
  let from = Number.MAX_SAFE_INTEGER;
  let to = -1;
  for (const name of swaps.filter((swap) => swap.endsWith(FileSuffix.log + FileSuffix.swap))) {
    const place = { directory, baseOffset: offsetOfFileName(name) ?? 0, suffix: FileSuffix.swap };
    const segment = new LogSegment(env, place, config);
    from = Math.min(from, segment.baseOffset);
    to = Math.max(to, yield* segment.readNextOffset());
    segment.release();
    // Opening created the missing indexes, empty. The next start would swap them in for the rebuilt ones.
    for (const path of segment.files) if (!swaps.includes(basename(path))) disk.remove(path);
  }
  for (const name of disk.list(directory).filter((each) => !each.endsWith(FileSuffix.swap))) {
    const offset = offsetOfFileName(name);
    if (offset === undefined || offset < from || offset >= to) continue;
    log.info(`Removing ${directory}/${name}, which a finished compaction or split has replaced`);
    disk.remove(`${directory}/${name}`);
  }
  for (const name of swaps)
    disk.rename(`${directory}/${name}`, `${directory}/${name.slice(0, -FileSuffix.swap.length)}`);
}
