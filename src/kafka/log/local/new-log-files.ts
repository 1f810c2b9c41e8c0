import { isOutOfDescriptors } from '../../../base/out-of-descriptors.ts';
import type { Disk, DiskFile } from '../../../env/disk.ts';
import { openAsync, removeAsync } from '../../../env/off-thread.ts';
import { createFileAside } from '../../../storage/replace-file.ts';
import { FileSuffix, offsetFileName, PARTITION_METADATA } from '../common/file-names.ts';
import { formatPartitionMetadata } from './partition-metadata.ts';

/** The files of an empty log, whose topic id is durable. */
export interface NewLogFiles {
  readonly topicId: string | undefined;
  /** The open `.log` file of the first segment. */
  readonly records: DiskFile;
}

/**
 * Fills an empty directory off the main thread. The calls run one at a time, because concurrent ones would occupy
 * threads that only wait for the kernel's lock on the directory. After a failure, no file is open.
 */
export async function createLogFiles(
  disk: Disk,
  directory: string,
  topicId: string | undefined,
): Promise<NewLogFiles> {
  const records = await createSegmentFiles(disk, directory);
  try {
    if (topicId !== undefined) await writeTopicId(disk, directory, topicId);
  } catch (error) {
    records.close();
    throw error;
  }
  return { topicId, records };
}

async function createSegmentFiles(disk: Disk, directory: string): Promise<DiskFile> {
  const create = (suffix: string): Promise<DiskFile> =>
    openAsync(disk, `${directory}/${offsetFileName(0, suffix)}`, 'create');
  for (const suffix of [FileSuffix.offsetIndex, FileSuffix.timeIndex]) (await create(suffix)).close();
  return create(FileSuffix.log);
}

async function writeTopicId(disk: Disk, directory: string, topicId: string): Promise<void> {
  const path = `${directory}/${PARTITION_METADATA}`;
  try {
    await createFileAside(disk, path, formatPartitionMetadata(topicId));
  } catch (error) {
    // The next attempt would assume that the file is durable, although its name was not synced.
    if (isOutOfDescriptors(error)) await removeAsync(disk, path);
    throw error;
  }
}
