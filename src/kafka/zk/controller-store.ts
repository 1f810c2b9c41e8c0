import { MalformedError } from '../../base/malformed-error.ts';
import type { Clock } from '../../env/clock.ts';
import type { Log } from '../../env/log.ts';
import { ControllerMovedError, fencedWrite } from './fenced-writes.ts';
import { isZooKeeperError, type Watch, ZooKeeperError, type ZooKeeperOp } from './port.ts';
import type { ZkConnection } from './zk-connection.ts';
import {
  controllerEpochPath,
  controllerPath,
  decodeController,
  decodeControllerEpoch,
  encodeController,
  encodeControllerEpoch,
} from './znodes/controller.ts';
import { decodeFeature, encodeFeature, type FinalizedFeatures, featurePath } from './znodes/feature.ts';
import {
  decodeSettledEpochs,
  encodeSettledEpochs,
  type SettledEpochs,
  type StoredSettledEpochs,
  settledEpochsPath,
} from './znodes/settled-epochs.ts';

/** A controller epoch, and the version of `/controller_epoch` that fences its writes. */
interface ControllerEpoch {
  epoch: number;
  epochZkVersion: number;
}

/** The result of winning the controller election. */
export interface ElectedController extends ControllerEpoch {
  /** The broker epochs that controllers have already processed, by broker id; null if unknown. */
  settledEpochs: ReadonlyMap<number, number> | null;
}

/**
 * Controller election (`/controller` and `/controller_epoch`), and the `/feature` znode that the controller
 * maintains.
 */
export class ControllerStore {
  /** What `/controller` held when it was last read. */
  lastSeen: { readonly brokerId: number; readonly kraftControllerEpoch: number } | null = null;
  readonly #zk: ZkConnection;
  readonly #env: { clock: Clock; log: Log };

  constructor(zk: ZkConnection, env: { clock: Clock; log: Log }) {
    this.#zk = zk;
    this.#env = env;
  }

  /**
   * Returns the controller's broker id, or null if there is none; the watch then fires when one is elected.
   */
  async controllerId(watch?: Watch): Promise<number | null> {
    const stat = await this.#zk.run((session) => session.exists(controllerPath, watch));
    const found = stat === null ? null : await this.registration();
    this.lastSeen = found;
    return found?.brokerId ?? null;
  }

  /** The controller and the version of its node. */
  async registration(): Promise<{
    brokerId: number;
    kraftControllerEpoch: number;
    zkVersion: number;
  } | null> {
    try {
      const node = await this.#zk.run((session) => session.getData(controllerPath));
      return { ...decodeController(node.data), zkVersion: node.stat.version };
    } catch (error) {
      if (isZooKeeperError(error, 'NONODE')) return null;
      throw error;
    }
  }

