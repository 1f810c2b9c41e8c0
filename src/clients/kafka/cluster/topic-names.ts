import { MetadataRequest, MetadataResponse } from '../../../wire/kafka/messages/03-metadata.ts';
import type { OpenConnection } from './broker-pool.ts';

/** Lists all topics over an open connection, without changing the client's metadata. */
export async function listTopicNames({ connection, versions }: OpenConnection): Promise<string[]> {
  const version = versions.highest(MetadataRequest);
  const { topics } = await connection.request(
    { request: MetadataRequest, response: MetadataResponse },
    version,
    { topics: version === 0 ? [] : null },
    { inBackground: true },
  );
  return topics.flatMap(({ name }) => name ?? []);
}
