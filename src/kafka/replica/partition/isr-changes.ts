import type { Env } from '../../../env/env.ts';
import type { Timer } from '../../../env/timers.ts';
import { ErrorCode, errorOf } from '../../../wire/kafka/errors.ts';
import { topicPartitionKey } from '../../../wire/kafka/topic-partition.ts';
import type {
  AlterPartitionCommand,
  AlterPartitionResult,
  PartitionAlteration,
} from '../../metadata/alter-partition.ts';
import type { LeaderAndIsr } from '../../metadata/model.ts';

/** An ISR change that a leader proposes. */
export interface IsrChange extends PartitionAlteration {
  /** Epoch of the controller that made this broker the leader. */
  readonly controllerEpoch: number;
}

/** The result of an ISR change: the new state, or an error code. */
export type IsrChangeOutcome = { readonly state: LeaderAndIsr } | { readonly error: number };

/**
 * Applies a leader's ISR changes, through the controller (KIP-497) or, with old protocols, directly in
 * ZooKeeper.
 */
export interface IsrChanges {
  /** Calls `done` once, synchronously or later. Only one change per partition may be in flight. */
  submit(change: IsrChange, done: (outcome: IsrChangeOutcome) => void): void;
}

/** The connection to the current controller. */
export interface AlterPartitionPort {
  /** Rejects if no response arrives. */
  alterPartition(command: AlterPartitionCommand): Promise<AlterPartitionResult>;
}

interface Pending {
  readonly change: IsrChange;
  readonly done: (outcome: IsrChangeOutcome) => void;
}

/** Same backoff as Apache's `DefaultAlterPartitionManager`. */
const RETRY_MS = 50;

/**
 * Sends ISR changes to the controller (Apache's DefaultAlterPartitionManager). Batches all pending changes
 * into one request, keeps one request in flight, and resends each change until it gets a response.
 *
 * States: idle -> sending -> idle, or backoff (after a failure) -> sending, until closed.
 */
export class AlterPartitionQueue implements IsrChanges {
  private readonly env: Env;
  private readonly options: { readonly brokerId: number; readonly brokerEpoch: () => number };
  private readonly controller: AlterPartitionPort;
  /**
   * Changes awaiting a response, by partition name. A change for a recreated topic of the same name must wait
   * for the old topic's change.
   */
  private readonly pending = new Map<string, Pending>();
  private isRequestInFlight = false;
  private lastErrorCode: number = ErrorCode.NONE;
  private closed = false;
  private timer: Timer | undefined;

  constructor(
    env: Env,
    options: { readonly brokerId: number; readonly brokerEpoch: () => number },
    controller: AlterPartitionPort,
  ) {
    this.env = env;
    this.options = options;
    this.controller = controller;
  }

  submit(change: IsrChange, done: (outcome: IsrChangeOutcome) => void): void {
    const key = topicPartitionKey(change);
    if (this.pending.has(key)) {
      done({ error: ErrorCode.OPERATION_NOT_ATTEMPTED });
      return;
    }
    this.pending.set(key, { change, done });
    // Send in a later turn, so that changes made together share a request.
    if (!this.isRequestInFlight && this.timer === undefined) this.sendAfter(0);
  }

  close(): void {
    this.closed = true;
    this.timer?.cancel();
    this.pending.clear();
  }

  private sendAfter(delayMs: number): void {
    this.timer = this.env.timers.after(delayMs, () => {
      this.timer = undefined;
      this.send();
    });
  }

  private send(): void {
    const requested = [...this.pending.values()];
    if (requested.length === 0) return;
    this.isRequestInFlight = true;
    const { brokerId, brokerEpoch } = this.options;
    const partitions = requested.map(({ change }) => change);
    this.controller.alterPartition({ brokerId, brokerEpoch: brokerEpoch(), partitions }).then(
      (result) => this.onResponse(requested, result),
      (error: unknown) => {
        this.env.log.debug('no response to an ISR change; retrying', { error: String(error) });
        this.scheduleNext(RETRY_MS);
      },
    );
  }

  private onResponse(requested: readonly Pending[], { errorCode, partitions }: AlterPartitionResult): void {
    const isRepeated = errorCode === this.lastErrorCode;
    this.lastErrorCode = errorCode;
    if (errorCode !== ErrorCode.NONE) {
      const error = errorOf(errorCode).name;
      if (!isRepeated) this.env.log.info('the controller is not accepting ISR changes; retrying', { error });
      this.scheduleNext(RETRY_MS);
      return;
    }
    const responses = new Map(partitions.map((partition) => [topicPartitionKey(partition), partition]));
    const allSucceeded = requested.every(
      ({ change }) => responses.get(topicPartitionKey(change))?.errorCode === ErrorCode.NONE,
    );
    // Do this first, so that callbacks can submit their next change. Some do so immediately after an error.
    this.scheduleNext(allSucceeded ? 0 : RETRY_MS);
    for (const { change, done } of requested) {
      const key = topicPartitionKey(change);
      const response = responses.get(key);
      if (response === undefined || !this.pending.delete(key)) continue;
      done(response.state === null ? { error: response.errorCode } : { state: response.state });
    }
  }

  private scheduleNext(delayMs: number): void {
    this.isRequestInFlight = false;
    if (!this.closed) this.sendAfter(delayMs);
  }
}
