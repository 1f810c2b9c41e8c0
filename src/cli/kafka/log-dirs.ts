import { hashOrder, partitionHash, stringHashOrder } from '../../base/java-hash.ts';
import { partitionKey } from '../../clients/kafka/admin/item-results.ts';
import type { LogDirDescription } from '../../clients/kafka/admin/log-dirs.ts';
import { parseInteger, terse } from '../java/java-error.ts';
import { asJavaError } from '../java/kafka-failure.ts';
import type { LogDirsOptions } from '../options/kafka-log-dirs.ts';
import { bootstrapFrom, firstCall, withAdmin } from './with-admin.ts';

/** Splits a comma-separated list and drops empty items. */
const listOf = (text: string) => text.split(',').filter((part) => part !== '');

function brokerIdsOf(text: string): number[] {
  return hashOrder([...new Set(listOf(text))].map(parseInteger), (id) => id);
}

/** Orders an object's fields like Java's HashMap. */
function inHashOrder(fields: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return Object.fromEntries(stringHashOrder(Object.keys(fields)).map((name) => [name, fields[name]]));
}

function logDirJson({ path, error, replicas }: LogDirDescription, topics: ReadonlySet<string>) {
  const all = hashOrder(replicas, partitionHash);
  const shown = all.filter(({ topic }) => topics.size === 0 || topics.has(topic));
  return inHashOrder({
    logDir: path,
    error: error === undefined ? null : asJavaError(error).javaClass,
    partitions: hashOrder(shown, partitionHash).map((replica) =>
      inHashOrder({
        partition: partitionKey(replica),
        size: replica.sizeBytes,
        offsetLag: replica.offsetLag,
        isFuture: replica.isFuture,
      }),
    ),
  });
}

/** Prints the log directories of the brokers of `--broker-list` as one line of JSON. Throws JavaError. */
export async function describeLogDirs(options: LogDirsOptions): Promise<void> {
  const from = bootstrapFrom(options);
  await withAdmin(
    from,
    async (admin) => {
      const topics = new Set(listOf(options.required('topic-list')));
      const { brokers } = await firstCall('listNodes', () => admin.describeCluster());
      const present = brokers.map(({ id }) => id);
      const wanted = brokerIdsOf(options.required('broker-list'));
      const missing = wanted.filter((id) => !present.includes(id));
      if (missing.length > 0) {
        throw terse(
          `ERROR: --broker-list names unknown brokers: ${missing.join(',')}. Choose from ${present.join(',')}`,
        );
      }
      const requested = wanted.length === 0 ? present : wanted;
      console.log('Querying brokers for log directories information');
      const described = await admin.describeLogDirs(requested);
      console.log(`Received log directory information from brokers ${requested.join(',')}`);
      const json = inHashOrder({
        version: 1,
        brokers: requested.map((broker) => {
          const logDirs = (described.get(broker) ?? []).map((dir) => logDirJson(dir, topics));
          return inHashOrder({ broker, logDirs });
        }),
      });
      console.log(JSON.stringify(json));
    },
    { 'client.id': 'log-dirs-tool' },
  );
}
