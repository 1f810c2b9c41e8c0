import assert from 'node:assert/strict';
import { closeConnection } from '../../../src/kafka/api/common/handler.ts';
import { APACHE_DURABILITY } from '../../../src/kafka/config/apache-defaults.ts';
import type { RequestInterceptor } from '../../../src/kafka/network/request-dispatcher.ts';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import { batchesIn } from '../../../src/wire/kafka/records/batch.ts';
import type { Draft, Infer, Message } from '../../../src/wire/kafka/schema/index.ts';
import { BrokerSimulation } from './broker-simulation.ts';
import {
  AddOffsetsToTxn,
  AddPartitionsToTxn,
  ApiVersions,
  CreateTopics,
  EndTxn,
  FindCoordinator,
  InitProducerId,
  Metadata,
  Produce,
  TxnOffsetCommit,
} from './pairs.ts';

/**
 * What happens to the next request of an API: an error code (NONE for the broker's own response), or a closed connection. The request
 * is then dropped (`hang up`), handled (`lose response`) or handled at {@link ScriptedTransactions.deliverLate} (`late`).
 */
export type Mishap = number | 'hang up' | 'lose response' | 'late';
type Api = 'init' | 'partitions' | 'offsets' | 'offset commit' | 'end' | 'produce';

const LONGEST_TIMEOUT_MS = 900_000;

/**
 * A broker in virtual time with the topic `orders`. Tests inject errors that it would rarely return. Records
 * producers' requests in order.
 */
export class ScriptedTransactions {
  readonly bootstrapServers = 'broker:9092';
  readonly seen: string[] = [];
  /** Topics that Metadata requests have allowed the broker to create. */
  readonly creatable = new Set<string | null>();
  /** The number of coordinator lookups. */
  searches = 0;
  /** Whether protocol 2 is advertised to new connections, as when brokers go from `served` to `on`. */
  isUpgraded = false;
  private readonly isOld: boolean;
  private readonly simulation: BrokerSimulation;
  private readonly late: (() => unknown)[] = [];
  private readonly mishaps = new Map<Api, Mishap[]>();

  /** `isOld`: like Apache's brokers before 3.6, it does not verify that a batch belongs to an open transaction. */
  constructor(protocol2: 'off' | 'served' | 'on', isOld = false) {
    this.isOld = isOld;
    this.simulation = new BrokerSimulation(3, {
      // Without fsyncs, a transaction is complete before the next begins, so the only retries are the scripted ones.
      ...APACHE_DURABILITY,
      'transaction.partition.verification.enable': `${!isOld}`,
      'streamkeeper.transactions.v2': protocol2,
      'auto.create.topics.enable': 'false',
      'offsets.topic.num.partitions': '1',
      'offsets.topic.replication.factor': '1',
      'transaction.state.log.num.partitions': '1',
      'transaction.state.log.replication.factor': '1',
    });
  }

  get sim() {
    return this.simulation.sim;
  }

