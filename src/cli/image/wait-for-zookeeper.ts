import { pause } from '../../base/pause.ts';
import { parseConnectString } from '../../clients/zookeeper/core/connect-string.ts';
import type { Env } from '../../env/env.ts';
import { CliError } from '../common/failure.ts';

const RETRY_MS = 200;
const CONNECT_TIMEOUT_MS = 2000;

/** Waits until a server accepts connections. Compose starts both containers at once, so even its name may be unknown. */
export async function waitForZooKeeper(env: Env, connectString: string, timeoutMs: number): Promise<void> {
  const { servers } = parseConnectString(connectString.trim());
  const deadlineMs = env.clock.monotonicMs() + timeoutMs;
  const probe = async (server: (typeof servers)[number]): Promise<void> =>
    (await env.net.connect({ timeoutMs: CONNECT_TIMEOUT_MS, ...server })).destroy();
  for (let attempt = 0; ; attempt++) {
    const isUp = await Promise.any(servers.map(probe)).then(
      () => true,
      () => false,
    );
    if (isUp) return;
    if (env.clock.monotonicMs() >= deadlineMs)
      throw new CliError(
        `ZooKeeper at ${connectString} was not reachable within ${timeoutMs / 1000} s: check KAFKA_ZOOKEEPER_CONNECT, or raise KAFKA_CUB_ZK_TIMEOUT`,
      );
    if (attempt === 0) env.log.info(`Waiting up to ${timeoutMs / 1000} s for ZooKeeper at ${connectString}`);
    await pause(env.timers, RETRY_MS);
  }
}
