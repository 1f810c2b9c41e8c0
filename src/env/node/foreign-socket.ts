import type { Socket } from 'node:net';
import type { Connection, ConnectionHandler } from '../net.ts';
import { LINGER_MS, SocketConnection } from './socket-connection.ts';

/** A connection over a user-supplied stream, such as a tunnel, a proxy or a custom TLS socket. */
class ForeignConnection extends SocketConnection {
  constructor(socket: Socket, to: { readonly host: string; readonly port: number }) {
    const { localAddress: localHost = '', localPort = 0 } = socket;
    super(socket, { remoteHost: to.host, remotePort: to.port, localHost, localPort }, LINGER_MS);
    socket.on('error', (error) => {
      this.error = error;
    });
    // Close explicitly: streams other than sockets stay half open, and a socket timeout only emits an event.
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

/**
 * `open` returns a duplex stream and calls back once it is connected. Rejects if `open` throws or the stream
 * fails.
 */
export function connectForeignSocket(
  open: (onConnect: () => void) => object,
  to: { readonly host: string; readonly port: number; readonly timeoutMs?: number },
): Promise<Connection> {
  return new Promise((resolve, reject) => {
    let isSettled = true;
    // The callback may run before `open` returns. Jest and Sinon fake `queueMicrotask`.
    const socket = open(() => void Promise.resolve().then(connected)) as Socket;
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
