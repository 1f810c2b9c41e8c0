/** Safety checks of groups and transactions. Only tests disable one, to show that it is needed. */
export interface CoordinatorSafetyChecks {
  /** A member gets no partition that another member has not yet revoked (KIP-848). */
  readonly waitsForRelease: boolean;
  /** Offsets are not returned while a transaction may change them (KIP-447). */
  readonly waitsForPendingOffsets: boolean;
  /** A producer that takes over a transactional id aborts its open transaction and gets a newer epoch. */
  readonly fencesProducers: boolean;
  /** A new coordinator completes a transaction as its predecessor decided, instead of aborting it. */
  readonly keepsDecisions: boolean;
  /** An aborted transaction gets an ABORT marker. */
  readonly marksAborts: boolean;
}

export const COORDINATOR_SAFETY_CHECKS: CoordinatorSafetyChecks = {
  waitsForRelease: true,
  waitsForPendingOffsets: true,
  fencesProducers: true,
  keepsDecisions: true,
  marksAborts: true,
};
