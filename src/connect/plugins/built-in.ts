import type { Plugin } from '../core/plugin-finder.ts';

/** A plugin that is known by name before its code is loaded. */
export interface PluginEntry {
  readonly kind: Plugin['kind'];
  /** The name, then the Java class names. A class also matches by its simple name, with or without `Connector`. */
  readonly names: readonly [string, ...string[]];
  load(): Promise<Plugin>;
}

/** Entries for a module that exports each plugin under the simple name of its Java class. */
function classes<Name extends string>(
  kind: Plugin['kind'],
  javaPackage: string,
  names: readonly Name[],
  module: () => Promise<Record<NoInfer<Name>, Plugin>>,
): PluginEntry[] {
  return names.map((name) => ({
    kind,
    names: [name, `${javaPackage}.${name}`],
    load: async () => (await module())[name],
  }));
}

/** Like {@link classes}, for transforms with the variants `$Key` and `$Value`. */
function keysAndValues<Name extends string>(
  names: readonly Name[],
  module: () => Promise<Record<NoInfer<Name>, Record<'Key' | 'Value', Plugin>>>,
): PluginEntry[] {
  return names.flatMap((name) =>
    (['Key', 'Value'] as const).map((part) => ({
      kind: 'transform',
      names: [`${name}$${part}`, `${TRANSFORMS}.${name}$${part}`],
      load: async () => (await module())[name][part],
    })),
  );
}

const APACHE = 'org.apache.kafka.connect';
const TRANSFORMS = `${APACHE}.transforms`;
const simple = () => import('../converters/simple.ts');
const fields = () => import('../transforms/fields.ts');
const timestamps = () => import('../transforms/timestamps.ts');
const topics = () => import('../transforms/topics.ts');
const records = () => import('../transforms/records.ts');

/** The plugins of the package. */
export const BUILT_IN: readonly PluginEntry[] = [
  {
    kind: 'source',
    names: ['MirrorSource', 'org.apache.kafka.connect.mirror.MirrorSourceConnector'],
    load: async () => (await import('../connectors/mirror/mirror-source.ts')).mirrorSource,
  },
  {
    kind: 'source',
    names: ['MirrorCheckpoint', 'org.apache.kafka.connect.mirror.MirrorCheckpointConnector'],
    load: async () => (await import('../connectors/mirror/mirror-checkpoint.ts')).mirrorCheckpoint,
  },
  {
    kind: 'sink',
    names: [
      'PostgresSink',
      'io.confluent.connect.jdbc.JdbcSinkConnector',
      'io.aiven.connect.jdbc.JdbcSinkConnector',
      'io.debezium.connector.jdbc.JdbcSinkConnector',
    ],
    load: async () => (await import('../connectors/postgres-sink/index.ts')).postgresSink,
  },
  {
    kind: 'sink',
    names: ['HttpSink', 'io.confluent.connect.http.HttpSinkConnector'],
    load: async () => (await import('../connectors/http/index.ts')).httpSink,
  },
  {
    kind: 'source',
    names: ['FileStreamSource', 'org.apache.kafka.connect.file.FileStreamSourceConnector'],
    load: async () => (await import('../connectors/file/file-source.ts')).fileSource,
  },
  {
    kind: 'sink',
    names: ['FileStreamSink', 'org.apache.kafka.connect.file.FileStreamSinkConnector'],
    load: async () => (await import('../connectors/file/file-sink.ts')).fileSink,
  },
  ...classes('converter', `${APACHE}.json`, ['JsonConverter'], () => import('../converters/json.ts')),
  ...classes('converter', `${APACHE}.storage`, ['StringConverter', 'SimpleHeaderConverter'], simple),
  {
    kind: 'converter',
    names: [
      'ByteArrayConverter',
      `${APACHE}.converters.ByteArrayConverter`,
      'io.debezium.converters.ByteArrayConverter',
    ],
    load: async () => (await simple()).ByteArrayConverter,
  },
  ...classes(
    'converter',
    `${APACHE}.converters`,
    [
      'BooleanConverter',
      'ShortConverter',
      'IntegerConverter',
      'LongConverter',
      'FloatConverter',
      'DoubleConverter',
    ],
    simple,
  ),
  ...classes(
    'converter',
    'io.confluent.connect.avro',
    ['AvroConverter'],
    () => import('../converters/avro.ts'),
  ),
  ...classes(
    'converter',
    'io.confluent.connect.protobuf',
    ['ProtobufConverter'],
    () => import('../converters/protobuf.ts'),
  ),
  ...classes(
    'converter',
    'io.confluent.connect.json',
    ['JsonSchemaConverter'],
    () => import('../converters/json-schema.ts'),
  ),
  ...keysAndValues(['ExtractField', 'HoistField', 'ReplaceField', 'InsertField', 'Flatten'], fields),
  ...keysAndValues(['Cast', 'MaskField'], () => import('../transforms/cast.ts')),
  ...keysAndValues(['TimestampConverter'], timestamps),
  ...keysAndValues(['SetSchemaMetadata'], fields),
  ...keysAndValues(['HeaderFrom'], records),
  ...classes('transform', TRANSFORMS, ['ValueToKey'], fields),
  ...classes('transform', TRANSFORMS, ['TimestampRouter'], timestamps),
  ...classes('transform', TRANSFORMS, ['RegexRouter'], topics),
  ...classes('transform', TRANSFORMS, ['Filter', 'InsertHeader', 'DropHeaders'], records),
  ...classes(
    'transform',
    'io.debezium.transforms',
    ['ExtractNewRecordState', 'UnwrapFromEnvelope'],
    () => import('../transforms/unwrap.ts'),
  ),
  {
    kind: 'transform',
    names: [
      'ByLogicalTableRouter',
      'io.debezium.transforms.ByLogicalTableRouter',
      'io.debezium.transforms.ToLogicalTopicRouter',
    ],
    load: async () => (await import('../transforms/logical-table.ts')).ByLogicalTableRouter,
  },
  ...classes(
    'transform',
    'io.debezium.transforms.outbox',
    ['EventRouter'],
    () => import('../transforms/outbox.ts'),
  ),
  {
    kind: 'converter',
    names: [
      'BinaryDataConverter',
      'io.debezium.converters.BinaryDataConverter',
      'io.debezium.converters.ByteBufferConverter',
    ],
    load: async () => (await import('../converters/binary-data.ts')).BinaryDataConverter,
  },
  ...classes('predicate', `${TRANSFORMS}.predicates`, ['TopicNameMatches'], topics),
  ...classes('predicate', `${TRANSFORMS}.predicates`, ['HasHeaderKey', 'RecordIsTombstone'], records),
  {
    kind: 'source',
    names: ['PostgresSource', 'io.debezium.connector.postgresql.PostgresConnector'],
    load: async () => (await import('../connectors/postgres-source/connector.ts')).postgresSource,
  },
];
