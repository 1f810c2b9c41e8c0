import type { Clock } from './clock.ts';
import type { Disk } from './disk.ts';
import type { Http } from './http.ts';
import type { Log } from './log.ts';
import type { Net } from './net.ts';
import type { Random } from './random.ts';
import type { Threads } from './threads.ts';
import type { Timers } from './timers.ts';
import type { Tls } from './tls.ts';

/** All access to the outside world. The composition root passes it down to the cores. */
export interface Env {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly net: Net;
  readonly disk: Disk;
  readonly log: Log;
  /** @internal Set by commands, which hide `log`. Clients report here instead what they wait for. */
  readonly waitLog?: Pick<Log, 'warn'> | undefined;
  /** @internal Set by Connect. Throws if the TLS file configured as `path` must not be read again. */
  readonly checkReloadedFile?: (path: string, absolute: string) => void;
  readonly tls?: Tls;
  /** If absent, each HTTP request uses a new connection from `net`, without a proxy. */
  readonly http?: Http;
  /** If absent, all computation runs on the main thread. */
  readonly threads?: Threads | undefined;
}
