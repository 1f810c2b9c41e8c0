/** Rules of groups and transactions. A test takes one out to show what it is for, everybody else has them all. */
export interface CoordinatorGuards {
  /** A member gets no partition that another one has not given up yet (KIP-848). */
  readonly waitsForRelease: boolean;
  /** Offsets are not told while a transaction is about to change them (KIP-447). */
  readonly waitsForPendingOffsets: boolean;
  /** A producer that takes a transactional id over ends its open transaction, and gets a later epoch. */
  readonly fencesProducers: boolean;
  /** A new coordinator ends a transaction as its predecessor has decided, and does not abort what is unfinished. */
  readonly keepsDecisions: boolean;
  /** The marker of a transaction that was aborted says so. */
  readonly marksAborts: boolean;
}

export const COORDINATOR_GUARDS: CoordinatorGuards = {
  waitsForRelease: true,
  waitsForPendingOffsets: true,
  fencesProducers: true,
  keepsDecisions: true,
  marksAborts: true,
};
