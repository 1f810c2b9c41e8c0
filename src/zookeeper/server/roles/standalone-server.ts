import type { EncodedTxn } from '../../../wire/zookeeper/txn-entry.ts';
import { GroupCommit } from '../../pipeline/group-commit.ts';
import { ZxidSource } from '../../pipeline/zxid.ts';
import type { ServerCore } from '../core/server-core.ts';
import { PrimaryServer } from './primary-server.ts';

/** The top byte of session ids on a server without an id (createSessionTrackerServerId). */
const STANDALONE_SESSION_SERVER_ID = 1;

/**
 * A server without an ensemble. Each write is prepared, logged and then committed.
 *
 *     serving --stop--> stopped
 *     serving --log failure--> stopped, and `failed` is called
 */
export class StandaloneServer {
  private readonly core: ServerCore;
  private readonly role: PrimaryServer;
  private readonly groupCommit: GroupCommit;

  constructor(core: ServerCore, failed: (error: unknown) => void) {
    this.core = core;
    const { config, tree, storage, env } = core;
    this.role = new PrimaryServer({
      core,
      mode: 'standalone',
      zxids: new ZxidSource(tree.lastProcessedZxid),
      sessionServerId: config.serverId === 0 ? STANDALONE_SESSION_SERVER_ID : config.serverId,
      propose: (txn) => this.groupCommit.append(txn),
      // Every acknowledged write is already applied, so a sync waits only for its own session's writes.
      sync: (done) => done(),
      monitorValues: () => [],
      statusLines: () => [],
    });
    this.groupCommit = new GroupCommit({
      log: storage,
      afterTurn: (action) => core.afterTurn(action),
      clock: env.clock,
      metrics: core.stats.pipeline,
      durable: (group) => core.turn(() => this.commitGroup(group)),
      failed: (error) => {
        this.role.stop();
        core.retire();
        failed(error);
      },
    });
  }

  start(): void {
    this.role.start();
  }

  /** Stops accepting writes, and resolves when none is waiting for the log. */
  stop(): Promise<void> {
    this.role.stop();
    return this.groupCommit.stop();
  }

  private commitGroup(group: readonly EncodedTxn[]): void {
    if (this.core.role !== this.role) return;
    for (const { entry } of group) this.core.commit(entry);
    this.core.storage.transactionsApplied(group.length);
  }
}
