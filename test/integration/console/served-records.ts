import assert from 'node:assert/strict';
import { after } from 'node:test';
import { createAdmin, createProducer } from '../../../src/clients/kafka/index.ts';
import type { Sent } from '../../../src/console/api/call.ts';
import type { RecordPage, recordsCalls, ShownBytes } from '../../../src/console/api/records.ts';
import { serve } from './served.ts';

export type Asked = Sent<(typeof recordsCalls)['records.page']>;

/** A console on a broker, with clients that write its records. They stop after the file's tests. */
export async function serveRecords(options?: Parameters<typeof serve>[1]) {
  after(() => Promise.all([admin.close(), producer.close()]));
  const { caller, bootstrapServers } = await serve(
    {
      'log.cleaner.backoff.ms': '20',
      'transaction.state.log.num.partitions': '1',
      'offsets.topic.num.partitions': '1',
    },
    options,
  );
  const admin = createAdmin({ bootstrapServers });
  const producer = createProducer({ bootstrapServers });

  async function create(name: string, partitions = 1, configs: Record<string, string> = {}): Promise<string> {
    await admin.createTopics([{ name, partitions, replicationFactor: 1, configs }]);
    return name;
  }

  async function pageOf(input: Asked): Promise<RecordPage> {
    for await (const page of caller.follow('records.page', input)) if (page.isDone) return page;
    return assert.fail('the scan has not ended');
  }

  return { caller, bootstrapServers, admin, producer, create, pageOf };
}

export const textOf = (shown: Pick<ShownBytes, 'base64'> | null | undefined) =>
  shown && Buffer.from(shown.base64, 'base64').toString();
export const keysOf = ({ records }: Pick<RecordPage, 'records'>) => records.map(({ key }) => textOf(key));
export const times = <T>(length: number, make: (at: number) => T) =>
  Array.from({ length }, (_, at) => make(at));
