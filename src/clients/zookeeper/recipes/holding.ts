import { checkedSignal } from '../../../base/checked-signal.ts';
import { deleteForSure, withRetries } from '../core/retry.ts';
import { SessionTrust } from '../core/session-trust.ts';
import type { ZooKeeperClient } from '../core/zookeeper-client.ts';
import { isZooKeeperError } from '../core/zookeeper-error.ts';
import { RecipeError } from './recipe-error.ts';

/**
 * Something that a session holds by an ephemeral node: a lock, a place in a group, a partition.
 *
 *     held --session ended, node deleted by somebody--> lost
 *     held --no server with a quorum for a third of the session timeout--> lost: others may be given it soon
 *     held --nothing answered for the session timeout, by the clock--> lost
 *     held --release()--> released
 *     lost --release()--> released: the node is deleted if it is there after all
 *
 * The signal is a courtesy: a holder that is slow, or whose clock is, may act after its successor has begun. What must not be touched by two has to compare fencing numbers, and refuse one smaller than it has seen.
 */
export class Holding {
  readonly path: string;
  /** The transaction that made the node (`czxid`): a later holder's is greater. */
  readonly fencingNumber: number;
  private readonly client: ZooKeeperClient;
  /** Aborted, with a {@link RecipeError} LOST as the reason, when it is lost before it is released. */
  readonly lost: AbortSignal;
  private readonly abort = new AbortController();
  private isLost = false;
  private readonly trust: SessionTrust;
  private released: Promise<void> | undefined;

  constructor(client: ZooKeeperClient, node: { path: string; czxid: number }) {
    this.client = client;
    this.path = node.path;
    this.fencingNumber = node.czxid;
    this.trust = new SessionTrust(client, (why) => this.lose(why));
    this.lost = checkedSignal(this.abort, () => this.trust.checkClock());
    void this.guard();
  }

  /**
   * Gives it up. Resolves when the node is gone; after the session's end it is, or goes with the session. `by` is
   * an operation that deletes the node along with other things.
   */
  release(by: () => Promise<void> = () => this.deleteNode()): Promise<void> {
    if (this.released === undefined) {
      this.trust.stop();
      this.released = by();
    }
    return this.released;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  private async deleteNode(): Promise<void> {
    try {
      await deleteForSure(this.client, this.path);
    } catch (error) {
      if (!isZooKeeperError(error, 'SESSIONEXPIRED')) throw error;
    }
  }

  /** Watches the node, until it is gone. */
  private async guard(): Promise<void> {
    const watch = (): void => {
      if (!this.isLost && this.released === undefined) void this.guard();
    };
    try {
      const stat = await withRetries(this.client, () => this.client.exists(this.path, watch));
      if (stat === null) this.lose('its node was deleted');
    } catch (error) {
      this.lose(`its node cannot be watched: ${error instanceof Error ? error.message : String(error)}`);
    }
  }

  private lose(why: string): void {
    if (this.released !== undefined || this.isLost) return;
    this.isLost = true;
    this.trust.stop();
    this.abort.abort(new RecipeError('LOST', this.path, why));
  }
}
