import { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import type { ISocketFactory } from 'kafkajs';
import type { Env } from '../../../../src/env/env.ts';
import type { Connection } from '../../../../src/env/net.ts';
import type { Timer } from '../../../../src/env/timers.ts';

/**
 * kafkajs polls each empty request queue with a negative delay, which Node treats as 1 ms. Requests are
 * queued only with quotas or `maxInFlightRequests`, so a longer delay changes nothing but the cost.
 */
const EMPTY_QUEUE_POLL_MS = 10_000;

/** Gives the process the timers, clock and random numbers of `env`. Returns a function that undoes it. */
export function replaceGlobals({ timers, clock, random }: Env): () => void {
  const real = { setTimeout, setInterval, clearTimeout, clearInterval };
  const [realNow, realRandom] = [Date.now, Math.random];
  const cancel = (timer: Timer | null | undefined): void => timer?.cancel();
  Object.assign(globalThis, {
    setTimeout: (action: () => void, ms = 0) =>
      timers.after(ms < 0 ? EMPTY_QUEUE_POLL_MS : Math.max(1, ms), action),
    setInterval: (action: () => void, ms: number) => timers.every(ms, action),
    clearTimeout: cancel,
    clearInterval: cancel,
  });
  Date.now = () => Math.floor(clock.nowMs());
  Math.random = () => random.below(2 ** 30) / 2 ** 30;
  return () => {
    Object.assign(globalThis, real);
    Date.now = realNow;
    Math.random = realRandom;
  };
}

/** Sockets on the network of `env`, with only the methods that kafkajs calls. */
export function socketFactoryOf({ net }: Env): ISocketFactory {
  return ({ host, port, onConnect }) => {
    let open: Connection | undefined;
    let isEnded = false;
    const socket = Object.assign(new EventEmitter(), {
      write: (bytes: Buffer) => open?.write([bytes]),
      end() {
        isEnded = true;
        open?.end();
      },
      unref: () => undefined,
    });
    net.connect({ host, port }).then(
      (connection) => {
        open = connection;
        connection.start({
          data: (bytes) => socket.emit('data', bytes),
          close: (error) => socket.emit(error === undefined ? 'end' : 'error', error),
        });
        if (isEnded) connection.end();
        else onConnect();
      },
      (error: unknown) => socket.emit('error', error),
    );
    return socket as unknown as Socket;
  };
}
