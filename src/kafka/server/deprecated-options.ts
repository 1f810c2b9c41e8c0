import type { Log } from '../../env/log.ts';

interface ReplicationChecks {
  readonly truncatesByEpoch: boolean;
  readonly fencesFetchers: boolean;
  readonly comparesBrokerEpochs: boolean;
  readonly waitsForMaximalIsr: boolean;
  readonly joinsFromEpochStart: boolean;
  readonly refusesLateCommands: boolean;
  readonly countsWhatIsFlushed: boolean;
  readonly countsWhatIsWritten: boolean;
  readonly noticesLostRecords: boolean;
  readonly setsStrayLogsAside: boolean;
  readonly remembersRestarts: boolean;
  readonly findsRepeatedBatches: boolean;
  readonly findsLostLogs: boolean;
}

interface ShareChecks {
  readonly locksAcquiredRecords: boolean;
  readonly keepsUnfinishedRecords: boolean;
  readonly answersWhenDurable: boolean;
  readonly limitsDeliveries: boolean;
  readonly passesOverAborted: boolean;
}

interface CoordinatorChecks {
  readonly waitsForRelease: boolean;
  readonly waitsForPendingOffsets: boolean;
  readonly fencesProducers: boolean;
  readonly keepsDecisions: boolean;
  readonly marksAborts: boolean;
}

/** Options of earlier releases, which are still accepted. */
export interface DeprecatedBrokerOptions {
  /** @deprecated Has no effect: safety checks cannot be disabled. Remove this option. */
  readonly replicationGuards?: Partial<ReplicationChecks>;
  /** @deprecated Has no effect: safety checks cannot be disabled. Remove this option. */
  readonly shareGuards?: Partial<ShareChecks>;
  /** @deprecated Has no effect: safety checks cannot be disabled. Remove this option. */
  readonly coordinatorGuards?: Partial<CoordinatorChecks>;
}

export function warnOfDeprecatedOptions(options: DeprecatedBrokerOptions, log: Log): void {
  for (const option of ['replicationGuards', 'shareGuards', 'coordinatorGuards'] as const) {
    if (options[option] !== undefined)
      log.warn('this deprecated option has no effect; remove it', { option });
  }
}
