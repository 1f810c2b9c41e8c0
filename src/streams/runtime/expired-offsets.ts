import type { Admin } from '../../clients/kafka/admin/admin.ts';
import { isMissing } from '../../clients/kafka/admin/find-groups.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { Inspection, InternalTopicOptions } from '../assignment/internal-topics.ts';
import { RESET_EFFECT, StreamsError } from '../core/errors.ts';
import type { ChangelogReader } from '../restore/changelog-reader.ts';

/**
 * Refuses state without a group, because the input would be added to it again. Brokers delete a stopped group
 * when its offsets expire. Missing offsets alone prove nothing: an input may be new, or not committed yet.
 */
export async function refuseExpiredOffsets(
  admin: Admin,
  reader: ChangelogReader,
  { layout, existing }: Inspection,
  { applicationId, ignoredChangelogs = [] }: InternalTopicOptions,
): Promise<void> {
  const isGroupMissing = async (): Promise<boolean> => {
    const [group] = (await admin.describeConsumerGroups([applicationId]).settled()).values();
    return group !== undefined && isMissing(group);
  };
  const partitions = layout.subtopologies.flatMap(({ changelogs, tasks }) =>
    changelogs
      .filter((topic) => existing.has(topic) && !ignoredChangelogs.includes(topic))
      .flatMap((topic) => Array.from({ length: tasks }, (_, partition) => ({ topic, partition }))),
  );
  if (partitions.length === 0 || !(await isGroupMissing())) return;
  const ends = await admin
    .listOffsets(partitions.map((one) => ({ ...one, at: 'latest' as const })))
    .settled();
  const written = partitions.filter(({ topic, partition }) => {
    const end = ends.get(`${topic}-${partition}`);
    return end instanceof KafkaError || end?.offset !== 0;
  });
  if (written.length === 0) return;
  // The records may all be aborted, so one has to be read.
  let found: string | undefined;
  const restoration = reader.follow(
    written.map((one) => ({
      ...one,
      checkpoint: undefined,
      restore(): void {
        found = one.topic;
        restoration.stop();
      },
      clear(): void {},
    })),
  );
  await restoration.catchUp();
  restoration.stop();
  // Another instance may have created the group and written the record in the meantime.
  if (found === undefined || !(await isGroupMissing())) return;
  throw new StreamsError(
    'INVALID_STATE',
    `the changelog ${found} has state, but the offsets of group ${applicationId} have expired or were deleted, so the stores would include their input twice: set the group's offsets to where it stopped, or run "streamkeeper streams reset ${applicationId} --force". To accept the duplicates, list the topic in ignoredChangelogs. ${RESET_EFFECT}`,
  );
}
