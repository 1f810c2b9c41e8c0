import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { metadataHandler } from '../../../../src/kafka/api/03-metadata.ts';
import type { Handler } from '../../../../src/kafka/api/common/handler.ts';
import type { PartitionImage } from '../../../../src/kafka/metadata/cluster-image.ts';
import { MetadataCache } from '../../../../src/kafka/metadata/metadata-cache.ts';
import { leaderDuringDelete } from '../../../../src/kafka/metadata/model.ts';
import { MetadataResponse } from '../../../../src/wire/kafka/messages/03-metadata.ts';
import type { Infer } from '../../../../src/wire/kafka/schema/index.ts';
import { requestContext } from '../../../support/kafka/call-handler.ts';

function broker(id: number, ...listeners: string[]) {
  const endpoints = listeners.map((listenerName) => ({
    listenerName,
    securityProtocol: 'PLAINTEXT',
    host: 'h',
    port: id,
  }));
  return { id, epoch: 1, rack: null, endpoints };
}

function ledBy(leader: number): PartitionImage {
  const epochs = { leaderEpoch: 1, partitionEpoch: 1, controllerEpoch: 1, leaderRecovering: false };
  return { topic: 't', partition: 0, leader, replicas: [1, 2], isr: [1, 2], offlineReplicas: [], ...epochs };
}

function cluster() {
  const metadata = new MetadataCache();
  metadata.apply({ brokers: [broker(1, 'A', 'B'), broker(2, 'A')], partitions: [ledBy(1)] });
  const autoTopicCreation = { create: () => assert.fail('no topic is missing') };
  const newHandler = (hasInterceptors = false) =>
    metadataHandler({
      metadata,
      clusterId: 'c',
      autoTopicCreation,
      autoCreateTopicsEnable: () => false,
      hasInterceptors,
    });
  return { metadata, newHandler };
}

function respond(handler: Handler, apiVersion = 12, listenerName = 'A', operations?: readonly string[]) {
  const context = requestContext({ apiVersion });
  const connection = { ...context.connection, listenerName };
  const allows = (_: unknown, operation: string) => operations?.includes(operation) ?? true;
  const authorizer = { revision: 0, allows, allowsSome: allows };
  const request = { topics: null, includeTopicAuthorizedOperations: operations !== undefined };
  return handler.handle(request, { ...context, connection, authorizer }) as Infer<typeof MetadataResponse>;
}

describe('cached topic metadata', () => {
  it('equals a new encoding for each version, listener and permission, after each change', () => {
    const { metadata, newHandler } = cluster();
    const handler = newHandler();
    const clients = ['A', 'B'].flatMap((listener) =>
      [undefined, [], ['DESCRIBE'], ['DESCRIBE', 'READ']].map(
        (operations) => [listener, operations] as const,
      ),
    );
    for (const change of [
      {},
      { partitions: [ledBy(2)] },
      { brokers: [broker(1, 'A', 'B')] },
      { brokers: [broker(1, 'A', 'B'), broker(2, 'A', 'B')] },
      { brokers: [broker(1, 'A', 'B'), broker(2, 'B')] },
      { partitions: [ledBy(leaderDuringDelete)] },
    ]) {
      metadata.apply(change);
      for (let version = 0; version <= 13; version++) {
        const codec = MetadataResponse.at(version);
        for (const client of clients) {
          const expected = codec.encode(structuredClone(respond(newHandler(), version, ...client)));
          assert.deepEqual(codec.encode(respond(handler, version, ...client)), expected);
        }
      }
    }
  });

  it('survives an update of another topic', () => {
    const { metadata, newHandler } = cluster();
    const handler = newHandler();
    const [before] = respond(handler).topics;
    metadata.apply({
      brokers: [...metadata.image.brokers.values()],
      partitions: [{ ...ledBy(1), topic: 'u' }],
    });
    assert.equal(
      respond(handler).topics.find(({ name }) => name === 't'),
      before,
    );
  });

  it('lets an interceptor change one response in place', () => {
    const handler = cluster().newHandler(true);
    const codec = MetadataResponse.at(12);
    const original = codec.encode(respond(handler));
    const changed = respond(handler);
    changed.topics[0]?.partitions[0]?.isrNodes.pop();
    assert.deepEqual(codec.decode(codec.encode(changed)).topics[0]?.partitions[0]?.isrNodes, [1]);
    assert.deepEqual(codec.encode(respond(handler)), original);
  });
});
