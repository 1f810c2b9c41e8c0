import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { createNodeEnv } from '../../src/env/node/create-node-env.ts';
import { type ErrorName, errorOf, type ProtocolError } from '../../src/wire/kafka/errors.ts';
import type { Draft, Infer, Message } from '../../src/wire/kafka/schema/index.ts';
import type { KafkaCluster } from '../../tools/peers/kafka-cluster.ts';
import { WAIT } from '../compat/endurance/workload.ts';
import { RawKafkaClient } from '../support/kafka/raw-kafka-client.ts';

export const { net } = createNodeEnv({ logLevel: 'silent' });

const RETRY_MS = 500;
const EXPECTED: readonly ErrorName[] = ['NONE', 'MEMBER_ID_REQUIRED', 'ELECTION_NOT_NEEDED'];

/** The first unexpected error at any depth of a response. */
function errorIn(value: unknown): ProtocolError | undefined {
  if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return undefined;
  for (const [key, field] of Object.entries(value)) {
    const error = key === 'errorCode' || key === 'partitionErrorCode' ? errorOf(field) : errorIn(field);
    if (error !== undefined && !EXPECTED.includes(error.name)) return error;
  }
  return undefined;
}

/** A connection to each broker, for raw requests. */
export class Client {
  /** By broker id. */
  private readonly connections: readonly RawKafkaClient[];

  private constructor(connections: readonly RawKafkaClient[]) {
    this.connections = connections;
  }

  static async connect({ brokers }: KafkaCluster, clientId: string): Promise<Client> {
    const connections = await Promise.all(
      brokers.map(({ port }) => RawKafkaClient.connect(net, { host: '127.0.0.1', port })),
    );
    for (const connection of connections) connection.clientId = clientId;
    return new Client(connections);
  }

  /** Repeats the request after a retriable error, and throws for any other. */
  async call<Q extends Message, R extends Message>(
    brokerId: number,
    [messages, version]: readonly [{ request: Q; response: R }, number],
    request: Draft<Q>,
  ): Promise<Infer<R>> {
    const connection = this.connections[brokerId];
    assert.ok(connection !== undefined, `there is no broker ${brokerId}`);
    const deadlineMs = performance.now() + WAIT.withinMs;
    for (;;) {
      const response = await connection.call(messages, version, request);
      const error = errorIn(response);
      if (error === undefined) return response;
      if (!error.retriable || performance.now() > deadlineMs)
        throw new Error(`${messages.request.name} of ${connection.clientId} failed with ${error.name}`);
      await delay(RETRY_MS);
    }
  }

  close(): void {
    for (const connection of this.connections) connection.destroy();
  }
}