  run(story: () => Promise<void>): Promise<void> {
    const { simulation, sim } = this;
    const told = async (): Promise<void> => {
      await simulation.startZooKeeper();
      await simulation.startBroker({ interceptors: this.interceptors() });
      const client = await simulation.connect();
      const topic = { name: 'orders', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
      await client.call(CreateTopics, 5, { topics: [topic], timeoutMs: 10_000 });
      for (const keyType of [0, 1]) {
        while ((await client.call(FindCoordinator, 2, { key: 'id', keyType })).errorCode !== ErrorCode.NONE)
          await sim.advance(100);
      }
      client.destroy();
      await story();
      for (const host of [simulation.host, sim.host('zk')]) host.kill();
    };
    return sim.run(told, { withinMs: LONGEST_TIMEOUT_MS });
  }

  /** The next responses of an API. */
  script(api: Api, ...mishaps: Mishap[]): void {
    this.mishaps.set(api, mishaps);
  }

  async deliverLate(): Promise<void> {
    assert.ok(this.late.length > 0);
    for (const handle of this.late.splice(0)) handle();
    await this.sim.advance(500);
  }

  private interceptors(): RequestInterceptor[] {
    const throttleTimeMs = 0;
    return [
      (request, { apiKey }, next) => {
        if (apiKey === Metadata.request.key) {
          const { topics, allowAutoTopicCreation } = request as Infer<typeof Metadata.request>;
          if (allowAutoTopicCreation) for (const { name } of topics ?? []) this.creatable.add(name);
        }
        if (apiKey === FindCoordinator.request.key) this.searches++;
        if (apiKey === ApiVersions.request.key && this.isOld) {
          const response = next() as Infer<typeof ApiVersions.response>;
          const apiKeys = response.apiKeys.map((api) =>
            api.apiKey === InitProducerId.request.key ? { ...api, maxVersion: 4 } : api,
          );
          return { ...response, apiKeys };
        }
        if (apiKey !== ApiVersions.request.key || !this.isUpgraded) return next();
        const finalizedFeatures = [{ name: 'transaction.version', minVersionLevel: 2, maxVersionLevel: 2 }];
        return { ...(next() as object), finalizedFeaturesEpoch: 100, finalizedFeatures };
      },
      this.before('init', InitProducerId, (request) => {
        // A coordinator that is reported as loading aborts nothing in the meantime.
        Object.assign(request, { transactionTimeoutMs: LONGEST_TIMEOUT_MS });
        return {
          what: request.producerId < 0n ? 'init' : `bump ${request.producerEpoch}`,
          refusal: (errorCode) => ({ throttleTimeMs, errorCode, producerEpoch: -1 }),
        };
      }),
      this.before('partitions', AddPartitionsToTxn, ({ v3AndBelowTopics: topics }) => ({
        what: `add ${topics.map(({ name, partitions }) => `${name}-${partitions}`)}`,
        refusal: (partitionErrorCode) => ({
          throttleTimeMs,
          resultsByTopicV3AndBelow: topics.map(({ name, partitions }) => ({
            name,
            resultsByPartition: partitions.map((partitionIndex) => ({ partitionIndex, partitionErrorCode })),
          })),
        }),
      })),
      this.before('offsets', AddOffsetsToTxn, ({ groupId }) => ({
        what: `add group ${groupId}`,
        refusal: (errorCode) => ({ throttleTimeMs, errorCode }),
      })),
      this.before('offset commit', TxnOffsetCommit, ({ groupId, topics }) => ({
        what: `offsets of ${groupId}`,
        refusal: (errorCode) => ({
          throttleTimeMs,
          topics: topics.map(({ name, partitions }) => ({
            name,
            partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
          })),
        }),
      })),
      this.before('end', EndTxn, ({ committed, producerEpoch }) => ({
        what: `${committed ? 'commit' : 'abort'} ${producerEpoch}`,
        refusal: (errorCode) => ({ throttleTimeMs, errorCode }),
      })),
      this.before('produce', Produce, ({ topicData }) => ({
        what: `produce ${topicData.flatMap(({ partitionData }) => partitionData.flatMap(({ records }) => namesOf(records)))}`,
        refusal: (errorCode) => ({
          responses: topicData.map(({ name, partitionData }) => ({
            name,
            partitionResponses: partitionData.map(({ index }) => ({ index, errorCode, baseOffset: -1 })),
          })),
          nodeEndpoints: [],
        }),
      })),
    ];
  }

  private before<Q extends Message, R extends Message>(
    api: Api,
    messages: { request: Q; response: R },
    read: (request: Infer<Q>) => { what: string; refusal: (errorCode: number) => Draft<R> },
  ): RequestInterceptor {
    return (request, { apiKey }, next) => {
      if (apiKey !== messages.request.key) return next();
      const { what, refusal } = read(request as Infer<Q>);
      this.seen.push(what);
      const mishap = this.mishaps.get(api)?.shift() ?? ErrorCode.NONE;
      if (mishap === 'lose response') next();
      if (mishap === 'late') this.late.push(next);
      if (typeof mishap === 'string') return closeConnection;
      return mishap === ErrorCode.NONE ? next() : refusal(mishap);
    };
  }
}

/** `EPOCH/SEQUENCE` of each batch. */
function namesOf(records: Buffer | null): string[] {
  return Array.from(
    batchesIn(records ?? Buffer.alloc(0)),
    ({ producerEpoch, baseSequence, isTransactional }) => {
      assert.equal(isTransactional, true);
      return `${producerEpoch}/${baseSequence}`;
    },
  );
}
