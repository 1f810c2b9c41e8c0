import type { Env } from '../../env/env.ts';
import type { ConnectOptions, Net } from '../../env/net.ts';

/**
 * An environment for the clients of a command that tells of addresses that do not connect while it goes on trying: the
 * reason is known at once, and the wait may be long. Told once for each address, at its second failure in a row unless
 * another is said: where a cluster has other servers that answer, the first one is nothing to worry about.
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
