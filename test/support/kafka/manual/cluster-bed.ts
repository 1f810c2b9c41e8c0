import assert from 'node:assert/strict';
import { Cluster } from '../../../../src/clients/kafka/cluster/cluster.ts';
import type { Address, ClusterOptions } from '../../../../src/clients/kafka/cluster/cluster-options.ts';
import { type Api, ManualBrokers } from './manual-brokers.ts';

/**
 * A `Cluster` with its own routing and connection pool, in which only the connections are replaced. The bootstrap server
 * counts as broker 9, and each random choice takes the last candidate.
 */
export class ClusterBed extends ManualBrokers {
  readonly cluster: Cluster;
  /** The broker of each connection attempt. */
  readonly attempts: number[] = [];
  /** The broker of each request. */
  readonly asked: number[] = [];

  constructor(options: Partial<ClusterOptions> = {}, kind: 'library' | 'command' = 'library') {
    super();
    const env = {
      ...this.env,
      ...(kind === 'command' && { waitLog: this.env.log }),
      random: {
        ...this.env.random,
        below: (limit: number) => (limit > 0 ? limit - 1 : assert.fail('no candidates')),
      },
    };
    this.cluster = new Cluster(env, { bootstrapServers: 'broker-9:9092', ...options });
    Object.assign(this.pool, { connect: ({ host }: Address) => this.connect(Number(host.at(-1))) });
  }

  get pool() {
    return this.cluster['pool'];
  }

  /** Looks up all topics, and connects to brokers 0, 1, ... with this many requests in flight. */
  async withLoads(...loads: number[]): Promise<this> {
    await this.cluster.askMetadata(null, false);
    for (const [nodeId, requestsInFlight] of loads.entries())
      Object.assign((await this.cluster.connectTo(nodeId)).connection, { requestsInFlight });
    this.asked.length = 0;
    this.lookups.length = 0;
    return this;
  }

  private async connect(nodeId: number) {
    this.attempts.push(nodeId);
    await this.onConnect();
    const connection = {
      isOpen: true,
      requestsInFlight: 0,
      close() {
        this.isOpen = false;
      },
      request: (api: Api, version: number, draft: unknown) => {
        this.asked.push(nodeId);
        return this.receive(nodeId, api, version, draft);
      },
    };
    return { connection, versions: { highest: this.highest } };
  }
}
