import type { Env } from '../../env/env.ts';
import type { MetadataCache } from '../metadata/metadata-cache.ts';

/** How often a broker says that it waits to be told of the cluster. */
const METADATA_PATIENCE_MS = 10_000;

/** Resolves when the controller has told of the cluster, this broker included: clients find something then. */
export function firstMetadata(
  env: Env,
  metadata: MetadataCache,
  { brokerId, bootstrapServers }: { readonly brokerId: number; readonly bootstrapServers: string },
  hasAuthorizer: boolean,
): Promise<void> {
  if (metadata.image.broker(brokerId) !== undefined) return Promise.resolve();
  const rights = hasAuthorizer ? " Is the brokers' principal in super.users?" : '';
  return new Promise((resolve) => {
    const timer = env.timers.every(METADATA_PATIENCE_MS, () => {
      env.log.warn(
        `no controller has reached this broker so far: is there one, and are the advertised listeners right?${rights}`,
        { brokerId, bootstrapServers },
      );
    });
    const stop = metadata.listen((image) => {
      if (image.broker(brokerId) === undefined) return;
      timer.cancel();
      stop();
      resolve();
    });
  });
}
