import type { Env } from '../../env/env.ts';
import type { Timer } from '../../env/timers.ts';
import { ErrorCode, errorOf } from '../../wire/kafka/errors.ts';
import {
  isCoordinatorUnavailable,
  type ShareKey,
  type StateKeeper,
  type StateResult,
  UNSET,
} from '../coordinator/share/state-requests.ts';
import { NO_PROBLEM, type Problem, problem } from './acknowledgements.ts';
import { InFlight } from './in-flight.ts';
import { problemOfRead } from './share-reader.ts';
import { StoredState } from './stored-state.ts';

export interface StateSyncDependencies {
  readonly env: Pick<Env, 'clock' | 'timers' | 'log'>;
  readonly key: ShareKey;
  readonly keeper: StateKeeper;
  readonly leaderEpoch: () => number;
  readonly logEndOffset: () => number;
  /** The offset at which the group starts if it has never read the partition. */
  readonly firstOffset: () => Promise<number>;
  /** Called after each coordinator request, whether it succeeded or not. */
  readonly onProgress: () => void;
  /** Called when the in-memory state is invalid. `problem` is undefined if reloading the state fixes it. */
  readonly onLost: (problem?: Problem) => void;
}

/** How long the in-memory state is assumed to match the share coordinator's after its last response. */
const TRUST_MS = 1000;
const RETRY_BACKOFF_MS = 500;

/**
 * Synchronizes a share partition's in-flight records with its coordinator: loads them, writes changes, and
 * detects changes made elsewhere. One request is in flight at a time, and each write includes all pending
 * changes.
 *
 * A write that gets no response is retried, not rolled back, because it may have been applied.
 */
export class StateSync {
  /** Undefined until loaded. */
  inFlight: InFlight | undefined;
  /** When a fetch first asked for the pending confirmation. Retries do not change it. */
  confirmingSinceMs: number | undefined;
  private readonly deps: StateSyncDependencies;
  private readonly stored: StoredState;
  private waiting: { readonly change: number; readonly answer: (problem: Problem) => void }[] = [];
  private isWorking = false;
  private isStopped = false;
  private pause: Timer | undefined;
  private lastResponseMs = -Infinity;
  private doubts = 0;
  private clearedDoubts = 0;
  private isReadWanted = false;
  private isWriteOpen = false;

  constructor(deps: StateSyncDependencies) {
    this.deps = deps;
    this.stored = new StoredState(deps.keeper, deps.key);
  }

  /** Whether the in-memory state is recent enough to deliver records from. */
  get isTrusted(): boolean {
    return !this.isDoubted && this.deps.env.clock.monotonicMs() - this.lastResponseMs <= TRUST_MS;
  }

  get isDoubted(): boolean {
    return this.doubts !== this.clearedDoubts;
  }

  get isIdle(): boolean {
    return !this.isWorking && this.inFlight?.isDurable !== false;
  }

  /** Marks the in-memory state as possibly stale, so that it is compared with the coordinator's before use. */
  doubt(): void {
    this.doubts++;
  }

  /** Starts loading the state, or comparing it with the coordinator's. */
  confirm(): void {
    this.isReadWanted = true;
    this.confirmingSinceMs ??= this.deps.env.clock.monotonicMs();
    this.work();
  }

  /** Starts writing the pending changes. */
  flush(): void {
    if (this.inFlight?.isDurable === false) this.work();
  }

  /** Resolves when all changes so far are durable, or with an error if the outcome is unknown. */
  durable(): Promise<Problem> | Problem {
    const { inFlight } = this;
    if (inFlight === undefined || inFlight.isDurable) return NO_PROBLEM;
    this.work();
    return new Promise((answer) => this.waiting.push({ change: inFlight.change, answer }));
  }

  stop(why: Problem): void {
    this.isStopped = true;
    this.pause?.cancel();
    this.resolveUpTo(Infinity, why);
  }

  private work(): void {
    if (this.isWorking || this.isStopped) return;
    this.isWorking = true;
    // Defer the write until the requests already received are handled, so that it includes their changes.
    this.deps.env.timers.soon(() => this.takeStep());
  }

  private takeStep(): void {
    if (this.isStopped) return;
    const { env, key, onLost } = this.deps;
    this.step()
      .then((answer) => this.stepped(answer))
      .catch((error: unknown) => {
        env.log.error('unexpected error in a share partition', { ...key, error });
        onLost(problem(ErrorCode.UNKNOWN_SERVER_ERROR));
      });
  }

