import {
  type LowSpace,
  largestTopics,
  lowSpaceBytesOf,
  RESERVE_SETTING,
  reserveBytesOf,
} from '../../../base/disk-reserve.ts';
import { KafkaError } from '../common/kafka-error.ts';
import type { Admin } from './admin.ts';

type Options = { readonly signal?: AbortSignal; readonly timeoutMs?: number };

/** A broker's log directories that have little free space. Empty if it does not respond, or denies this user. */
export async function findLowSpace(
  admin: Admin,
  brokerId: number,
  options: Options = {},
): Promise<(LowSpace & { readonly totalBytes: number })[]> {
  const resource = { type: 'BROKER', name: String(brokerId), keys: [RESERVE_SETTING] } as const;
  const [configs, described] = await Promise.all([
    admin.describeConfigs([resource], options).settled(),
    admin.describeLogDirs([brokerId], options).settled(),
  ]);
  const [config] = configs.values();
  const directories = described.get(brokerId) ?? [];
  if (directories instanceof KafkaError) return [];
  const entries = config instanceof KafkaError ? [] : config?.entries;
  const value = entries?.find(({ name }) => name === RESERVE_SETTING)?.value;
  const setting = value ? Number(value) : undefined;
  return directories.flatMap(({ path, totalBytes, usableBytes: freeBytes, replicas }) => {
    if (!totalBytes || freeBytes === undefined) return [];
    const logCount = replicas.filter(({ sizeBytes }) => sizeBytes > 0).length;
    const reserveBytes = reserveBytesOf(totalBytes, setting, logCount);
    if (freeBytes >= lowSpaceBytesOf(totalBytes, reserveBytes)) return [];
    return {
      path,
      totalBytes,
      freeBytes,
      reserveBytes,
      topics: largestTopics(replicas),
    };
  });
}
