import type { Socket } from 'node:net';
import type { Connection, ConnectionHandler } from '../net.ts';
import { LINGER_MS, SocketConnection } from './socket-connection.ts';

/** A connection upon a stream that a user has made: a tunnel, a proxy, TLS of their own. */
class ForeignConnection extends SocketConnection {
  constructor(socket: Socket, to: { readonly host: string; readonly port: number }) {
    const { localAddress: localHost = '', localPort = 0 } = socket;
    super(socket, { remoteHost: to.host, remotePort: to.port, localHost, localPort }, LINGER_MS);
    socket.on('error', (error) => {
      this.error = error;
    });
    // Streams that are no sockets stay half open, and a socket only tells of the time limit that its maker has set.
    socket.on('end', () => socket.destroy());
    socket.on('timeout', () => socket.destroy(timedOut()));
  }

  protected deliverTo(handler: ConnectionHandler): void {
    this.socket.on('data', (bytes: Buffer) => handler.data(bytes));
  }

  protected flushQueue(): void {
    const { queue, queuedBytes } = this;
    if (queue.length === 0) return;
    this.queue = [];
    this.queuedBytes = 0;
    this.send(queue, queuedBytes, this.owesDrain ? this.taken : undefined);
  }
}

const timedOut = (): Error => Object.assign(new Error('Connection timeout'), { code: 'ETIMEDOUT' });

/** `open` gives a duplex stream, and calls back when it is connected. Rejects with what it throws or the stream tells. */
export function connectForeignSocket(
  open: (onConnect: () => void) => object,
  to: { readonly host: string; readonly port: number; readonly timeoutMs?: number },
): Promise<Connection> {
  return new Promise((resolve, reject) => {
    let isSettled = true;
    // The call may come before `open` has returned.
    const socket = open(() => queueMicrotask(connected)) as Socket;
    if (typeof socket?.on !== 'function' || typeof socket.destroy !== 'function') {
      throw new TypeError(
        'the socket factory has returned no socket: return a net.Socket or a Duplex, not a promise',
      );
    }
    isSettled = false;
    const timer = to.timeoutMs === undefined ? undefined : setTimeout(() => fail(timedOut()), to.timeoutMs);
    socket.on('error', fail);
    socket.on('timeout', () => fail(timedOut()));
    socket.on('close', () => fail(Object.assign(new Error('Closed connection'), { code: 'ECONNRESET' })));

    function connected(): void {
      if (isSettled) return;
      isSettled = true;
      clearTimeout(timer);
      resolve(new ForeignConnection(socket, to));
    }

    function fail(error: Error): void {
      if (isSettled) return;
      isSettled = true;
      clearTimeout(timer);
      socket.destroy();
      reject(error);
    }
  });
}
