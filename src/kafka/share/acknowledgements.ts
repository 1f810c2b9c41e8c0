import { ErrorCode } from '../../wire/kafka/errors.ts';

/** How a member acknowledges a record. `gap` is for an offset that has no record. */
export const AcknowledgeType = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 } as const;

export interface AcknowledgementBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** A single type for all offsets, or one per offset. */
  readonly acknowledgeTypes: readonly number[];
}

/** A protocol error code and message for a response. */
export interface Problem {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

export const NO_PROBLEM: Problem = { errorCode: ErrorCode.NONE, errorMessage: null };

export function problem(errorCode: number, errorMessage: string | null = null): Problem {
  return { errorCode, errorMessage };
}

/**
 * Whether the batches ascend and have a valid type for every offset. Renewals are valid only if the request
 * declares them.
 */
export function areWellFormed(batches: readonly AcknowledgementBatch[], mayRenew: boolean): boolean {
  const highest = mayRenew ? AcknowledgeType.renew : AcknowledgeType.reject;
  return batches.every(
    ({ firstOffset, lastOffset, acknowledgeTypes: types }, at) =>
      firstOffset <= lastOffset &&
      firstOffset >= (batches[at - 1]?.lastOffset ?? -1) &&
      (types.length === 1 || types.length === lastOffset - firstOffset + 1) &&
      types.every((type) => type >= 0 && type <= highest),
  );
}

/** Calls `visit` for each run of offsets with the same acknowledge type. */
export function forEachRun(
  { firstOffset, lastOffset, acknowledgeTypes: types }: AcknowledgementBatch,
  visit: (first: number, last: number, type: number) => void,
): void {
  let from = 0;
  for (let at = 0; at < types.length; at++) {
    const type = types[at] ?? AcknowledgeType.gap;
    if (types[at + 1] === type) continue;
    visit(firstOffset + from, at === types.length - 1 ? lastOffset : firstOffset + at, type);
    from = at + 1;
  }
}
