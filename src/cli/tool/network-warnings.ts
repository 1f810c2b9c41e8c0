import { AuthenticationError } from '../../clients/kafka/network/authentication-error.ts';
import type { NetworkError } from '../../clients/kafka/network/network-error.ts';
import type { Env } from '../../env/env.ts';
import { logLine } from '../common/log-line.ts';
import { reportingUnreachable } from '../common/unreachable.ts';

const NETWORK_CLIENT = 'org.apache.kafka.clients.NetworkClient';

/**
 * An environment for the client of a tool that tells of brokers that cannot be reached, as Apache's network client does:
 * without that, a wrong address would only be waited for. `client` is such as `Consumer clientId=console-consumer`.
 */
export function withNetworkWarnings(env: Env, client: string): Env {
  return reportingUnreachable(env, ({ host, port }) => {
    logLine(
      'WARN',
      `[${client}] Connection to node (${host}:${port}) could not be established. Node may not be available.`,
      NETWORK_CLIENT,
    );
  });
}

/** Tells of a broker that refuses the client of a tool, or seems to speak another security protocol. */
export function connectionErrorLogger(client: string): (error: NetworkError) => void {
  return (error) => {
    if (error instanceof AuthenticationError) {
      const remedy = error.remedy === undefined ? '' : `; ${error.remedy}`;
      const text = `Connection to node (${error.broker}) failed authentication due to: ${error.reason}${remedy}`;
      logLine('ERROR', `[${client}] ${text}`, NETWORK_CLIENT);
    } else logLine('WARN', `[${client}] ${error.message}`, NETWORK_CLIENT);
  };
}
