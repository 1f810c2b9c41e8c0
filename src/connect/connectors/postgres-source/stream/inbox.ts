import type { PostgresClient } from '../../../../env/node/postgres-driver.ts';

const MAX_BYTES = 1 << 20;
/** The memory of an item beyond its text. */
const ITEM_BYTES = 100;

/** What a connection has received and the task has not yet polled. The socket is paused while it is full. */
export class Inbox<T> {
  private readonly client: PostgresClient;
  private items: T[] = [];
  private bytes = 0;
  private failure: { readonly error: unknown } | undefined;
  private isWoken = false;
  private notify: (() => void) | undefined;

  constructor(client: PostgresClient) {
    this.client = client;
  }

  add(item: T, bytes: number): void {
    if (this.failure !== undefined) return;
    this.items.push(item);
    this.bytes += bytes + ITEM_BYTES;
    if (this.bytes >= MAX_BYTES) this.client.connection.stream.pause();
    this.notify?.();
  }

  /** Later items are ignored, so that none follows a gap. */
  fail(error: unknown): void {
    this.failure ??= { error };
    this.notify?.();
  }

  /** Makes the current or next `take` return, even without items. */
  wake(): void {
    this.isWoken = true;
    this.notify?.();
  }

  async take(maxItems: number, signal: AbortSignal): Promise<T[]> {
    if (this.items.length === 0 && !this.failure && !this.isWoken && !signal.aborted) {
      const wake = (): void => this.wake();
      signal.addEventListener('abort', wake);
      await new Promise<void>((resolve) => {
        this.notify = resolve;
      });
      signal.removeEventListener('abort', wake);
    }
    this.isWoken = false;
    if (this.failure !== undefined) throw this.failure.error;
    const taken = this.items.splice(0, maxItems);
    if (this.items.length === 0) {
      this.bytes = 0;
      this.client.connection.stream.resume();
    }
    return taken;
  }
}
