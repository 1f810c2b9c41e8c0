import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { type ApiError, apiError } from '../common/api-error.ts';
import type { RequestContext } from '../common/handler.ts';

/** Counts partitions that are about to be made or deleted against `controller_mutation_rate`, or refuses them. */
export type MutationPermit = (partitions: number) => ApiError | null;

/** From `strictVersion` on clients know THROTTLING_QUOTA_EXCEEDED (KIP-599); none for topics that are made unasked. */
export function mutationPermit(
  { meter, apiVersion }: RequestContext,
  strictVersion?: number,
): MutationPermit {
  const asked = apiVersion >= (strictVersion ?? 0) ? 'strict' : 'permissive';
  const mode = strictVersion === undefined ? 'unasked' : asked;
  return (partitions) =>
    meter === undefined || meter.mayMutate(partitions, mode)
      ? null
      : apiError(ErrorCode.THROTTLING_QUOTA_EXCEEDED);
}
