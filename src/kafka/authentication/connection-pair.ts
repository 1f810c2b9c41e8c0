import type { Connection, ConnectionHandler } from '../../env/net.ts';
import type { Timers } from '../../env/timers.ts';

/** Creates an in-process pair of connected streams for trial handshakes. There is no backpressure. */
export function connectionPair(timers: Timers): [Connection, Connection] {
  const [left, right] = [new End(timers), new End(timers)];
  left.other = right;
  right.other = left;
  return [left, right];
}

class End implements Connection {
  readonly remoteHost = '';
  readonly remotePort = 0;
  readonly localHost = '';
  readonly localPort = 0;
  readonly pendingBytes = 0;
  other: End = this;
  private readonly timers: Timers;
  private readonly events: ((handler: ConnectionHandler) => void)[] = [];
  private handler: ConnectionHandler | undefined;
  private isPaused = false;
  private isClosed = false;

  constructor(timers: Timers) {
    this.timers = timers;
  }

  start(handler: ConnectionHandler): void {
    this.handler = handler;
    this.resume();
  }

  write(chunks: readonly Buffer[], waits = false): boolean {
    if (this.isClosed) return false;
    const bytes = Buffer.concat(chunks);
    this.other.enqueue((handler) => handler.data(bytes));
    if (waits) this.timers.soon(() => !this.isClosed && this.handler?.drain?.());
    return !waits;
  }

  pause(): void {
    this.isPaused = !this.isClosed;
  }

  resume(): void {
    this.isPaused = false;
    this.timers.soon(() => {
      const { handler, events } = this;
      while (handler !== undefined && !this.isPaused && events.length > 0) events.shift()?.(handler);
    });
  }

  end(): void {
    if (this.isClosed) return;
    for (const end of [this, this.other]) {
      end.isClosed = true;
      end.events.push((handler) => handler.close());
      end.resume();
    }
  }

  destroy(): void {
    this.end();
  }

  private enqueue(event: (handler: ConnectionHandler) => void): void {
    this.events.push(event);
    if (!this.isPaused) this.resume();
  }
}
