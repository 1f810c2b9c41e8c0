import type { Env } from '../../env/env.ts';
import type { ConnectOptions, Net } from '../../env/net.ts';

/**
 * Wraps an environment to report unreachable addresses while the client keeps retrying, which may take a long
 * time. Each address is reported once, at consecutive failure number `atFailure`. The default skips the first
 * failure, which is harmless if other servers respond.
 */
export function reportingUnreachable(
  env: Env,
  report: (address: ConnectOptions, error: unknown) => void,
  atFailure = 2,
): Env {
  const { net } = env;
  const failures = new Map<string, number>();
  const reporting: Net = {
    listen: (options, accept) => net.listen(options, accept),
    resolve: (host) => net.resolve(host),
    hostname: () => net.hostname(),
    async connect(options) {
      const address = `${options.host}:${options.port}`;
      try {
        const connection = await net.connect(options);
        failures.delete(address);
        return connection;
      } catch (error) {
        const count = (failures.get(address) ?? 0) + 1;
        failures.set(address, count);
        if (count === atFailure) report(options, error);
        throw error;
      }
    },
  };
  return { ...env, net: reporting };
}
