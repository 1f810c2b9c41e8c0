/** A unit of controller work. Runs to completion before the next one starts. */
export interface ControllerEvent {
  name: string;
  run(): Promise<void>;
  /** Called instead of `run` if the event is dropped. */
  dropped?: (() => void) | undefined;
}

/** Runs events one after the other, in the order of their arrival. */
export class EventQueue {
  readonly #failed: (event: ControllerEvent, error: unknown) => Promise<void>;
  readonly #waiting: ControllerEvent[] = [];
  #running: Promise<void> | null = null;
  #closed = false;

  /** `failed` is called for an event that throws, before the next one runs. */
  constructor(failed: (event: ControllerEvent, error: unknown) => Promise<void>) {
    this.#failed = failed;
  }

  get size(): number {
    return this.#waiting.length;
  }

  put(name: string, run: () => Promise<void>, dropped?: () => void): void {
    if (this.#closed) {
      dropped?.();
      return;
    }
    this.#waiting.push({ name, run, dropped });
    this.#running ??= this.#drain();
  }

  /** Drops the queued events. The running event continues. */
  clear(): void {
    for (const event of this.#waiting.splice(0)) event.dropped?.();
  }

  /** Resolves when no event is queued or running. */
  async idle(): Promise<void> {
    while (this.#running !== null) await this.#running;
  }

  /** Rejects new events and drops the queued ones. Resolves when the running event has finished. */
  async close(): Promise<void> {
    this.#closed = true;
    this.clear();
    await this.idle();
  }

  async #drain(): Promise<void> {
    for (;;) {
      const event = this.#waiting.shift();
      if (event === undefined) break;
      try {
        await event.run();
      } catch (error) {
        await this.#failed(event, error);
      }
    }
    this.#running = null;
  }
}
