import { errorMessage } from '../base/error-message.ts';
import type { Volume } from '../env/disk.ts';
import type { Env } from '../env/env.ts';
import { volumeAsync } from '../env/off-thread.ts';
import { gauge, type MetricFamily, type MetricSource } from './families.ts';

/** Well below Prometheus's 10 s scrape timeout. */
const DISK_TIMEOUT_MS = 1000;

export interface ServerResources {
  /** Distinguishes the series of two servers at one endpoint. */
  readonly server: 'kafka' | 'zookeeper';
  directories(): readonly string[];
  /** The certificate of each listener that expires first. */
  expiries(): readonly {
    readonly listener: string;
    readonly subject: string;
    readonly expiresAtMs: number;
  }[];
}

/** The disk space and the certificate expiry of a broker or a ZooKeeper server. */
export class ResourceMetrics implements MetricSource {
  private readonly env: Env;
  private readonly resources: ServerResources;
  /** The latest result for each directory. Null after a failure. */
  private readonly volumes = new Map<string, Volume | null>();
  /** A stalled disk gets one query, however many scrapes there are. */
  private readonly inFlight = new Set<string>();

  constructor(env: Env, resources: ServerResources) {
    this.env = env;
    this.resources = resources;
  }

  prepareMetrics(): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.env.timers.after(DISK_TIMEOUT_MS, resolve);
      void Promise.all(this.resources.directories().map((path) => this.measure(path))).then(() => {
        timer.cancel();
        resolve();
      });
    });
  }

  *metrics(): Iterable<MetricFamily> {
    const { server } = this.resources;
    const sizes = (which: 'usableBytes' | 'totalBytes') =>
      [...new Set(this.resources.directories())].flatMap((directory) => {
        const volume = this.volumes.get(directory);
        return volume ? [{ value: volume[which], labels: { server, directory } }] : [];
      });
    yield gauge(
      'streamkeeper_disk_usable_bytes',
      "Free space on a directory's volume.",
      sizes('usableBytes'),
    );
    yield gauge('streamkeeper_disk_total_bytes', "Size of a directory's volume.", sizes('totalBytes'));
    yield gauge(
      'streamkeeper_certificate_expiry_timestamp_seconds',
      "When the first certificate in a listener's chain expires.",
      this.resources.expiries().map(({ listener, subject, expiresAtMs }) => ({
        value: expiresAtMs / 1000,
        labels: { server, listener, subject },
      })),
    );
  }

  private async measure(directory: string): Promise<void> {
    if (this.inFlight.has(directory)) return;
    this.inFlight.add(directory);
    try {
      this.volumes.set(directory, await volumeAsync(this.env.disk, directory));
    } catch (error) {
      if (this.volumes.get(directory) !== null)
        this.env.log.warn('cannot measure the free disk space', { directory, reason: errorMessage(error) });
      this.volumes.set(directory, null);
    } finally {
      this.inFlight.delete(directory);
    }
  }
}
