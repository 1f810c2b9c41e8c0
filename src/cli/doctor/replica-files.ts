import {
  DAMAGED_LOG_REMEDY,
  DAMAGED_LOGS_KEY,
  INCOMPLETE_LOG_REMEDY,
  INCOMPLETE_LOGS_KEY,
  type PathList,
  STRAY_LOG_REMEDY,
  STRAY_LOGS_KEY,
  UNASSIGNED_LOG_REMEDY,
  UNASSIGNED_LOGS_KEY,
  UNKNOWN_OUTCOME_REMEDY,
  UNKNOWN_OUTCOME_TEXT,
} from '../../base/log-directory-status.ts';
import type { Admin } from '../../clients/kafka/admin/admin.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { Finding } from './finding.ts';

const REPORTS = [
  { key: DAMAGED_LOGS_KEY, text: 'records are damaged in', remedy: DAMAGED_LOG_REMEDY },
  { key: INCOMPLETE_LOGS_KEY, text: 'older segments are missing from', remedy: INCOMPLETE_LOG_REMEDY },
  { key: STRAY_LOGS_KEY, text: 'unused logs take disk space in', remedy: STRAY_LOG_REMEDY },
  { key: UNASSIGNED_LOGS_KEY, text: 'the cluster no longer manages', remedy: UNASSIGNED_LOG_REMEDY },
];

/** Reports damaged and incomplete replicas, and logs that are not in use. Apache's brokers report none of these. */
export async function checkReplicaFiles(admin: Admin, brokerIds: readonly number[]): Promise<Finding[]> {
  return (await Promise.all(brokerIds.map((id) => checkFilesOf(admin, id)))).flat();
}

async function checkFilesOf(admin: Admin, id: number): Promise<Finding[]> {
  const resource = { type: 'BROKER', name: String(id), keys: REPORTS.map(({ key }) => key) } as const;
  const [config] = (await admin.describeConfigs([resource]).settled()).values();
  if (config instanceof KafkaError) {
    // The check of the broker's id reports that this user is not authorized.
    if (config.code.endsWith('AUTHORIZATION_FAILED')) return [];
    const message = `broker ${id}: cannot check for damage, missing segments and unused directories: ${config.message}`;
    return [{ check: 'brokers', verdict: 'unknown', message }];
  }
  return REPORTS.flatMap(({ key, text, remedy: usual }): Finding[] => {
    const value = config?.entries.find(({ name }) => name === key)?.value;
    if (typeof value !== 'string') return [];
    const { count, paths }: PathList = JSON.parse(value);
    if (count === 0) return [];
    const more =
      count > paths.length ? ` and ${count - paths.length} more, which the broker's log names` : '';
    const message = `broker ${id}: ${text} ${paths.join(', ')}${more}`;
    const remedy = message.includes(UNKNOWN_OUTCOME_TEXT) ? `${usual}. ${UNKNOWN_OUTCOME_REMEDY}` : usual;
    return [{ check: 'brokers', verdict: key === DAMAGED_LOGS_KEY ? 'problem' : 'warning', message, remedy }];
  });
}
