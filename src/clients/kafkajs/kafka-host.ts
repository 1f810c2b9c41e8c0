import type { Env } from '../../env/env.ts';
import type { Connection, ConnectOptions, Net } from '../../env/net.ts';
import type { KafkaConfig } from './types/common.ts';
import { KafkaJSNonRetriableError } from './types/errors.ts';

/** What a `Kafka` has of a real process besides its environment. A simulated machine has none of it. */
export interface KafkaHost {
  /** `KAFKAJS_LOG_LEVEL`, which counts for more than the configuration. */
  readonly logLevelName?: string | undefined;
  /** Makes a connection of the socket that `open` gives. */
  readonly connectSocket?: (
    open: (onConnect: () => void) => object,
    to: ConnectOptions,
  ) => Promise<Connection>;
}

/** The environment in which `socketFactory` makes all connections, TLS included. Throws a KafkaJSNonRetriableError. */
export function withSocketFactory(
  env: Env,
  { socketFactory, ssl }: KafkaConfig,
  { connectSocket }: KafkaHost,
): Env {
  if (!socketFactory) return env;
  if (typeof socketFactory !== 'function') {
    throw new KafkaJSNonRetriableError(`socketFactory is of type ${typeof socketFactory}: give a function`);
  }
  if (connectSocket === undefined) {
    throw new KafkaJSNonRetriableError(
      'socketFactory needs the sockets of a real process: leave it out here',
    );
  }
  const net: Net = {
    // Factories get `ssl` as it was given, whatever kafkajs's types say.
    connect: (to) =>
      connectSocket(
        (onConnect) =>
          socketFactory({ host: to.host, port: to.port, ssl: (ssl ?? null) as object, onConnect }),
        to,
      ),
    listen: (options, accept) => env.net.listen(options, accept),
    resolve: (host) => env.net.resolve(host),
    hostname: () => env.net.hostname(),
  };
  return { ...env, net };
}
