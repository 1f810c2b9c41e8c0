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

/** Whether the encoded token fits in a znode. */
export function fitsZnode(token: TokenInfo): boolean {
  return encodeToken(token).length <= MAX_ZNODE_BYTES;
}

/**
 * Stores delegation tokens in the format of `DelegationTokenManagerZk` (3.9). A write includes the change
 * notification in its transaction, and resolves to false on a version conflict. Apache writes
 * unconditionally, so a renewal on one broker can restore a token that was expired on another.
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

  /** Throws `MalformedError` if the znode is not a valid token. */
  async read(tokenId: string): Promise<StoredToken | undefined> {
    try {
      const { data, stat } = await this.#zk.run((session) => session.getData(tokenPath(tokenId)));
      return { info: decodeToken(tokenId, data), version: stat.version };
    } catch (error) {
      // An invalid path has no znode.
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
