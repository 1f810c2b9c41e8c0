import type { Log } from '../../env/log.ts';
import type { CoordinatorSafetyChecks } from '../coordinator/safety-checks.ts';
import type { ReplicationSafetyChecks } from '../replica/partition/safety-checks.ts';
import type { ShareSafetyChecks } from '../share/safety-checks.ts';

export type DisabledChecks = Partial<ReplicationSafetyChecks & ShareSafetyChecks & CoordinatorSafetyChecks>;

export interface SafetyCheckOptions {
  /** @internal For tests: disables each safety check that is set to `false`. */
  readonly unsafeDisabledChecks?: DisabledChecks;
  /** @deprecated Disabling a safety check can lose acknowledged records. Remove this option. */
  readonly replicationGuards?: Partial<ReplicationSafetyChecks>;
  /** @deprecated Disabling a safety check can lose or repeat deliveries. Remove this option. */
  readonly shareGuards?: Partial<ShareSafetyChecks>;
  /** @deprecated Disabling a safety check can break groups and transactions. Remove this option. */
  readonly coordinatorGuards?: Partial<CoordinatorSafetyChecks>;
}

/** Merges the options, and logs an error for each deprecated one that is set. */
export function disabledChecksOf(options: SafetyCheckOptions, log: Log): DisabledChecks {
  const checks = { ...options.unsafeDisabledChecks };
  for (const option of ['replicationGuards', 'shareGuards', 'coordinatorGuards'] as const) {
    if (options[option] === undefined) continue;
    log.error('this deprecated option disables safety checks and can lose data; remove it', { option });
    Object.assign(checks, options[option]);
  }
  return checks;
}