  private step(): Promise<StateResult | undefined> {
    const { inFlight } = this;
    if (inFlight === undefined) return this.load();
    // Retry a write whose outcome is unknown without comparing first: the coordinator may have either state.
    const mayWrite = this.isWriteOpen || this.isTrusted;
    return mayWrite && !inFlight.isDurable ? this.write(inFlight) : this.compare();
  }

  private stepped(answer: StateResult | undefined): void {
    if (this.isStopped || answer === undefined) return;
    const { env, key, onLost } = this.deps;
    if (isCoordinatorUnavailable(answer)) {
      env.log.warn('the share coordinator is not responding', {
        ...key,
        reason: answer.errorMessage,
      });
      this.isReadWanted = false;
      this.resolveUpTo(Infinity, problem(ErrorCode.COORDINATOR_NOT_AVAILABLE, answer.errorMessage));
      this.pause = env.timers.after(RETRY_BACKOFF_MS, () => this.rest());
    } else if (answer.errorCode === ErrorCode.NONE) {
      this.lastResponseMs = env.clock.monotonicMs();
      this.rest();
    } else if (answer.errorCode === ErrorCode.FENCED_STATE_EPOCH) onLost();
    else onLost(problemOfRefusal(answer));
  }

  private rest(): void {
    this.isWorking = false;
    if (this.isTrusted) {
      this.isReadWanted = false;
      this.confirmingSinceMs = undefined;
    }
    if (this.isReadWanted) this.work();
    this.flush();
    this.deps.onProgress();
  }

  private async load(): Promise<StateResult | undefined> {
    const { stored, deps: parts, doubts } = this;
    let answer: StateResult = await stored.read(parts.leaderEpoch());
    if (answer.errorCode !== ErrorCode.NONE || this.isStopped) return answer;
    if (stored.startOffset === UNSET) {
      const startOffset = await parts.firstOffset().catch(problemOfRead);
      if (typeof startOffset !== 'number') return void parts.onLost(startOffset);
      // Persist the start offset now. Apache's SharePartition (4.3) does so only at the first acknowledgement,
      // so a leader change before that can skip records.
      answer = await stored.write({ startOffset, deliveryCompleteCount: 0, stateBatches: [] });
    } else if (stored.endOffset > parts.logEndOffset()) {
      // The stored state covers offsets beyond the log end offset, so rewind it. Apache's SharePartition (4.3)
      // does not, and skips the records that are later written at those offsets.
      const endOffset = parts.logEndOffset();
      parts.env.log.warn('a share group is beyond the log end offset and is reset to it', {
        ...parts.key,
        endOffset,
      });
      answer = await stored.rewind(endOffset);
      if (answer.errorCode === ErrorCode.NONE) return void parts.onLost();
    }
    if (answer.errorCode !== ErrorCode.NONE) return answer;
    this.inFlight = new InFlight(stored.startOffset, stored.batches);
    this.clearedDoubts = doubts;
    return answer;
  }

  private async compare(): Promise<StateResult | undefined> {
    const { doubts } = this;
    const answer = await this.stored.read(this.deps.leaderEpoch());
    if (answer.errorCode !== ErrorCode.NONE) return answer;
    if (!answer.isAsKnown) return void this.deps.onLost();
    this.clearedDoubts = doubts;
    return answer;
  }

  private async write(inFlight: InFlight): Promise<StateResult> {
    const unwritten = inFlight.unwritten();
    this.isWriteOpen = true;
    const answer = await this.stored.write(unwritten);
    if (answer.errorCode !== ErrorCode.NONE) return answer;
    this.isWriteOpen = false;
    inFlight.written(unwritten.change);
    this.resolveUpTo(unwritten.change, NO_PROBLEM);
    return answer;
  }

  private resolveUpTo(last: number, outcome: Problem): void {
    const { waiting } = this;
    this.waiting = waiting.filter(({ change }) => change > last);
    for (const { change, answer } of waiting) if (change <= last) answer(outcome);
  }
}

/** Maps a share coordinator error to the error returned to share consumers. */
function problemOfRefusal({ errorCode, errorMessage }: StateResult): Problem {
  if (errorCode === ErrorCode.FENCED_LEADER_EPOCH)
    return problem(ErrorCode.NOT_LEADER_OR_FOLLOWER, errorMessage);
  if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return problem(errorCode, errorMessage);
  // The response allows only a few error codes, so the coordinator's code is reported in the error message.
  return problem(
    ErrorCode.UNKNOWN_SERVER_ERROR,
    `The share coordinator returned ${errorOf(errorCode).name}. ${errorMessage ?? ''}`.trim(),
  );
}
