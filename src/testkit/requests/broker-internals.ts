import { assert } from '../../base/assert.ts';
import type { RequestContext } from '../../kafka/api/common/handler.ts';
import type { HandlerTable } from '../../kafka/api/table.ts';
import type { MetadataCache } from '../../kafka/metadata/metadata-cache.ts';
import { type ApiName, apis } from '../../wire/kafka/apis.ts';
import type { Draft, Infer, Message } from '../../wire/kafka/schema/index.ts';
import type { FaultHost } from '../common/fault-host.ts';
import { KIT_CLIENT_ID } from '../common/inspector.ts';
import type { SeenRequest, Sender } from './request-filter.ts';
import { ONLY_OF_BROKERS } from './shapes.ts';
import type { DecodedRequest, Struct } from './subjects.ts';

const FETCHER = /^broker-\d+-fetcher-\d+$/;

/** Inter-broker APIs. Brokers use their id as client id, but so may any client, so the API is checked too. */
const BETWEEN_BROKERS: ReadonlySet<ApiName> = new Set<ApiName>([
  ...ONLY_OF_BROKERS,
  'ApiVersions',
  'AddPartitionsToTxn',
  'WriteTxnMarkers',
]);

/**
 * Direct access to the metadata and handlers of in-process brokers. It bypasses the network and its faults.
 */
export class BrokerInternals {
  readonly #host: FaultHost;
  readonly #brokers = new Map<number, { table: HandlerTable; metadata: MetadataCache }>();

  constructor(host: FaultHost) {
    this.#host = host;
  }

  started(id: number, table: HandlerTable, metadata: MetadataCache): void {
    this.#brokers.set(id, { table, metadata });
  }

  get running(): number[] {
    return [...this.#brokers.keys()].filter((id) => this.#host.isRunning({ role: 'broker', id }));
  }

  metadataOf(broker: number): MetadataCache {
    return this.#insidesOf(broker).metadata;
  }

  see(broker: number, request: unknown, context: RequestContext): SeenRequest {
    const api = apis.get(context.apiKey)?.name;
    assert(api !== undefined, 'a handled request has an unknown API key');
    const clientId = context.clientId ?? '';
    const from = this.#senderOf(api, clientId);
    return { api, version: context.apiVersion, broker, clientId, from, request: request as Struct };
  }

  senderOf({ apiKey, clientId }: RequestContext): Sender {
    const api = apis.get(apiKey)?.name;
    assert(api !== undefined, 'a handled request has an unknown API key');
    return this.#senderOf(api, clientId ?? '');
  }

  asked(broker: number, request: unknown, { apiKey, apiVersion: version }: RequestContext): DecodedRequest {
    const api = apis.get(apiKey);
    assert(api !== undefined, 'a handled request has an unknown API key');
    const topicName = (id: string) => this.metadataOf(broker).image.topicById(id)?.name;
    return { api, version, request: request as Struct, topicName };
  }

  /**
   * Calls a handler with the newest version it supports. Returns undefined if the broker does not support the
   * API. With `sender`, the request is authorized as that client's.
   */
  async ask<Q extends Message, R extends Message>(
    broker: number,
    [request, response]: readonly [Q, R],
    draft: Draft<Q>,
    sender?: RequestContext,
  ): Promise<Infer<R> | undefined> {
    const apiKey = request.key ?? -1;
    const handler = this.#insidesOf(broker).table.get(apiKey);
    if (handler === undefined) return undefined;
    const { maxVersion: apiVersion } = handler;
    const [asking, answering] = [request.at(apiVersion), response.at(apiVersion)];
    const result = await handler.handle(asking.decode(asking.encode(draft)), {
      correlationId: 0,
      clientId: KIT_CLIENT_ID,
      receivedMs: this.#host.env.clock.monotonicMs(),
      requestBytes: 0,
      connection: {
        id: -1,
        listenerName: 'PLAINTEXT',
        securityProtocol: 'PLAINTEXT',
        clientHost: '127.0.0.1',
        clientPort: 0,
        principal: 'User:ANONYMOUS',
        clientSoftware: { name: 'unknown', version: 'unknown' },
        closeListeners: new Set(),
      },
      ...sender,
      apiKey,
      apiVersion,
    });
    return answering.decode(answering.encode(result)) as Infer<R>;
  }

  #senderOf(api: ApiName, clientId: string): Sender {
    if (clientId === KIT_CLIENT_ID) return 'kit';
    const isBroker = BETWEEN_BROKERS.has(api) && this.#host.brokerIds.some((id) => String(id) === clientId);
    return isBroker || FETCHER.test(clientId) ? 'brokers' : 'clients';
  }

  #insidesOf(broker: number) {
    const insides = this.#brokers.get(broker);
    assert(insides !== undefined, 'the broker has not registered its handlers');
    return insides;
  }
}
