import type { Admin } from '../../clients/kafka/admin/admin.ts';
import { partitionKey } from '../../clients/kafka/admin/item-results.ts';
import type { TopicPartition } from '../../clients/kafka/cluster/cluster-metadata.ts';
import { isKafkaError, KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import { Consumer } from '../../clients/kafka/consumer/consumer.ts';
import { type PartitionOffset, readUntil } from '../../clients/kafka/consumer/read-until.ts';
import type { ConsumerRecord } from '../../clients/kafka/consumer/state/consumer-record.ts';
import { parseConsumerConfig } from '../../clients/kafka/node-config.ts';
import { idHeaderOf, isLikelyId, schemaIdOf } from '../../clients/schema-registry/wire-format.ts';
import { outputClosed } from '../../env/node/standard-output.ts';
import type { ChosenDecoder } from '../../formats/chosen/decoder.ts';
import { rewind } from '../common/rewind.ts';
import { OutputBuffer } from '../console/formatters/output-buffer.ts';
import { kafkaOpts } from '../tool/client-settings.ts';
import {
  clientEnv,
  clientProperties,
  connectAdmin,
  connectionWarnings,
  printConfigNotes,
} from './connection.ts';
import { warnOfSkippedRecords, watchForDeletedTopics } from './consume-deletions.ts';
import { missingTopics } from './notices.ts';
import { decodedRecordJson, RecordDecoder } from './record-decoder.ts';
import { recordFormat } from './record-format.ts';
import { type Begin, parseBegin } from './record-range.ts';
import type { RegistryClientFlags } from './registry-address.ts';
import { EXIT, type SubcommandContext, UsageError } from './subcommand.ts';

interface ConsumeFlags extends RegistryClientFlags {
  readonly decode?: boolean;
  readonly keyFormat?: string;
  readonly valueFormat?: string;
  readonly partition?: readonly number[];
  readonly offset?: string;
  readonly count?: number;
  readonly exit?: boolean;
  readonly group?: string;
  readonly format?: string;
  readonly keyDelimiter?: string;
  readonly delimiter?: string;
  readonly isolation?: string;
}

type Context = SubcommandContext<ConsumeFlags>;

/** The `consume` subcommand. Prints records from all or some partitions, optionally as a group member. */
export async function consume(given: Context): Promise<number> {
  const closed = outputClosed();
  const deleted = new AbortController();
  const context = { ...given, signal: AbortSignal.any([given.signal, closed, deleted.signal]) };
  const { flags } = context;
  const begin = parseBegin(
    flags.offset ?? (flags.group === undefined ? 'beginning' : 'stored'),
    context.env.clock.nowMs(),
  );
  if (flags.group !== undefined && (flags.exit === true || flags.partition !== undefined)) {
    throw new UsageError('with --group, the group assigns the partitions: omit --partition and --exit');
  }
  if (flags.group === undefined && begin === 'stored')
    throw new UsageError('--offset stored needs a --group');
  const isValueDecoded = flags.decode || flags.valueFormat !== undefined;
  const print = isValueDecoded ? printer(context) : namingDecode(context, printer(context));
  const chosen = {
    key: await chosenBy(context, '--key-format', flags.keyFormat),
    value: await chosenBy(context, '--value-format', flags.valueFormat),
  };
  const properties = clientProperties(context.env, flags);
  const hasResetPolicy = properties.has('auto.offset.reset');
  const registry =
    flags.decode && (await (await import('./registry-client.ts')).connectRegistry(context, properties));
  const decoder =
    registry || chosen.key || chosen.value
      ? new RecordDecoder(registry || undefined, context.output, chosen)
      : undefined;
  const started = new Set<string>();
  const consumer: Consumer = new Consumer(clientEnv(context), {
    ...consumerOptions(context, begin, properties),
    ...connectionWarnings(context.output, flags),
    ...(flags.timeout === undefined ? {} : { apiTimeoutMs: flags.timeout }),
    rebalanceListener: {
      onAssigned: async (assigned) => {
        const fresh = assigned.filter((partition) => !started.has(partitionKey(partition)));
        for (const partition of fresh) started.add(partitionKey(partition));
        await positionInGroup(context, consumer, fresh, begin);
      },
    },
  });
  warnOfSkippedRecords(consumer, context.output);
  const watch = watchForDeletedTopics(consumer, (error) => {
    if (flags.exit === true) deleted.abort(error);
    else context.output.warn(`${error.message}. Waiting for it to be recreated`);
  });
  try {
    const ends =
      flags.group === undefined ? await assign(context, consumer, begin, hasResetPolicy) : undefined;
    if (ends === undefined) {
      for (const [topic, similar] of await missingTopics(context, context.args))
        context.output.warn(`topic ${topic} does not exist yet${similar}`);
      consumer.subscribe(context.args);
    }
    await readAll(context, consumer, { print, decoder }, flags.exit === true ? ends : undefined);
    // Skip the commit if standard output was closed, so that unread records are delivered again.
    if (flags.group !== undefined && !closed.aborted) await consumer.commit();
  } catch (error) {
    if (error !== context.signal.reason) throw await explained(context, error);
  } finally {
    watch.cancel();
    await consumer.close({ commit: !closed.aborted });
  }
  deleted.signal.throwIfAborted();
  if (decoder === undefined || decoder.failures === 0) return EXIT.ok;
  context.output.warn(
    `${decoder.failures} ${chosen.key ? 'keys or values' : 'values'} could not be decoded, and were printed as they are`,
  );
  return EXIT.failed;
}

async function chosenBy(
  { env }: Context,
  flag: string,
  text: string | undefined,
): Promise<ChosenDecoder | undefined> {
  return text === undefined
    ? undefined
    : (await import('./chosen-formats.ts')).decoderOfFlag(env.disk, flag, text);
}

/** Improves the error for a share group id, which brokers reject with ambiguous error codes. */
async function explained(context: Context, error: unknown): Promise<unknown> {
  const { flags, signal } = context;
  if (flags.group === undefined || !(error instanceof KafkaError)) return error;
  if (!isKafkaError(error, 'INCONSISTENT_GROUP_PROTOCOL') && !isKafkaError(error, 'GROUP_ID_NOT_FOUND'))
    return error;
  await using admin = connectAdmin(context, { isSecond: true });
  const found = (await admin.describeShareGroups([flags.group], { signal }).settled()).get(flags.group);
  if (found === undefined || found instanceof KafkaError) return error;
  const remedy = 'use another group, or read with kafka-console-share-consumer.sh';
  return new KafkaError(error.code, `${flags.group} is a share group: ${remedy}`, { cause: error });
}

function consumerOptions({ flags, output }: Context, begin: Begin, properties: Map<string, string>) {
  if (flags.group !== undefined) properties.set('group.id', flags.group);
  // Without a group, the topics exist at startup, so a metadata request could only recreate a deleted one.
  if (flags.group === undefined && !properties.has('allow.auto.create.topics'))
    properties.set('allow.auto.create.topics', 'false');
  if (flags.isolation !== undefined) properties.set('isolation.level', flags.isolation);
  // If retention passes the position, the default `latest` would also skip the records that remain.
  const keepsRemaining = flags.group === undefined && begin !== 'end' && !properties.has('auto.offset.reset');
  if (begin === 'beginning' || keepsRemaining) properties.set('auto.offset.reset', 'earliest');
  if (begin === 'end' && flags.group !== undefined) properties.set('auto.offset.reset', 'latest');
  const { options, notes } = parseConsumerConfig(properties, kafkaOpts());
  printConfigNotes(output, notes);
  return options;
}

type Ends = readonly PartitionOffset[];

/** Assigns the partitions and seeks to the start position. Returns their current end offsets. */
async function assign(
  context: Context,
  consumer: Consumer,
  begin: Begin,
  hasResetPolicy: boolean,
): Promise<Ends> {
  const { flags, args, signal } = context;
  await using admin = connectAdmin(context, { isSecond: true });
  const topics = await admin.describeTopics(args, { signal });
  const partitions = [...topics.values()].flatMap((topic) =>
    topic.partitions
      .filter(({ partition }) => flags.partition === undefined || flags.partition.includes(partition))
      .map(({ partition }) => ({ topic: topic.name, partition })),
  );
  if (partitions.length === 0) throw new UsageError('there is no such partition');
  for (const wanted of flags.partition ?? []) {
    if (!partitions.some(({ partition }) => partition === wanted))
      context.output.warn(`--partition ${wanted} has no effect, because there is no such partition`);
  }
  consumer.assign(partitions);
  const ends = await consumer.endOffsets(partitions, { signal });
  await position(consumer, partitions, ends, begin);
  if (typeof begin === 'object' && 'offset' in begin && !hasResetPolicy)
    consumer.seekToEnd(await endingBefore(admin, partitions, begin.offset, signal));
  return ends;
}

/** Applies `--offset` to newly assigned partitions. A committed offset takes precedence. */
async function positionInGroup(
  { flags, output, signal }: Context,
  consumer: Consumer,
  partitions: readonly TopicPartition[],
  begin: Begin,
): Promise<void> {
  if (begin === 'stored' || partitions.length === 0) return;
  const committed = await consumer.committed(partitions, { signal });
  if (committed.length > 0) {
    const offsets = committed.map((one) => `${partitionKey(one)}@${one.offset}`).join(', ');
    output.warn(
      `--offset does not apply where group ${flags.group} has committed (${offsets}): use streamkeeper group reset to move it`,
    );
  }
  const keys = new Set(committed.map(partitionKey));
  const others = partitions.filter((partition) => !keys.has(partitionKey(partition)));
  // The reset policy handles the beginning and the end.
  if (typeof begin === 'string' || others.length === 0) return;
  const ends = await consumer.endOffsets(others, { signal });
  if (!('offset' in begin)) return position(consumer, others, ends, begin);
  // Stay within the log, because the default reset policy would skip the records that remain.
  await seekWithin(consumer, ends, () => begin.offset);
}

/** Seeks to the offset that `wanted` derives from each end offset, or to the nearest one in the log. */
async function seekWithin(consumer: Consumer, ends: Ends, wanted: (end: number) => number): Promise<void> {
  const begins = await consumer.beginningOffsets(ends);
  for (const end of ends) {
    const first = begins.find(({ topic, partition }) => topic === end.topic && partition === end.partition);
    consumer.seek(end, Math.max(first?.offset ?? 0, Math.min(wanted(end.offset), end.offset)));
  }
}

/** Returns the partitions whose high watermark is below the offset. A reset would read them from the beginning. */
async function endingBefore(
  admin: Admin,
  partitions: readonly TopicPartition[],
  offset: number,
  signal: AbortSignal,
): Promise<TopicPartition[]> {
  const queries = partitions.map((partition) => ({ ...partition, at: 'latest' as const }));
  const ends = await admin.listOffsets(queries, { isolationLevel: 'read_uncommitted', signal });
  return [...ends.values()].filter((end) => end.offset < offset);
}

async function position(
  consumer: Consumer,
  partitions: readonly TopicPartition[],
  ends: Ends,
  begin: Begin,
): Promise<void> {
  if (begin === 'end') consumer.seekToEnd();
  else if (typeof begin === 'string') consumer.seekToBeginning();
  else if ('timestampMs' in begin) await consumer.seekToTime(begin.timestampMs, partitions);
  else if ('offset' in begin) for (const partition of partitions) consumer.seek(partition, begin.offset);
  else await seekWithin(consumer, ends, (end) => end - begin.beforeEnd);
}

type Print = (record: ConsumerRecord, output: OutputBuffer) => void;

/** Adds one warning for the first value that has a schema id. */
function namingDecode({ output }: Context, print: Print): Print {
  let hasWarned = false;
  return (record, buffer) => {
    if (!hasWarned && (isLikelyId(schemaIdOf(record.value) ?? 0) || idHeaderOf(record.headers, 'value'))) {
      hasWarned = true;
      output.warn(
        `values in ${record.topic} look like Avro, Protobuf or JSON Schema data: add --decode to print JSON`,
      );
    }
    print(record, buffer);
  };
}

function printer({ flags, output }: Context): Print {
  const delimiters = { '--key-delimiter': flags.keyDelimiter, '--delimiter': flags.delimiter };
  if (output.json) output.warnOfUnused('--json', { '--format': flags.format, ...delimiters });
  else if (flags.format !== undefined) output.warnOfUnused('--format', delimiters);
  if (output.json) return (record, buffer) => buffer.text(`${decodedRecordJson(record)}\n`);
  const { keyDelimiter, delimiter = '\\n' } = flags;
  const key = keyDelimiter === undefined ? '' : `%k${keyDelimiter.replaceAll('%', '%%')}`;
  return recordFormat(flags.format ?? `${key}%s${delimiter.replaceAll('%', '%%')}`);
}

/**
 * Prints records until the count is reached, all partitions reach their `ends`, or the command is
 * interrupted.
 */
async function readAll(
  { flags, output, signal }: Context,
  consumer: Consumer,
  { print, decoder }: { readonly print: Print; readonly decoder: RecordDecoder | undefined },
  ends: Ends | undefined,
): Promise<void> {
  const buffer = new OutputBuffer();
  let left = flags.count ?? Number.POSITIVE_INFINITY;
  if (left === 0) return;
  for await (const records of polls(consumer, ends, signal)) {
    for (const [index, record] of records.entries()) {
      try {
        print(decoder === undefined ? record : await decoder.decode(record), buffer);
      } catch (error) {
        rewind(consumer, records.slice(index));
        output.raw(buffer.take());
        // An interrupt closes the registry client.
        if (signal.aborted) return;
        throw error;
      }
      if (--left > 0) continue;
      // Seek back, so that unprinted records are not committed.
      rewind(consumer, records.slice(index + 1));
      break;
    }
    output.raw(buffer.take());
    if (left === 0) return;
  }
}

/** Yields the records of each poll, up to `ends` if given. An interrupt ends it without an error. */
async function* polls(
  consumer: Consumer,
  ends: Ends | undefined,
  signal: AbortSignal,
): AsyncGenerator<readonly ConsumerRecord[]> {
  try {
    if (ends === undefined) while (!signal.aborted) yield await consumer.poll({ signal });
    else for await (const { records } of readUntil(consumer, ends, { signal })) yield records;
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}
