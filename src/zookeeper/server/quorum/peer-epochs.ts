import { Sequence } from '../../../base/collections.ts';
import type { Log } from '../../../env/log.ts';
import { DAMAGED_DATA_REMEDY, PersistenceError } from '../../persistence/persistence-error.ts';
import type { Store } from '../../persistence/store.ts';
import { epochOf } from '../../pipeline/zxid.ts';

/**
 * A server's accepted and current epochs. It follows no leader below the accepted epoch, and its history
 * belongs to the current one. Both are durable before they are reported.
 */
export class PeerEpochs {
  private readonly store: Store;
  private acceptedEpoch: number;
  private currentEpoch: number;
  private readonly writes = new Sequence();

  /** Throws PersistenceError. Missing files are initialized from the last zxid (QuorumPeer.loadDataBase). */
  constructor(store: Store, lastZxid: number, log: Log) {
    this.store = store;
    const historyEpoch = epochOf(lastZxid);
    const current = store.readEpoch('currentEpoch');
    const accepted = store.readEpoch('acceptedEpoch');
    this.currentEpoch = current ?? historyEpoch;
    this.acceptedEpoch = accepted ?? Math.max(historyEpoch, this.currentEpoch);
    if (current === undefined) store.writeEpochNow('currentEpoch', this.currentEpoch);
    if (accepted === undefined) store.writeEpochNow('acceptedEpoch', this.acceptedEpoch);
    if (this.acceptedEpoch < this.currentEpoch) {
      throw new PersistenceError(
        `acceptedEpoch ${this.acceptedEpoch} is below currentEpoch ${this.currentEpoch}: one of the files belongs to ` +
          `another server. ${DAMAGED_DATA_REMEDY}`,
      );
    }
    if (historyEpoch > this.acceptedEpoch) {
      // With the data's epoch as its accepted one, a single member could replace the tree of a running ensemble.
      throw new PersistenceError(
        `the data has epoch ${historyEpoch}, but acceptedEpoch is ${this.acceptedEpoch}. To restore a backup, stop all ` +
          'servers, empty version-2 in dataDir and dataLogDir of each, and copy the backup to each. To join a running ' +
          'ensemble instead, empty those directories on this server only',
      );
    }
    if (historyEpoch > this.currentEpoch) {
      // After a restore or an interrupted sync, the log is a prefix of a leader's history, so it is safe to
      // vote with. Apache's server refuses to start in this case.
      log.warn(
        'the data has a later epoch than currentEpoch: a synchronization with the leader was interrupted, or a backup was restored',
        {
          currentEpoch: this.currentEpoch,
          lastZxid: `0x${lastZxid.toString(16)}`,
        },
      );
    }
  }

  get accepted(): number {
    return this.acceptedEpoch;
  }

  get current(): number {
    return this.currentEpoch;
  }

  /** Resolves when nothing is being written. */
  get settled(): Promise<void> {
    return this.writes.settled();
  }

  accept(epoch: number): Promise<void> {
    return this.writes.run(async () => {
      // A later epoch may have been accepted while this write was queued.
      if (epoch <= this.acceptedEpoch) return;
      await this.store.writeEpoch('acceptedEpoch', epoch);
      this.acceptedEpoch = epoch;
    });
  }

  enter(epoch: number): Promise<void> {
    return this.writes.run(async () => {
      await this.store.writeEpoch('currentEpoch', epoch);
      this.currentEpoch = epoch;
    });
  }
}
