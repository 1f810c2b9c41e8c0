import { ClientQuota } from './client-quota.ts';
import { QuotaRate } from './quota-rate.ts';
import type { SampleWindows } from './sampled-rate.ts';
import { TokenBucket } from './token-bucket.ts';

/** The quotas of users and clients on one broker. */
export class ClientQuotas {
  /** `quota.window.*` */
  readonly windows: SampleWindows;
  /** Bytes of Produce requests per second. */
  readonly produce: ClientQuota<QuotaRate>;
  /** Bytes of Fetch and ShareFetch responses per second. */
  readonly fetch: ClientQuota<QuotaRate>;
  /** Percent of the time of one thread. */
  readonly request: ClientQuota<QuotaRate>;
  /** Partitions created or deleted per second. */
  readonly mutation: ClientQuota<TokenBucket>;

  constructor(windows: SampleWindows, controllerWindows: SampleWindows) {
    const rate = () => new QuotaRate(windows);
    this.windows = windows;
    this.produce = new ClientQuota(rate);
    this.fetch = new ClientQuota(rate);
    this.request = new ClientQuota(rate);
    this.mutation = new ClientQuota(() => new TokenBucket(controllerWindows));
  }

  get isEmpty(): boolean {
    return this.produce.isEmpty && this.fetch.isEmpty && this.request.isEmpty && this.mutation.isEmpty;
  }
}
