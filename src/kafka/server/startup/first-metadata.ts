import type { Env } from '../../../env/env.ts';
import type { MetadataCache } from '../../metadata/metadata-cache.ts';
import type { ControllerStore } from '../../zk/controller-store.ts';

/** When a broker first logs that it waits for metadata, and how often it does so after that. */
const FIRST_WARNING_MS = 1000;
const WARNING_INTERVAL_MS = 10_000;

/** Resolves when the controller has sent metadata that includes this broker, so that clients can use it. */
export function firstMetadata(
  env: Env,
  metadata: MetadataCache,
  { brokerId, bootstrapServers }: { readonly brokerId: number; readonly bootstrapServers: string },
  controllers: Pick<ControllerStore, 'lastSeen'>,
  hasAuthorizer: boolean,
): Promise<void> {
  if (metadata.image.broker(brokerId) !== undefined) return Promise.resolve();
  const warn = (isFirst: boolean): void => {
    const controller = controllers.lastSeen;
    const fields = { brokerId, bootstrapServers, controllerId: controller?.brokerId };
    if (controller !== null && controller.kraftControllerEpoch > 0) {
      env.log.warn(
        '/controller belongs to a KRaft controller: this cluster has been migrated to KRaft, which Streamkeeper does not ' +
          "support. Run Apache's broker, or set zookeeper.connect to another cluster",
        fields,
      );
    } else if (!isFirst) {
      const rights = hasAuthorizer ? " Is the brokers' principal in super.users?" : '';
      env.log.warn(
        `no controller has reached this broker so far: is there one, and are the advertised listeners right?${rights}`,
        fields,
      );
    } else {
      env.log.warn('waiting for metadata from the controller', {
        ...fields,
        advice: 'if this lasts, check that the controller can reach advertised.listeners',
      });
    }
  };
  return new Promise((resolve) => {
    let timer = env.timers.after(FIRST_WARNING_MS, () => {
      warn(true);
      timer = env.timers.every(WARNING_INTERVAL_MS, () => warn(false));
    });
    const stop = metadata.listen((image) => {
      if (image.broker(brokerId) === undefined) return;
      timer.cancel();
      stop();
      resolve();
    });
  });
}
