import { DISK_FULL_KEY, LOW_SPACE_REMEDY, lowSpaceText, RESERVE_SETTING } from '../../base/disk-reserve.ts';
import type { Admin } from '../../clients/kafka/admin/admin.ts';
import { findLowSpace } from '../../clients/kafka/admin/low-space.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { Finding } from './finding.ts';

/** Reports offline log directories. One that held no replica is invisible to the partition check. */
export async function checkLogDirectories(admin: Admin, brokerIds: readonly number[]): Promise<Finding[]> {
  const described = await admin.describeLogDirs(brokerIds, { partitions: [] }).settled();
  return [...described].flatMap(([id, directories]) =>
    // A broker that does not respond, or that denies this user, is reported by another check.
    (directories instanceof KafkaError ? [] : directories)
      .filter(({ error }) => error !== undefined)
      .map(({ path }) => ({
        check: 'brokers',
        verdict: 'warning',
        message: `broker ${id}: log directory ${path} is offline`,
        remedy:
          "the broker's log has the cause, such as a full or failed disk or deleted files: remove it, and restart the broker",
      })),
  );
}

async function areAllFull(admin: Admin, brokerIds: readonly number[]): Promise<boolean> {
  const resources = brokerIds.map(
    (id) => ({ type: 'BROKER', name: String(id), keys: [DISK_FULL_KEY] }) as const,
  );
  const configs = await admin.describeConfigs(resources).settled();
  return [...configs.values()].every(
    (config) =>
      !(config instanceof KafkaError) &&
      config.entries.some(({ name, value }) => name === DISK_FULL_KEY && value === 'true'),
  );
}

/** Low space is a problem only if every broker says that it refuses producers. A cluster with one full disk may work. */
export async function checkDiskSpace(admin: Admin, brokerIds: readonly number[]): Promise<Finding[]> {
  const found = await Promise.all(brokerIds.map((id) => findLowSpace(admin, id)));
  const isFull = found.some((directories) => directories.length > 0) && (await areAllFull(admin, brokerIds));
  return found.flatMap((directories, index) =>
    directories.map((directory) => ({
      check: 'brokers',
      verdict: isFull ? 'problem' : 'warning',
      message: `broker ${brokerIds[index]}: ${lowSpaceText(directory)}`,
      remedy:
        directory.reserveBytes >= directory.totalBytes
          ? `lower ${RESERVE_SETTING}, which reserves the whole volume`
          : LOW_SPACE_REMEDY,
    })),
  );
}
