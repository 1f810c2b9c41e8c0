import { ensurePath } from './paths.ts';
import { isZooKeeperError, MAX_ZNODE_BYTES, type ZooKeeperOp } from './port.ts';
import type { ZkConnection } from './zk-connection.ts';
import {
  decodeToken,
  encodeToken,
  type TokenInfo,
  tokenChangePrefix,
  tokenChangesPath,
  tokenPath,
  tokensPath,
} from './znodes/delegation-token.ts';

export interface StoredToken {
  readonly info: TokenInfo;
  readonly version: number;
}

/** Whether a node can hold it. */
export function fitsZnode(token: TokenInfo): boolean {
  return encodeToken(token).length <= MAX_ZNODE_BYTES;
}

/**
 * Delegation tokens as `DelegationTokenManagerZk` (3.9) keeps them. A write tells all brokers in the same transaction, and
 * resolves to false when the node is not as it was read. Apache's writes whatever is there, so that a renewal at one broker
 * can bring back what was expired at another.
 */
export class TokenStore {
  readonly #zk: ZkConnection;

  constructor(zk: ZkConnection) {
    this.#zk = zk;
  }

  async ensurePaths(): Promise<void> {
    for (const path of [tokenChangesPath, tokensPath]) await ensurePath(this.#zk, path);
  }

  ids(): Promise<string[]> {
    return this.#zk.run((session) => session.getChildren(tokensPath));
  }

  /** Throws `MalformedError` for a node that holds no token. */
  async read(tokenId: string): Promise<StoredToken | undefined> {
    try {
      const { data, stat } = await this.#zk.run((session) => session.getData(tokenPath(tokenId)));
      return { info: decodeToken(tokenId, data), version: stat.version };
    } catch (error) {
      // What is no path has no node.
      if (isZooKeeperError(error, 'NONODE') || isZooKeeperError(error, 'BADARGUMENTS')) return undefined;
      throw error;
    }
  }

  create(token: TokenInfo): Promise<boolean> {
    const [path, data] = [tokenPath(token.tokenId), encodeToken(token)];
    return this.#write(token.tokenId, { op: 'create', path, data, mode: 'persistent' });
  }

  update(token: TokenInfo, version: number): Promise<boolean> {
    const [path, data] = [tokenPath(token.tokenId), encodeToken(token)];
    return this.#write(token.tokenId, { op: 'setData', path, data, version });
  }

  remove(tokenId: string, version: number): Promise<boolean> {
    return this.#write(tokenId, { op: 'delete', path: tokenPath(tokenId), version });
  }

  async #write(tokenId: string, write: ZooKeeperOp): Promise<boolean> {
    const path = `${tokenChangesPath}/${tokenChangePrefix}`;
    const notification: ZooKeeperOp = {
      op: 'create',
      path,
      data: Buffer.from(tokenId),
      mode: 'persistentSequential',
    };
    try {
      await this.#zk.run((session) => session.multi([write, notification]));
      return true;
    } catch (error) {
      if (isZooKeeperError(error, 'NONODE')) await this.ensurePaths();
      else if (!isZooKeeperError(error, 'BADVERSION') && !isZooKeeperError(error, 'NODEEXISTS')) throw error;
      return false;
    }
  }
}
