import * as v from 'valibot';
import { change, type Failure, read } from './call.ts';
import { whole } from './lists.ts';
import { topicName } from './topics.ts';

/** `partitions` moves replicas and then elects the preferred leaders. `leaders` only elects them. */
export const REBALANCE_KINDS = ['partitions', 'leaders'] as const;
export type RebalanceKind = (typeof REBALANCE_KINDS)[number];

export interface Change<T> {
  readonly before: T;
  readonly after: T;
}

export interface PlannedChange {
  readonly topic: string;
  readonly partition: number;
  readonly replicas: Change<readonly number[]>;
  readonly leader: Change<number>;
  readonly bytes: number;
}

export interface RebalancePreview {
  /** Identifies the plan for `startRebalance`. */
  readonly id: string;
  readonly moves: number;
  readonly elections: number;
  /** Null if a broker did not report its sizes. */
  readonly bytes: number | null;
  /** The number of partitions that change, of which `changes` has the first. */
  readonly changed: number;
  readonly changes: readonly PlannedChange[];
  /** The number of partitions whose preferred leader is out of sync or unreachable, and so is not elected. */
  readonly skipped: number;
  readonly brokers: readonly {
    readonly id: number;
    readonly replicas: Change<number>;
    readonly leaders: Change<number>;
  }[];
}

export interface RebalanceProgress {
  readonly id: string;
  readonly kind: RebalanceKind;
  readonly state: 'running' | 'done' | 'stopped' | 'failed';
  /** These count moves, or elections for `leaders`. */
  readonly completed: number;
  readonly total: number;
  /** What the moves in flight still have to copy. */
  readonly remainingBytes: number;
  /** The offline brokers that moves are waiting for. */
  readonly waitingFor: readonly number[];
  readonly warnings: readonly string[];
  readonly failure: Failure | null;
}

const nothing = v.strictObject({});

export const rebalanceCalls = {
  /** Plans for one topic or all, and changes nothing. */
  previewRebalance: read(
    v.strictObject({ kind: v.picklist(REBALANCE_KINDS), topic: v.optional(topicName) }),
  ).gives<RebalancePreview>(),
  /** Executes a previewed plan in the background. Fails if the cluster has changed since the preview. */
  startRebalance: change(
    v.strictObject({
      id: v.pipe(v.string(), v.maxLength(100)),
      throttleBytesPerSecond: v.optional(whole(1024, Number.MAX_SAFE_INTEGER)),
    }),
  ).gives(),
  /** The latest rebalance that this console has started. */
  rebalanceProgress: read(nothing).gives<RebalanceProgress | null>(),
  stopRebalance: change(nothing).gives(),
};
