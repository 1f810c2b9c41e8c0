import { addressOf } from '../../base/address.ts';
import type { EventCursor } from '../../events/history.ts';
import { EVENTS_TAG, encodeCursor } from '../../events/transfer.ts';
import {
  DescribeClusterRequest,
  DescribeClusterResponse,
} from '../../wire/kafka/messages/60-describe-cluster.ts';
import { unknownTags } from '../../wire/kafka/schema/field.ts';
import type { Cluster } from '../kafka/cluster/cluster.ts';
import { KafkaError, throwIfError } from '../kafka/common/kafka-error.ts';
import { AuthenticationError } from '../kafka/network/authentication-error.ts';
import { UnsupportedApiError } from '../kafka/network/network-error.ts';
import { type EventSource, type ReadFailure, UNSUPPORTED } from './event-source.ts';

const UNREGISTERED: ReadFailure = { status: 'unreachable', error: 'it is no longer in the cluster metadata' };

/**
 * Returns the registered brokers, and those of `seen` that are no longer registered. If no broker is known, the
 * bootstrap servers are returned with the reason.
 */
export async function brokerSources(
  cluster: Cluster,
  seen: readonly { readonly id: number | null; readonly address: string }[],
  timeoutMs: number,
): Promise<EventSource[]> {
  const failure = await cluster.askMetadata([], false).then(() => undefined, failureOf);
  const { brokers } = cluster.metadata;
  const sources = Array.from(brokers.values(), (broker) =>
    source(broker.id, addressOf(broker), (cursor) => requestPage(cluster, broker.id, cursor, timeoutMs)),
  );
  for (const { id, address } of seen) {
    if (id !== null && !brokers.has(id))
      sources.push(source(id, address, async () => failure ?? UNREGISTERED));
  }
  if (sources.length > 0) return sources.sort((a, b) => (a.id ?? 0) - (b.id ?? 0));
  const reason = failure ?? { status: 'unreachable', error: 'the cluster metadata has no brokers yet' };
  return [source(null, cluster.settings.bootstrap.map(addressOf).join(','), async () => reason)];
}

function source(id: number | null, address: string, request: EventSource['request']): EventSource {
  return { key: `broker ${id ?? address}`, kind: 'broker', id, address, request };
}

async function requestPage(
  cluster: Cluster,
  id: number,
  cursor: EventCursor | null,
  timeoutMs: number,
): Promise<string | ReadFailure> {
  const tags = [{ tag: EVENTS_TAG, data: Buffer.from(encodeCursor(cursor)) }];
  try {
    const response = await cluster.request(
      id,
      { request: DescribeClusterRequest, response: DescribeClusterResponse },
      { includeClusterAuthorizedOperations: false, [unknownTags]: tags },
      { timeoutMs },
    );
    throwIfError(response.errorCode, `events of broker ${id}`, response.errorMessage);
    return response[unknownTags]?.find(({ tag }) => tag === EVENTS_TAG)?.data.toString() ?? UNSUPPORTED;
  } catch (error) {
    return failureOf(error);
  }
}

function failureOf(error: unknown): ReadFailure {
  if (error instanceof UnsupportedApiError) return UNSUPPORTED;
  if (!(error instanceof KafkaError)) throw error;
  return { status: error instanceof AuthenticationError ? 'refused' : 'unreachable', error: error.message };
}