  /**
   * Becomes the controller: one multi creates `/controller`, increments `/controller_epoch` and writes the
   * new epoch to `/controller_epoch/settled`. A gap in that znode's epochs reveals a controller that did not
   * maintain it. Fails with {@link ControllerMovedError} if another broker won.
   */
  async register(brokerId: number): Promise<ElectedController> {
    const current = (await this.#epoch()) ?? (await this.#createEpoch());
    const epoch = current.epoch + 1;
    const found = await this.#settledEpochs();
    const settledEpochs = found?.controllerEpoch === current.epoch ? found.brokerEpochs : null;
    const data = encodeSettledEpochs({ controllerEpoch: epoch, brokerEpochs: settledEpochs });
    const settling: ZooKeeperOp =
      found === null
        ? { op: 'create', path: settledEpochsPath, data, mode: 'persistent' }
        : { op: 'setData', path: settledEpochsPath, data, version: -1 };
    try {
      const results = await this.#zk.run((session) =>
        session.multi([
          {
            op: 'create',
            path: controllerPath,
            data: encodeController(brokerId, this.#env.clock.nowMs()),
            mode: 'ephemeral',
          },
          {
            op: 'setData',
            path: controllerEpochPath,
            data: encodeControllerEpoch(epoch),
            version: current.epochZkVersion,
          },
          settling,
        ]),
      );
      const epochZkVersion = results[1]?.stat?.version ?? current.epochZkVersion + 1;
      return { epoch, epochZkVersion, settledEpochs };
    } catch (error) {
      if (!(error instanceof ZooKeeperError)) throw error;
      if (error.code !== 'NODEEXISTS' && error.code !== 'BADVERSION') throw error;
      return { ...(await this.#wonAfterAll(brokerId, epoch)), settledEpochs };
    }
  }

  /** Records the broker epochs that the controller has processed. */
  async settleEpochs(settled: SettledEpochs, epochZkVersion: number): Promise<void> {
    const node = { path: settledEpochsPath, data: encodeSettledEpochs(settled) };
    try {
      await fencedWrite(this.#zk, epochZkVersion, { op: 'setData', ...node, version: -1 });
    } catch (error) {
      // The znode may have been deleted by someone who did not recognize it, since Apache Kafka has none.
      if (!isZooKeeperError(error, 'NONODE')) throw error;
      await fencedWrite(this.#zk, epochZkVersion, { op: 'create', ...node, mode: 'persistent' });
    }
  }

  /**
   * Whether the controller of this epoch reads the brokers' reports of their logs. Undefined if that is unknown,
   * because a later controller has overwritten the znode.
   */
  async readsLogReports(controllerEpoch: number): Promise<boolean | undefined> {
    // A command can arrive before this session's server has applied the election. A multi makes it catch up.
    await this.#zk.run((session) => session.multi([{ op: 'check', path: controllerEpochPath, version: -1 }]));
    const found = await this.#settledEpochs();
    if (found !== null && found.controllerEpoch > controllerEpoch) return undefined;
    return found?.controllerEpoch === controllerEpoch && found.readsLogReports;
  }

  /** Deletes `/controller`, so that another election is held. */
  async resign(epochZkVersion: number): Promise<void> {
    try {
      await this.#zk.run((session) =>
        session.multi([
          { op: 'check', path: controllerEpochPath, version: epochZkVersion },
          { op: 'delete', path: controllerPath, version: -1 },
        ]),
      );
    } catch (error) {
      if (!isZooKeeperError(error, 'NONODE') && !isZooKeeperError(error, 'BADVERSION')) throw error;
    }
  }

  /** Deletes `/controller` if this session still owns it after resigning. Returns whether it did. */
  async abandon(): Promise<boolean> {
    const [stat, sessionId] = await Promise.all([
      this.#zk.run((session) => session.exists(controllerPath)),
      this.#zk.sessionId(),
    ]);
    if (stat?.ephemeralOwner !== sessionId) return false;
    try {
      await this.#zk.run((session) => session.delete(controllerPath, stat.version));
    } catch (error) {
      if (!isZooKeeperError(error, 'NONODE') && !isZooKeeperError(error, 'BADVERSION')) throw error;
    }
    return true;
  }

  /**
   * Records in `/feature` whether finalized features are enabled, in the format of the cluster's protocol. A
   * znode that was disabled has its features cleared (`KafkaController.maybeSetupFeatureVersioning`, 3.9).
   */
  async setUpFeatures({ version, enabled }: { version: 1 | 2; enabled: boolean }): Promise<void> {
    const found = await this.features();
    if (found === null) {
      const data = encodeFeature({ version, enabled, features: new Map() });
      try {
        await this.#zk.run((session) => session.create(featurePath, data, 'persistent'));
      } catch (error) {
        if (!isZooKeeperError(error, 'NODEEXISTS')) throw error;
      }
      return;
    }
    const { node } = found;
    const features = enabled && node.enabled ? node.features : new Map<string, number>();
    const isSame = node.version === version && node.enabled === enabled;
    if (isSame && features.size === node.features.size) return;
    await this.#writeFeatures({ version, enabled, features });
  }

  /** Replaces the finalized features and marks them enabled. */
  async setFeatures(features: ReadonlyMap<string, number>): Promise<void> {
    const found = await this.features();
    await this.#writeFeatures({ version: found?.node.version ?? 2, enabled: true, features });
  }

  async #writeFeatures(node: FinalizedFeatures): Promise<void> {
    await this.#zk.run((session) => session.setData(featurePath, encodeFeature(node), -1));
  }

  /** `/feature` and its version, which is the epoch of the features; null when the node is not there. */
  async features(watch?: Watch): Promise<{ node: FinalizedFeatures; epoch: number } | null> {
    // Set the watch first; `exists` also watches a missing znode.
    const stat = await this.#zk.run((session) => session.exists(featurePath, watch));
    if (stat === null) return null;
    try {
      const node = await this.#zk.run((session) => session.getData(featurePath));
      return { node: decodeFeature(node.data), epoch: node.stat.version };
    } catch (error) {
      if (isZooKeeperError(error, 'NONODE')) return null;
      throw error;
    }
  }

  async #settledEpochs(): Promise<StoredSettledEpochs | null> {
    try {
      return decodeSettledEpochs((await this.#zk.run((session) => session.getData(settledEpochsPath))).data);
    } catch (error) {
      if (isZooKeeperError(error, 'NONODE')) return null;
      if (!(error instanceof MalformedError)) throw error;
      // A corrupt znode must not prevent the election.
      this.#env.log.warn('the record of broker restarts is malformed and will be rewritten', { error });
      return { controllerEpoch: -1, brokerEpochs: null, readsLogReports: false };
    }
  }

  async #epoch(): Promise<ControllerEpoch | null> {
    try {
      const node = await this.#zk.run((session) => session.getData(controllerEpochPath));
      return { epoch: decodeControllerEpoch(node.data), epochZkVersion: node.stat.version };
    } catch (error) {
      if (isZooKeeperError(error, 'NONODE')) return null;
      throw error;
    }
  }

  async #createEpoch(): Promise<ControllerEpoch> {
    try {
      await this.#zk.run((session) =>
        session.create(controllerEpochPath, encodeControllerEpoch(0), 'persistent'),
      );
    } catch (error) {
      if (!isZooKeeperError(error, 'NODEEXISTS')) throw error;
    }
    const created = await this.#epoch();
    if (created === null)
      throw new ControllerMovedError(`${controllerEpochPath} was deleted while being created`);
    return created;
  }

  /** The multi may have succeeded on an attempt whose response was lost. */
  async #wonAfterAll(brokerId: number, epoch: number): Promise<ControllerEpoch> {
    const registration = await this.registration();
    const current = await this.#epoch();
    if (registration?.brokerId === brokerId && current?.epoch === epoch) return current;
    throw new ControllerMovedError(
      `broker ${registration?.brokerId ?? 'unknown'} was elected controller instead of ${brokerId}`,
    );
  }
}
