/**
 * The severity of a finding. `unknown` means that the check was inconclusive, and `problem` fails the
 * command.
 */
export type Verdict = 'ok' | 'unknown' | 'warning' | 'problem';

/** The result of one check. */
export interface Finding {
  readonly check:
    | 'addresses'
    | 'security'
    | 'brokers'
    | 'controller'
    | 'partitions'
    | 'groups'
    | 'migration'
    | 'versions'
    | 'quorum'
    | 'clocks'
    | 'platform';
  readonly verdict: Verdict;
  readonly message: string;
  /** The suggested fix. */
  readonly remedy?: string;
}

export const VERDICTS: readonly Verdict[] = ['ok', 'unknown', 'warning', 'problem'];

export function isProblem({ verdict }: Finding): boolean {
  return verdict === 'problem';
}

/** Joins up to `limit` items and counts the rest. */
export function shortList(items: readonly string[], limit = 8): string {
  const shown = items.slice(0, limit).join(', ');
  return items.length > limit ? `${shown} and ${items.length - limit} more` : shown;
}
