/** A signal for a single waiter. If none is waiting, the next wait returns immediately. */
export class WakeUp {
  private isCalled = false;
  private wake: (() => void) | undefined;

  call(): void {
    this.isCalled = true;
    this.wake?.();
  }

  async wait(): Promise<void> {
    if (!this.isCalled) {
      await new Promise<void>((resolve) => {
        this.wake = resolve;
      });
    }
    this.isCalled = false;
    this.wake = undefined;
  }
}
