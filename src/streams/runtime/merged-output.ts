import { getOrPut } from '../../base/collections.ts';
import { Fifo } from '../../base/fifo.ts';
import type { OutputRecord } from '../core/record.ts';

interface Held {
  /** The task's `time` after this record. */
  readonly time: number;
  readonly sequence: number;
  readonly record: OutputRecord;
}

interface TaskOutput {
  /** The highest timestamp since the output is held. Sorting by it keeps a task's records in order. */
  time: number;
  readonly held: Fifo<Held>;
  /** The held records whose timestamp is below all later ones. The first has the lowest. */
  readonly minima: Fifo<Held>;
}

const timestampOf = ({ record }: Held): number => record.timestamp ?? -1;
const emptyOutput = (): TaskOutput => ({ time: 0, held: new Fifo(), minima: new Fifo() });

/**
 * Restores the timestamp order of what several tasks write to repartition topics, after asynchronous operators or
 * serdes have delayed some of it. The records of one task keep their order.
 */
export class MergedOutput {
  /** Set it when a task has work in flight. Until then, records are already in order. */
  isHolding = false;
  private readonly write: (record: OutputRecord) => void;
  private readonly tasks = new Map<string, TaskOutput>();
  private sequence = 0;

  constructor(write: (record: OutputRecord) => void) {
    this.write = write;
  }

  send(taskId: string, record: OutputRecord): void {
    if (this.isHolding) {
      const task = getOrPut(this.tasks, taskId, emptyOutput);
      task.time = Math.max(task.time, record.timestamp ?? 0);
      const held = { time: task.time, sequence: this.sequence++, record };
      task.held.push(held);
      task.minima.popWhile((earlier) => timestampOf(earlier) >= timestampOf(held));
      task.minima.push(held);
    } else this.write(record);
  }

  /** Writes the records that no result of a `busy` task can precede. Without busy tasks, that is all of them. */
  release(busy: readonly string[]): void {
    const limit = Math.min(...busy.map((id) => this.tasks.get(id)?.time ?? -1));
    const isDue = ({ time }: Held): boolean => time <= limit;
    for (const { minima } of this.tasks.values()) minima.shiftWhile(isDue);
    const due = [...this.tasks.values()].flatMap(({ held }) => held.shiftWhile(isDue));
    for (const { record } of due.sort((a, b) => a.time - b.time || a.sequence - b.sequence))
      this.write(record);
    this.isHolding = busy.length > 0;
    if (!this.isHolding) this.tasks.clear();
  }

  lowestHeld(taskId: string): number {
    const lowest = this.tasks.get(taskId)?.minima.peek();
    return lowest === undefined ? Infinity : timestampOf(lowest);
  }

  discard(): void {
    this.tasks.clear();
  }
}
