/** Runs tasks one at a time, in order. A failed task does not stop the next one. */
export class Sequence {
  private last: Promise<unknown> = Promise.resolve();

  run<T>(work: () => Promise<T>): Promise<T> {
    const done = this.last.then(work);
    this.last = done.catch(() => undefined);
    return done;
  }

  /** Resolves when all tasks queued so far have settled. */
  async settled(): Promise<void> {
    await this.last;
  }
}
