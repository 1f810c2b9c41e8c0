import { unlessAborted } from '../../../base/abort.ts';
import { exponentialBackoffMs } from '../../../base/exponential-backoff.ts';
import { pause } from '../../../base/pause.ts';
import type { ZooKeeperClient } from './zookeeper-client.ts';
import { LargeRequestLoss, ZooKeeperError } from './zookeeper-error.ts';

const BACKOFF_MS = 20;
const BACKOFF_MAX_MS = 1000;
const FAILURES_BEFORE_WARNING = 8;
/** Servers can have a higher limit than the default, so one lost connection proves nothing. */
const LARGE_REQUEST_ATTEMPTS = 3;

/** The backoff of one operation, which may itself be the cause of its connection losses. */
export class RetryBackoff {
  private readonly client: ZooKeeperClient;
  private failures = 0;
  private largeRequestLosses = 0;

  constructor(client: ZooKeeperClient) {
    this.client = client;
  }

  /**
   * Waits for a connection and, from the second failure, for a growing delay. Rejects with BADARGUMENTS if
   * the request is too large for the servers.
   */
  async wait(error: ZooKeeperError, signal?: AbortSignal): Promise<void> {
    const { log, timers } = this.client.env;
    if (error instanceof LargeRequestLoss && ++this.largeRequestLosses >= LARGE_REQUEST_ATTEMPTS) {
      const text = `the connection was lost ${this.largeRequestLosses} times during ${error.advice}`;
      throw new ZooKeeperError('BADARGUMENTS', error.path, { text, cause: error });
    }
    if (++this.failures === FAILURES_BEFORE_WARNING) {
      log.warn(
        'a ZooKeeper operation keeps failing and is still retried; check the network, and that its data fits jute.maxbuffer and maxFrameBytes',
        { path: error.path, error },
      );
    }
    if (this.failures > 1)
      await pause(timers, exponentialBackoffMs(BACKOFF_MS, BACKOFF_MAX_MS, this.failures - 2), signal);
    await unlessAborted(this.client.connected(), signal);
  }
}
