import { RUN_LIMITS } from '../../../console/api/lab-replay.ts';
import type { ClusterEvent } from '../../../events/event.ts';
import { type Action, type Input, type Recording, skippedMsOf } from './recording.ts';

/** An event's time is rounded down to a millisecond, so this much later it has happened. */
const REST_OF_MS = 0.999;

/** A point of a run at which no timer is due. */
export interface Position {
  readonly atMs: number;
  /** The cluster's wall clock. */
  readonly nowMs: number;
  readonly checksum: number;
  /** The number of actions before it. */
  readonly actions: number;
}

interface Entry {
  readonly before: Position;
  /** The earlier events of the same millisecond. During a pause, many actions have the same time. */
  readonly events: readonly ClusterEvent[];
  readonly input: Input;
}

export type Excerpt = Pick<Recording, 'actions' | 'end'>;

/** The actions of a run. Beyond the limits it only counts them, and has no excerpt that would need them. */
export class ActionLog {
  count = 0;
  private readonly entries: Entry[] = [];
  private characters = 0;

  add(entry: Entry): void {
    if (entry.input.kind === 'call') this.characters += entry.input.body.length;
    if (++this.count <= RUN_LIMITS.actions && this.characters <= RUN_LIMITS.inputBytes)
      this.entries.push(entry);
  }

  until({ atMs, checksum, actions }: Position): Excerpt | undefined {
    if (actions > this.entries.length) return undefined;
    return { actions: this.entries.slice(0, actions).map(actionOf), end: { atMs, checksum } };
  }

  /** If the event happened during a skip, that skip is shortened. */
  untilEvent(event: ClusterEvent, present: Position): Excerpt | undefined {
    const isLater = ({ before, events }: Entry): boolean =>
      before.nowMs > event.timeMs || events.includes(event);
    const next = this.entries.find(isLater)?.before ?? present;
    const actions = this.until(next)?.actions;
    if (actions === undefined) return undefined;
    const last = this.entries[next.actions - 1];
    if (last !== undefined && event.timeMs - last.before.nowMs < skippedMsOf(last.input)) {
      const body = JSON.stringify({ ms: Math.max(1, event.timeMs - last.before.nowMs) });
      const skip = actionOf({ ...last, input: { kind: 'call', path: 'api/lab.skip', body } });
      return { actions: actions.with(-1, skip), end: { atMs: skip.atMs, checksum: null } };
    }
    const atMs = Math.min(next.atMs, Math.floor(next.atMs) - (next.nowMs - event.timeMs) + REST_OF_MS);
    return { actions, end: { atMs, checksum: null } };
  }
}

function actionOf({ before: { atMs, checksum }, input }: Entry): Action {
  return { atMs, checksum, input };
}
