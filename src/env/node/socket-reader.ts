import * as net from 'node:net';

/** Maximum size of one read. By default, a socket allocates 64 KiB for every read, however small. */
const READ_BYTES = 256 * 1024;

/** Shared by all sockets: each read is delivered before the next one starts. */
const shared = Buffer.allocUnsafeSlow(READ_BYTES);

let meter: { readonly intervalBytes: number; readonly action: () => void; bytes: number } | undefined;

/** Runs `action` whenever the sockets of this thread have received another `intervalBytes`. Replaces an earlier action. */
export function afterEveryReceived(intervalBytes: number, action: () => void): void {
  meter = { intervalBytes, action, bytes: 0 };
}

function countReceived(bytes: number): void {
  if (meter === undefined) return;
  meter.bytes += bytes;
  if (meter.bytes < meter.intervalBytes) return;
  meter.bytes = 0;
  meter.action();
}

/** Receives the bytes of one socket. Until a consumer is attached, it buffers them and pauses the socket. */
export class SocketReader {
  private readonly early: Buffer[] = [];
  private take: ((bytes: Buffer) => void) | undefined;
  /** Called when bytes arrive before a consumer is attached. */
  onWaiting: (() => void) | undefined;
  /** The `onread` option for the socket, which then emits no `data` events. */
  readonly onread: net.OnReadOpts = {
    buffer: shared,
    // Node passes `shared` back, but Bun 1.3 reads into its own buffer.
    callback: (count, memory) => this.receive((memory as Buffer).subarray(0, count)),
  };

  /** The buffered bytes, in order. */
  get waiting(): readonly Buffer[] {
    return this.early;
  }

  /** Removes and returns the buffered bytes. */
  removeWaiting(): Buffer {
    return Buffer.concat(this.early.splice(0));
  }

  /** Passes all later bytes to `take`. The buffer is reused after each call. */
  open(take: (bytes: Buffer) => void): void {
    this.take = take;
  }

  /** Returns false to stop reading. */
  private receive(bytes: Buffer): boolean {
    if (this.take === undefined) {
      this.early.push(Buffer.from(bytes));
      this.onWaiting?.();
      return false;
    }
    this.take(bytes);
    countReceived(bytes.length);
    return true;
  }

  /** Reads an accepted, paused socket through its `data` events, which needs no private handle. */
  listenTo(accepted: net.Socket): net.Socket {
    return accepted.pause().on('data', (bytes: Buffer) => {
      if (!this.receive(bytes)) accepted.pause();
    });
  }

  /**
   * Replaces an accepted, paused socket with a paused socket that reads into this inlet. Node supports
   * `onread` only on sockets that the program creates, so the OS handle is moved. The old socket must not be
   * used afterward.
   */
  adopt(accepted: net.Socket): net.Socket {
    const handle: unknown = Reflect.get(accepted, '_handle');
    Reflect.set(accepted, '_handle', null);
    const options = { handle, onread: this.onread, pauseOnCreate: true, readable: true, writable: true };
    return new net.Socket(options);
  }
}
