import { ErrorCode } from '../../../wire/kafka/errors.ts';
import type { StateBatch } from './state-batches.ts';

/** One partition of a topic, as one share group reads it. */
export interface ShareKey {
  readonly groupId: string;
  readonly topicId: string;
  readonly partition: number;
}

/** By this text a share partition is given to a partition of `__share_group_state`, and asked for in FindCoordinator. */
export function shareKeyText({ groupId, topicId, partition }: ShareKey): string {
  return `${groupId}:${topicId}:${partition}`;
}

/** Undefined for a text that is no key. */
export function parseShareKey(text: string): ShareKey | undefined {
  const [, groupId = '', topicId = '', digits] =
    /^(.*):([\w-]{22})(?:==)?:([+-]?\d{1,10})$/s.exec(text) ?? [];
  const partition = Number(digits);
  return groupId.trim() === '' || partition !== (partition | 0) ? undefined : { groupId, topicId, partition };
}

/** In place of an epoch or a start offset: not known, or not to be compared. */
export const UNSET = -1;

export interface StateWrite {
  readonly stateEpoch: number;
  readonly leaderEpoch: number;
  readonly startOffset: number;
  /** Records from the start offset on that will not be delivered again. */
  readonly deliveryCompleteCount: number;
  readonly stateBatches: readonly StateBatch[];
}

/** What can be asked about a share partition, with what each question brings. */
export interface StateRequests {
  readonly initialize: { readonly stateEpoch: number; readonly startOffset: number };
  /** From now on leaders of earlier epochs are refused. */
  readonly read: { readonly leaderEpoch: number };
  readonly write: StateWrite;
  readonly delete: object;
  readonly summarize: object;
}

export type StateRequestKind = keyof StateRequests;

/** The state is told to those who read and summarize. */
export interface StateAnswer extends StateWrite {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

/** Whoever answers for the state of share partitions. Rejects only for bugs. */
export interface StateKeeper {
  ask<Q extends StateRequestKind>(
    question: Q,
    key: ShareKey,
    details: StateRequests[Q],
  ): Promise<StateAnswer>;
}

export function emptyResponse(
  errorCode: number = ErrorCode.NONE,
  errorMessage: string | null = null,
): StateAnswer {
  return {
    errorCode,
    errorMessage,
    stateEpoch: 0,
    leaderEpoch: 0,
    startOffset: 0,
    deliveryCompleteCount: UNSET,
    stateBatches: [],
  };
}

const RETRIABLE_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.NOT_COORDINATOR,
]);

/** The coordinator could not say: a write may have been made or not, and asking again may help. */
export function isCoordinatorUnavailable({ errorCode }: StateAnswer): boolean {
  return RETRIABLE_ERRORS.has(errorCode);
}
