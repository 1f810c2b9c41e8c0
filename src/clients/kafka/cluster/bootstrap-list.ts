import { unlessAborted } from '../../../base/abort.ts';
import { errorMessage } from '../../../base/error-message.ts';
import type { Env } from '../../../env/env.ts';
import { KafkaError } from '../common/kafka-error.ts';
import { NetworkError, NoBrokerError } from '../network/network-error.ts';
import {
  type Address,
  type ClusterOptions,
  type ClusterSettings,
  parseBootstrapServers,
} from './cluster-options.ts';

type Resolve = NonNullable<ClusterOptions['resolveBootstrapServers']>;

/** The bootstrap servers of a client that has the option `resolveBootstrapServers`. */
export class BootstrapList {
  /** The last valid result, and `bootstrapServers` before the first. */
  addresses: readonly Address[];
  private readonly env: Env;
  private readonly resolve: Resolve;
  private readonly timeoutMs: number;
  private resolving: Promise<NetworkError | undefined> | undefined;
  private abort: AbortController | undefined;
  private isFailing = false;
  private isClosed = false;

  constructor(env: Env, settings: ClusterSettings, resolve: Resolve) {
    this.env = env;
    this.resolve = resolve;
    this.addresses = settings.bootstrap;
    this.timeoutMs = settings.requestTimeoutMs;
  }

  /** Runs `connect`. If it reaches no broker, resolves the addresses, and runs it again if any is new. */
  async connectWith<T>(connect: () => Promise<T>): Promise<T> {
    const tried = this.addresses;
    try {
      return await connect();
    } catch (error) {
      if (!(error instanceof NoBrokerError) || this.isClosed) throw error;
      this.resolving ??= this.update().finally(() => {
        this.resolving = undefined;
      });
      const failure = await this.resolving;
      if (failure !== undefined) throw new NoBrokerError([...error.failures, failure]);
      const wasTried = ({ host, port }: Address): boolean =>
        tried.some((each) => each.host === host && each.port === port);
      if (this.addresses.every(wasTried)) throw error;
      return connect();
    }
  }

  close(): void {
    this.isClosed = true;
    this.abort?.abort(new KafkaError('CLOSED', 'the client is closed'));
  }

  /** Returns the reason if the function gave no valid addresses. The first of consecutive failures is logged. */
  private async update(): Promise<NetworkError | undefined> {
    const { env, resolve, timeoutMs } = this;
    const abort = new AbortController();
    this.abort = abort;
    const timer = env.timers.after(timeoutMs, () =>
      abort.abort(new Error(`no result within ${timeoutMs} ms`)),
    );
    try {
      this.addresses = parseBootstrapServers(await unlessAborted(Promise.resolve(resolve()), abort.signal));
      this.isFailing = false;
      return undefined;
    } catch (cause) {
      if (this.isClosed) throw abort.signal.reason;
      const message = `cannot resolve the bootstrap servers: ${errorMessage(cause)}`;
      if (!this.isFailing) env.log.warn(message);
      this.isFailing = true;
      return new NetworkError('unreachable', message, { cause });
    } finally {
      timer.cancel();
    }
  }
}
