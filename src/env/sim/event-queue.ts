import { Heap } from '../../base/heap.ts';
import type { Timer } from '../timers.ts';

/** Shown in the trace; a function where the text costs more than the event. */
export type EventLabel = string | (() => string);

/** Where in a round of the event loop something has its turn: due timers, what came from outside, and `soon`. */
export type Phase = 'timers' | 'poll' | 'check';

/** Whom events are for: decides what becomes of one that is due. */
export interface EventOwner {
  readonly host: { readonly name: string };
  take(event: SimEvent): void;
}

/** A unit of work at a virtual time. */
export class SimEvent implements Timer {
  readonly atMs: number;
  /** Order among events of one time: as they were set. */
  readonly sequence: number;
  readonly label: EventLabel;
  readonly action: () => void;
  /** Whose work it is; undefined for what is no process: the network, the test. */
  readonly owner: EventOwner | undefined;
  readonly phase: Phase;
  cancelled = false;

  constructor(
    atMs: number,
    sequence: number,
    label: EventLabel,
    action: () => void,
    owner: EventOwner | undefined,
    phase: Phase,
  ) {
    this.atMs = atMs;
    this.sequence = sequence;
    this.label = label;
    this.action = action;
    this.owner = owner;
    this.phase = phase;
  }

  cancel(): void {
    this.cancelled = true;
  }
}

function isBefore(a: SimEvent, b: SimEvent): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.sequence < b.sequence);
}

/** Events, earliest first. Cancelled ones are dropped when they come to the top. */
export class EventQueue {
  private readonly heap = new Heap(isBefore);
  private sequence = 0;

  push(
    atMs: number,
    label: EventLabel,
    action: () => void,
    owner?: EventOwner,
    phase: Phase = 'poll',
  ): SimEvent {
    this.sequence += 1;
    const event = new SimEvent(atMs, this.sequence, label, action, owner, phase);
    this.heap.push(event);
    return event;
  }

  /** The earliest event that still stands, left in place. */
  peek(): SimEvent | undefined {
    for (;;) {
      const top = this.heap.peek();
      if (top === undefined || !top.cancelled) return top;
      this.pop();
    }
  }

  pop(): SimEvent | undefined {
    return this.heap.pop();
  }
}
