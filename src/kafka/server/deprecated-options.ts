import type { Log } from '../../env/log.ts';

type ReplicationCheck =
  | 'truncatesByEpoch'
  | 'fencesFetchers'
  | 'comparesBrokerEpochs'
  | 'waitsForMaximalIsr'
  | 'joinsFromEpochStart'
  | 'refusesLateCommands'
  | 'countsWhatIsFlushed'
  | 'countsWhatIsWritten'
  | 'noticesLostRecords'
  | 'setsStrayLogsAside'
  | 'remembersRestarts'
  | 'findsRepeatedBatches'
  | 'findsLostLogs';

type ShareCheck =
  | 'locksAcquiredRecords'
  | 'keepsUnfinishedRecords'
  | 'answersWhenDurable'
  | 'limitsDeliveries'
  | 'passesOverAborted';

type CoordinatorCheck =
  | 'waitsForRelease'
  | 'waitsForPendingOffsets'
  | 'fencesProducers'
  | 'keepsDecisions'
  | 'marksAborts';

/** Options of earlier releases, which are still accepted. */
export interface DeprecatedBrokerOptions {
  /** @deprecated Has no effect: safety checks cannot be disabled. Remove this option. */
  readonly replicationGuards?: Partial<Record<ReplicationCheck, boolean>>;
  /** @deprecated Has no effect: safety checks cannot be disabled. Remove this option. */
  readonly shareGuards?: Partial<Record<ShareCheck, boolean>>;
  /** @deprecated Has no effect: safety checks cannot be disabled. Remove this option. */
  readonly coordinatorGuards?: Partial<Record<CoordinatorCheck, boolean>>;
}

export function warnOfDeprecatedOptions(options: DeprecatedBrokerOptions, log: Log): void {
  for (const option of ['replicationGuards', 'shareGuards', 'coordinatorGuards'] as const) {
    if (options[option] !== undefined)
      log.warn('this deprecated option has no effect; remove it', { option });
  }
}
