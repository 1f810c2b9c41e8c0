import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { Connection } from '../net.ts';
import { NodeConnection } from './node-connection.ts';

/** What a socket of TLS sends its records over. */
export interface Carrier {
  readonly stream: Duplex;
  readonly bytesRead: number;
  /** Sends `record` and the end of the stream. Nothing that the socket of TLS has made or will make leaves after this call. */
  endWith(record: Buffer): void;
}

export function carrierOf(connection: Connection): Carrier {
  return NodeConnection.isUnwrapped(connection)
    ? ownHandle(connection.surrender())
    : new ConnectionStream(connection);
}

/** Node encrypts and decrypts on the system's handle, and no record passes through JavaScript. */
function ownHandle(socket: Socket): Carrier {
  return {
    stream: socket,
    get bytesRead() {
      return socket.bytesRead;
    },
    endWith(record) {
      socket.write(record);
      // `end` may put off the shutdown, and Node sends what it has as soon as this turn is over.
      if (socket.writableLength === 0) socket._final(() => undefined);
      else socket.destroy();
    },
  };
}

/** Any connection as a stream. */
class ConnectionStream extends Duplex implements Carrier {
  readonly stream = this;
  bytesRead = 0;
  private readonly connection: Connection;
  private written: (() => void) | undefined;
  private isOver = false;

  constructor(connection: Connection) {
    // The socket of TLS goes down with this stream, and may have bytes that are not read yet.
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
    // Copies: the memory is OpenSSL's, which is freed with the socket, while the connection may still be sending.
    const records = Buffer.concat(writes.map(({ chunk }) => chunk));
    if (this.isOver || records.length === 0 || this.connection.write([records], true)) done();
    else this.written = done;
  }

  override _final(done: () => void): void {
    this.connection.end();
    done();
  }

  /** An alert may be on its way still. */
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
