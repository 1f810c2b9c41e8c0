import { hex } from '../../base/hex.ts';
import { counterOf, follows } from '../../wire/zookeeper/zxid.ts';
import { DAMAGED_DATA_REMEDY, PersistenceError } from './persistence-error.ts';

/**
 * Detects transactions missing from a replay. Zxids are consecutive within an epoch, so a gap means a deleted
 * log or a damaged snapshot. FileTxnSnapLog of 3.9.5 silently continues after a gap.
 */
export class HoleCheck {
  private last: number | undefined;
  /** The zxids of damaged snapshots, oldest last. */
  private readonly damaged: number[];

  /**
   * The replay starts after `last`, or at the start of the logs if that is undefined. The zxid of each
   * `damaged` snapshot must appear in the logs; otherwise that snapshot came from a leader and its data is
   * lost. The first zxid of an epoch (counter 0) is exempt, because it is never logged.
   */
  constructor(last: number | undefined, damaged: readonly number[]) {
    this.last = last;
    this.damaged = damaged.filter((zxid) => counterOf(zxid) !== 0);
  }

  /** Throws PersistenceError. */
  pass(zxid: number, path: string): void {
    const { last, damaged } = this;
    // Apache's server logs an unparsable request with the zxid of the previous transaction.
    if (last !== undefined && zxid > last && !follows(last, zxid)) {
      throw new PersistenceError(
        `${path} continues with transaction ${hex(zxid)} after ${hex(last)}: the transactions in between are missing. ${DAMAGED_DATA_REMEDY}`,
      );
    }
    for (let due = damaged.at(-1); due !== undefined && due <= zxid; due = damaged.at(-1)) {
      if (due < zxid) throw lost(due);
      damaged.pop();
    }
    this.last = Math.max(zxid, last ?? zxid);
  }

  /** Call at the end of the logs. Throws PersistenceError. */
  end(): void {
    const due = this.damaged.at(-1);
    if (due !== undefined) throw lost(due);
  }
}

function lost(due: number): PersistenceError {
  return new PersistenceError(
    `the snapshot of transaction ${hex(due)} is damaged, and the logs do not contain all of its transactions. ${DAMAGED_DATA_REMEDY}`,
  );
}
