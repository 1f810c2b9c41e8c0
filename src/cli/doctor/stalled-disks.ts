import { STALLED_LOG_DIRS_KEY, type StalledLogDir } from '../../base/log-directory-status.ts';
import { Admin } from '../../clients/kafka/admin/admin.ts';
import type { ClusterOptions } from '../../clients/kafka/cluster/cluster-options.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { Env } from '../../env/env.ts';
import type { Finding } from './finding.ts';

const REMEDY =
  "check the disk and the kernel's log. Writes to these partitions wait for it, unless an in-sync replica on a working disk " +
  'has taken over. The replicas catch up when the disk responds again';

/**
 * Reports log directories that complete no sync. It has its own connections, which the other checks must not use, because
 * such a broker can have stale metadata.
 */
export async function checkStalledDisks(
  env: Env,
  options: ClusterOptions,
  brokerIds: readonly number[],
): Promise<Finding[]> {
  await using admin = new Admin(env, options);
  const findings = brokerIds.map(async (id) => {
    const resource = { type: 'BROKER', name: String(id), keys: [STALLED_LOG_DIRS_KEY] } as const;
    const [config] = (await admin.describeConfigs([resource]).settled()).values();
    // A broker that does not respond, or that denies this user, is reported by another check.
    const entries = config instanceof KafkaError ? [] : config?.entries;
    const value = entries?.find(({ name }) => name === STALLED_LOG_DIRS_KEY)?.value;
    const directories: StalledLogDir[] = JSON.parse(value ?? '[]');
    return directories.map((directory) => findingOf(id, directory));
  });
  return (await Promise.all(findings)).flat();
}

function findingOf(id: number, { path, stalledMs, count, partitions }: StalledLogDir): Finding {
  const more = count > partitions.length ? ` and ${count - partitions.length} more` : '';
  const message =
    `broker ${id}: log directory ${path} has completed no sync for ${Math.floor(stalledMs / 1000)} s. ` +
    `Its partitions: ${partitions.join(', ') || 'none'}${more}`;
  return { check: 'brokers', verdict: 'problem', message, remedy: REMEDY };
}
