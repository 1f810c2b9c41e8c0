import { Heap } from '../../../base/heap.ts';
import type { Job } from './job.ts';

/**
 * Jobs by ascending offset. Most are added in that order and go to a linked list, in constant time. Only the others
 * need the heap.
 */
export class ReadyJobs<K, V> {
  private first: Job<K, V> | undefined;
  private last: Job<K, V> | undefined;
  private readonly outOfOrder = new Heap<Job<K, V>>((a, b) => a.offset < b.offset);

  push(job: Job<K, V>): void {
    const { last } = this;
    if (last !== undefined && job.offset < last.offset) {
      this.outOfOrder.push(job);
      return;
    }
    if (last === undefined) this.first = job;
    else last.nextReady = job;
    this.last = job;
  }

  /** The heap is empty if the list is, because its jobs precede `last`. */
  peek(): Job<K, V> | undefined {
    const { first } = this;
    if (first === undefined) return undefined;
    const other = this.outOfOrder.peek();
    return other !== undefined && other.offset < first.offset ? other : first;
  }

  /** Removes the job that {@link peek} returned. */
  remove(job: Job<K, V>): void {
    if (job !== this.first) {
      this.outOfOrder.pop();
      return;
    }
    this.first = job.nextReady;
    job.nextReady = undefined;
    if (this.first === undefined) this.last = undefined;
  }
}
