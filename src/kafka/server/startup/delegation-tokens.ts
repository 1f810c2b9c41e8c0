import type { Env } from '../../../env/env.ts';
import type { BrokerConfig } from '../../config/broker-config.ts';
import type { MetadataCache } from '../../metadata/metadata-cache.ts';
import { TokenManager } from '../../tokens/token-manager.ts';
import { ZkClosedError, type ZkConnection } from '../../zk/zk-connection.ts';

export interface DelegationTokens {
  readonly manager: TokenManager;
  stop(): void;
}

/** Resolves when all tokens are loaded, or to undefined without a secret key. */
export async function startDelegationTokens(
  env: Env,
  config: BrokerConfig,
  { zk, metadata, brokerId }: { zk: ZkConnection; metadata: MetadataCache; brokerId: number },
): Promise<DelegationTokens | undefined> {
  const secretKey = config.delegationTokenSecretKey ?? config.delegationTokenMasterKey;
  if (secretKey === null || secretKey === '') return undefined;
  const log = env.log.child({ part: 'tokens', logger: 'kafka.server.DelegationTokenManager' });
  const manager = new TokenManager({ ...env, log }, zk, {
    secretKey,
    maxLifetimeMs: config.delegationTokenMaxLifetimeMs,
    expiryTimeMs: config.delegationTokenExpiryTimeMs,
  });
  await manager.start();
  // The controller removes expired tokens on election and periodically.
  const sweep = (controllerId: number | null): void => {
    if (controllerId !== brokerId) return;
    manager.sweep().catch((error: unknown) => {
      if (!(error instanceof ZkClosedError)) log.warn('cannot remove expired delegation tokens', { error });
    });
  };
  const timer = env.timers.every(config.delegationTokenExpiryCheckIntervalMs, () =>
    sweep(metadata.image.controllerId),
  );
  const stopListening = metadata.listen(({ controllerId }, before) => {
    if (controllerId !== before.controllerId) sweep(controllerId);
  });
  return {
    manager,
    stop() {
      timer.cancel();
      stopListening();
      manager.stop();
    },
  };
}
