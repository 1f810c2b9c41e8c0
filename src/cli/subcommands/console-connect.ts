import { errorMessage } from '../../base/error-message.ts';
import { type ConnectAddress, checkConnectAddress } from '../../clients/connect/connect-address.ts';
import type { Env } from '../../env/env.ts';
import { withRegistryTrustStore } from './console-registry.ts';
import { UsageError } from './subcommand.ts';

const USER_INFO = 'CONNECT_BASIC_AUTH_USER_INFO';
const TOKEN = 'CONNECT_BEARER_AUTH_TOKEN';

/** Builds the worker's address from `--connect-url`. Credentials come from the environment. */
export async function connectAddressOf(env: Env, url: string | undefined): Promise<ConnectAddress> {
  if (url === undefined) return {};
  if (url.includes('@'))
    throw new UsageError(
      `a password in --connect-url would be visible in the process list: set ${USER_INFO}`,
    );
  const [login, token] = [process.env[USER_INFO], process.env[TOKEN]];
  const [username = '', ...password] = login?.split(':') ?? [];
  const address = {
    connectUrl: url,
    connectAuth: login ? { username, password: password.join(':') } : token ? { token } : undefined,
    connectSsl: (await withRegistryTrustStore(env, { url }))?.ssl,
  };
  try {
    checkConnectAddress(address);
  } catch (error) {
    throw new UsageError(errorMessage(error));
  }
  return address;
}
