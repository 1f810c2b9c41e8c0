/**
 * A task, such as a flush, that covers everything done before it starts. All requests made while it is
 * running share the next run.
 */
export class CoalescedTask {
  private readonly work: () => Promise<void>;
  private next: Promise<void> | undefined;
  private last: Promise<unknown> = Promise.resolve();

  constructor(work: () => Promise<void>) {
    this.work = work;
  }

  /** Settles with the first run that starts after this call. */
  run(): Promise<void> {
    if (this.next !== undefined) return this.next;
    const round = this.last.then(() => {
      this.next = undefined;
      return this.work();
    });
    this.next = round;
    this.last = round.catch(() => undefined);
    return round;
  }
}
