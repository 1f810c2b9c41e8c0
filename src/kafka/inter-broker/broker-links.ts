import type { MetadataCache } from '../metadata/metadata-cache.ts';
import { addressOn, BrokerLink, type ConnectTimeouts, type Dial } from './broker-link.ts';

export interface BrokerLinksOptions {
  readonly brokerId: number;
  readonly metadata: MetadataCache;
  readonly interBrokerListener: string;
  readonly dial: Dial;
  readonly connectTimeouts: ConnectTimeouts;
  readonly requestTimeoutMs: number;
}

/** Lazily created links to other brokers, by broker id. */
export class BrokerLinks {
  private readonly options: BrokerLinksOptions;
  private readonly links = new Map<number, BrokerLink>();

  constructor(options: BrokerLinksOptions) {
    this.options = options;
  }

  to(brokerId: number): BrokerLink {
    const { metadata, interBrokerListener, dial, connectTimeouts, requestTimeoutMs } = this.options;
    let link = this.links.get(brokerId);
    if (link === undefined) {
      link = new BrokerLink({
        dial,
        clientId: String(this.options.brokerId),
        connectTimeouts,
        requestTimeoutMs,
        address: () => addressOn(metadata.image.broker(brokerId), interBrokerListener),
      });
      this.links.set(brokerId, link);
    }
    return link;
  }

  close(): void {
    for (const link of this.links.values()) link.close();
  }
}
