import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { Connection } from '../net.ts';
import { NodeConnection } from './node-connection.ts';

/** The transport under a TLS socket. */
export interface TlsTransport {
  readonly stream: Duplex;
  readonly bytesRead: number;
  /** Sends `record` and ends the stream. No output of the TLS socket is sent after this call. */
  endWith(record: Buffer): void;
}

export function transportOf(connection: Connection): TlsTransport {
  return NodeConnection.canSurrender(connection)
    ? ownHandle(connection.surrender())
    : new ConnectionStream(connection);
}

/** Node encrypts and decrypts directly on the OS handle, so no record passes through JavaScript. */
function ownHandle(socket: Socket): TlsTransport {
  return {
    stream: socket,
    get bytesRead() {
      return socket.bytesRead;
    },
    endWith(record) {
      socket.write(record);
      // `end` may defer the shutdown, and Node would send its pending output at the end of this turn.
      if (socket.writableLength === 0 && typeof socket._final === 'function') socket._final(() => undefined);
      else socket.destroy();
    },
  };
}

/** Adapts any Connection to a Duplex stream. */
export class ConnectionStream extends Duplex implements TlsTransport {
  readonly stream = this;
  bytesRead = 0;
  protected readonly connection: Connection;
  private written: (() => void) | undefined;
  private isOver = false;

  constructor(connection: Connection) {
    // Destroying this stream also destroys the TLS socket, which may still have unread bytes.
    super({ autoDestroy: false });
    this.connection = connection;
    connection.start({
      data: (bytes) => {
        this.bytesRead += bytes.length;
        if (!this.destroyed && !this.push(bytes)) connection.pause();
      },
      drain: () => this.finishWrite(),
      close: (error) => {
        this.isOver = true;
        if (error === undefined) this.push(null);
        else this.destroy(error);
        this.finishWrite();
      },
    });
  }

  endWith(record: Buffer): void {
    this.isOver = true;
    this.connection.write([record]);
    this.connection.end();
  }

  override _read(): void {
    this.connection.resume();
  }

  override _writev(writes: { chunk: Buffer }[], done: () => void): void {
    // Copy the records: OpenSSL frees its memory with the socket, while the connection may still be sending.
    const records = Buffer.concat(writes.map(({ chunk }) => chunk));
    if (this.isOver || records.length === 0 || this.connection.write([records], true)) done();
    else this.written = done;
  }

  override _final(done: () => void): void {
    this.connection.end();
    done();
  }

  /** Close gracefully, because an alert may still be pending. */
  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.connection.end();
    done(error);
  }

  private finishWrite(): void {
    const { written } = this;
    this.written = undefined;
    written?.();
  }
}
