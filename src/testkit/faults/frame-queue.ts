/** Processes a frame. It may forward or replace the frame, immediately, later or never. */
export type Stage = (frame: Buffer, pass: (frame: Buffer) => void) => void;

/** An ordered queue of frames in one direction. A frame that a stage holds blocks the frames behind it. */
export class FrameQueue {
  readonly #waiting: Buffer[] = [];
  readonly #stage: Stage;
  readonly #deliver: (frame: Buffer) => void;
  #isBusy = false;
  #isWorking = false;
  #whenEmpty: (() => void) | undefined;

  constructor(stage: Stage, deliver: (frame: Buffer) => void) {
    this.#stage = stage;
    this.#deliver = deliver;
  }

  push(frame: Buffer): void {
    this.#waiting.push(frame);
    this.#work();
  }

  whenEmpty(action: () => void): void {
    this.#whenEmpty = action;
    this.#work();
  }

  #work(): void {
    if (this.#isWorking) return;
    this.#isWorking = true;
    while (!this.#isBusy) {
      const frame = this.#waiting.shift();
      if (frame === undefined) break;
      this.#isBusy = true;
      this.#stage(frame, (passed) => {
        this.#deliver(passed);
        this.#isBusy = false;
        this.#work();
      });
    }
    this.#isWorking = false;
    if (!this.#isBusy) this.#whenEmpty?.();
  }
}
