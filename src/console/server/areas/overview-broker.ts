import { byText } from '../../../base/text.ts';
import type { overviewCalls } from '../../api/overview.ts';
import { versionOf } from '../../api/seen.ts';
import { checkSeen } from '../common/check-seen.ts';
import { ConsoleError, toFailure } from '../common/console-error.ts';
import type { AreaDependencies, Handlers } from '../common/handlers.ts';

type Calls = Pick<typeof overviewCalls, 'brokerLogDirectories' | 'brokerLoggers' | 'setLogLevel'>;

export function brokerHandlers({ clusters }: AreaDependencies): Handlers<Calls> {
  /** Check that the broker exists, because the admin client would otherwise wait until it times out. */
  const adminFor = async (id: number, signal: AbortSignal) => {
    const admin = clusters.admin();
    const { brokers } = await admin.describeCluster({ signal });
    if (brokers.some((broker) => broker.id === id)) return admin;
    throw new ConsoleError('NO_BROKER', `broker ${id} is not online in this cluster`, 404);
  };
  const brokerLoggers: Handlers<Calls>['brokerLoggers'] = async ({ id }, signal) => {
    const admin = await adminFor(id, signal);
    const [described] = (await admin.describeConfigs([loggersOf(id)], { signal })).values();
    return (described?.entries ?? [])
      .map(({ name, value }) => ({ name, level: value ?? '' }))
      .sort((a, b) => byText(a.name, b.name));
  };
  return {
    async brokerLogDirectories({ id }, signal) {
      const found = await (await adminFor(id, signal)).describeLogDirs([id], { signal });
      return (found.get(id) ?? []).map(
        ({ path, error, replicas, usableBytes = null, totalBytes = null }) => ({
          path,
          failure: error === undefined ? null : toFailure(error),
          replicas: replicas.length,
          bytes: replicas.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
          usableBytes,
          totalBytes,
        }),
      );
    },
    brokerLoggers,
    async setLogLevel({ id, name, seen, level }, signal) {
      await checkSeen(seen, async () => {
        const stored = (await brokerLoggers({ id }, signal)).find((logger) => logger.name === name)?.level;
        return [versionOf(stored), `the level is now ${stored ?? 'not set'}`];
      });
      const changes = [{ name, operation: 'SET', value: level } as const];
      await (await adminFor(id, signal)).incrementalAlterConfigs([{ ...loggersOf(id), changes }], { signal });
      return null;
    },
  };
}

function loggersOf(id: number) {
  return { type: 'BROKER_LOGGER', name: `${id}` } as const;
}
