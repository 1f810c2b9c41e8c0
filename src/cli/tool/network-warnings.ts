import { AuthenticationError } from '../../clients/kafka/network/authentication-error.ts';
import type { NetworkError } from '../../clients/kafka/network/network-error.ts';
import { logLine } from '../common/log-line.ts';
import type { ToolEnv } from '../common/tool-env.ts';
import { reportingUnreachable } from '../common/unreachable.ts';

const NETWORK_CLIENT = 'org.apache.kafka.clients.NetworkClient';

/**
 * Wraps an environment to log unreachable brokers and other waits like Apache's NetworkClient, so that nothing is
 * retried silently. `client` is a prefix such as `Consumer clientId=console-consumer`.
 */
export function withNetworkWarnings(env: ToolEnv, client: string): ToolEnv {
  const warn = (text: string): void => logLine('WARN', `[${client}] ${text}`, NETWORK_CLIENT, env);
  return reportingUnreachable({ ...env, waitLog: { warn } }, ({ host, port }) => {
    warn(`Connection to node (${host}:${port}) could not be established. Node may not be available.`);
  });
}

/** Returns a callback that logs authentication failures and security protocol mismatches. */
export function connectionErrorLogger(env: ToolEnv, client: string): (error: NetworkError) => void {
  return (error) => {
    if (error instanceof AuthenticationError) {
      const remedy = error.remedy === undefined ? '' : `; ${error.remedy}`;
      const text = `Connection to node (${error.broker}) failed authentication due to: ${error.reason}${remedy}`;
      logLine('ERROR', `[${client}] ${text}`, NETWORK_CLIENT, env);
    } else logLine('WARN', `[${client}] ${error.message}`, NETWORK_CLIENT, env);
  };
}
