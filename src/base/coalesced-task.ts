/**
 * Work that covers all that was done before it began. Whoever asks for it while it is under way shares the next round with
 * all others who do.
 */
export class CoalescedTask {
  private readonly work: () => Promise<void>;
  private next: Promise<void> | undefined;
  private last: Promise<unknown> = Promise.resolve();

  constructor(work: () => Promise<void>) {
    this.work = work;
  }

  /** Ends as the first round does that begins from now on. */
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
