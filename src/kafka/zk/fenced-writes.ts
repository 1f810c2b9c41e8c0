import { isZooKeeperError, ZooKeeperError, type ZooKeeperOp, type ZooKeeperOpResult } from './port.ts';
import type { ZkConnection } from './zk-connection.ts';
import { controllerPath, decodeController } from './znodes/controller.ts';
import { controllerEpochPath } from './znodes/controller-epoch.ts';

/** The writer is no longer the controller: `/controller_epoch` or `/controller` has moved on. */
export class ControllerMovedError extends Error {
  override name = 'ControllerMovedError';
}

/** That a node still has a version. */
export type VersionCheck = ZooKeeperOp & { op: 'check' };

/**
 * Writes of the controller, all or none, done only while `/controller_epoch` still has the version that the controller
 * wrote, so that a deposed controller changes nothing. Fails with {@link ControllerMovedError}, or with the
 * {@link ZooKeeperError} of the write that cannot be done.
 */
export function fencedWrites(
  zk: ZkConnection,
  epochZkVersion: number,
  writes: readonly ZooKeeperOp[],
): Promise<ZooKeeperOpResult[]> {
  return checkedWrites(zk, { op: 'check', path: controllerEpochPath, version: epochZkVersion }, writes);
}

/** As {@link fencedWrites}, for a single one. */
export async function fencedWrite(
  zk: ZkConnection,
  epochZkVersion: number,
  write: ZooKeeperOp,
): Promise<ZooKeeperOpResult> {
  const [result = {}] = await fencedWrites(zk, epochZkVersion, [write]);
  return result;
}

/** Writes, all or none, done only while another node has the expected version. */
export async function checkedWrites(
  zk: ZkConnection,
  check: VersionCheck,
  writes: readonly ZooKeeperOp[],
): Promise<ZooKeeperOpResult[]> {
  try {
    const results = await zk.run((session) => session.multi([check, ...writes]));
    return results.slice(1);
  } catch (error) {
    if (error instanceof ZooKeeperError && error.opIndex === 0) {
      throw new ControllerMovedError(
        `${check.path} no longer has version ${check.version}: another controller has been elected`,
      );
    }
    throw error;
  }
}

/** That the controller of now still stands, for who writes beside it. Fails with {@link ControllerMovedError} without one. */
export async function controllerCheck(zk: ZkConnection, path: string): Promise<VersionCheck> {
  try {
    const node = await zk.run((session) => session.getData(controllerPath));
    if (decodeController(node.data).kraftControllerEpoch > 0) {
      throw new ControllerMovedError(`cannot write ${path}: a KRaft controller has taken over`);
    }
    return { op: 'check', path: controllerPath, version: node.stat.version };
  } catch (error) {
    if (!isZooKeeperError(error, 'NONODE')) throw error;
    throw new ControllerMovedError(`cannot write ${path} while there is no controller`);
  }
}
