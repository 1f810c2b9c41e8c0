/** Inputs for Debezium's routers and old unwrap options, and the list of all recordings. */
import {
  CONVERSION_CASES,
  type ConversionCase,
  cases,
  envelope,
  of,
  optional,
  struct,
  unwrap,
} from './conversion-cases.ts';

type Config = Record<string, string>;

const [STRING, INT, LONG] = [of('string'), of('int32'), of('int64')];
const time = (type: string, name: string) => optional(of(type, { name: `io.debezium.time.${name}` }));
const ROW = struct(
  {
    id: of('string', { name: 'io.debezium.data.Uuid' }),
    aggregatetype: optional(STRING),
    aggregateid: optional(STRING),
    type: STRING,
    payload: optional(of('string', { name: 'io.debezium.data.Json' })),
    data: optional(of('bytes')),
    number: optional(INT),
    plain: LONG,
    millis: time('int64', 'Timestamp'),
    micros: time('int64', 'MicroTimestamp'),
    zoned: time('string', 'ZonedTimestamp'),
  },
  { name: 'shop.public.outbox.Value', optional: true },
);
const EVENT = struct(
  { before: ROW, after: ROW, op: STRING, ts_ms: optional(LONG) },
  { name: 'shop.public.outbox.Envelope' },
);
const DEFAULTS = {
  id: 'e1',
  aggregatetype: 'order',
  aggregateid: '7',
  type: 'Paid',
  payload: '{"total": 12}',
  data: 'AP8=',
  number: 3,
  plain: 5,
  millis: 1700000000001,
  micros: 1700000000002999,
  zoned: '2023-11-14T22:13:20.456789Z',
};

export function outboxCase(config: Config, columns: object = {}, op = 'c'): ConversionCase {
  const row = { ...DEFAULTS, ...columns };
  const event = { before: op === 'd' ? row : null, after: 'dt'.includes(op) ? null : row, op, ts_ms: 99 };
  return {
    name: `EventRouter ${JSON.stringify(config)}: ${op} ${JSON.stringify(columns)}`,
    plugin: 'io.debezium.transforms.outbox.EventRouter',
    config,
    value: envelope(EVENT, JSON.stringify(event)),
  };
}

const EXPAND = { 'table.expand.json.payload': 'true' };
const PLACEMENT = 'table.fields.additional.placement';
const PAYLOADS = [
  '{"s":"x","b":true,"i":-1,"l":3000000000,"x":9007199254740993,"f":1.5,"w":2.0,"e":1e3,"n":null}',
  '{"a":{"b":{"c":1},"empty":{}},"constructor":1}',
  '{"a":[1,null,2],"b":[["x"],["y"]],"c":[{"d":1},{"d":2}]}',
  '{"a":[1,"x"]}',
  '{"a":',
  '"text"',
  '12',
  '',
  null,
];
const LOGICAL = { 'topic.regex': '(.*)\\.ord(.*)', 'topic.replacement': '$1.all-$2' };
const logical = (config: Config) =>
  cases(
    'io.debezium.transforms.ByLogicalTableRouter',
    { ...LOGICAL, ...config },
    'insert delete tombstone int',
  ).flatMap((one) => [
    one,
    {
      ...one,
      name: `${one.name} with a key`,
      key: envelope(struct({ id: INT }, { name: 'shop.Key' }), '{"id":1}'),
    },
  ]);

const ROUTER_CASES = [
  ...['c', 'r', 'u', 'd'].map((op) => outboxCase({}, {}, op)),
  ...cases('io.debezium.transforms.outbox.EventRouter', {}, 'tombstone'),
  ...['error', 'fatal', 'none'].map((mode) => outboxCase({ 'table.op.invalid.behavior': mode }, {}, 'u')),
  ...[{ aggregateid: null }, { aggregatetype: null }, { payload: null }].map((row) => outboxCase({}, row)),
  ...PAYLOADS.flatMap((payload) => [
    outboxCase(EXPAND, { payload }),
    outboxCase({ ...EXPAND, 'table.json.payload.null.behavior': 'optional_bytes' }, { payload }),
  ]),
  ...[null, '', ' ', '{}'].map((payload) =>
    outboxCase({ 'route.tombstone.on.empty.payload': 'true' }, { payload }),
  ),
  ...['id', 'key', 'payload'].flatMap((part) =>
    ['number', 'data', 'missing'].map((column) => outboxCase({ [`table.field.event.${part}`]: column })),
  ),
  ...['millis', 'micros', 'plain', 'missing'].map((column) =>
    outboxCase({ 'table.field.event.timestamp': column }),
  ),
  outboxCase({ 'table.field.event.timestamp': 'micros' }, { micros: null }),
  ...[
    'type:header',
    'type:header:eventType, number:HEADER',
    'type:envelope:eventType,micros:envelope,number:partition',
    'type:partition',
    'missing:header',
    'type:body',
    'type',
  ].map((placement) => outboxCase({ [PLACEMENT]: placement })),
  outboxCase({
    [PLACEMENT]: 'missing:header,type:header',
    'table.fields.additional.error.on.missing': 'false',
  }),
  outboxCase({ ...EXPAND, [PLACEMENT]: 'type:envelope', 'table.field.event.schema.version': 'number' }),
  outboxCase({ 'route.by.field': 'type', 'route.topic.replacement': `\${routedByValue}.events` }),
  outboxCase({ 'route.by.field': 'number' }),
  ...['or(.*)', 'x(.*)'].map((regex) =>
    outboxCase({ 'route.topic.regex': regex, 'route.topic.replacement': 'a.$1' }),
  ),
  ...logical({}),
  ...logical({ 'topic.regex': '(x)(y)' }),
  ...logical({ 'key.enforce.uniqueness': 'false', 'schema.name.adjustment.mode': 'avro' }),
  ...logical({ 'key.field.name': 'shard', 'key.field.regex': '(.*)\\..*', 'key.field.replacement': '$1' }),
  ...logical({ 'key.field.regex': '.*' }),
  ...cases('io.debezium.converters.BinaryDataConverter', {}, 'bytes text tombstone'),
  ...cases(
    'io.debezium.converters.BinaryDataConverter',
    {
      'delegate.converter.type': 'org.apache.kafka.connect.json.JsonConverter',
      'delegate.converter.type.schemas.enable': 'false',
    },
    'bytes row',
  ),
];

const OLD_UNWRAP_CASES = [
  ...['drop', 'rewrite', 'none'].flatMap((mode): Config[] => [
    { 'delete.handling.mode': mode },
    { 'delete.handling.mode': mode, 'drop.tombstones': 'false', 'add.headers': 'op', 'add.fields': 'table' },
  ]),
  { 'drop.tombstones': 'false' },
  { 'drop.tombstones': 'true' },
  { 'drop.tombstones': 'false', 'delete.tombstone.handling.mode': 'rewrite' },
].flatMap((config) => unwrap(config, 'insert delete tombstone truncate'));

/** The files in test/golden/connect, each with the version of Debezium that produces it. */
export const RECORDINGS = [
  { file: 'conversions.json', debezium: '3.4.3', cases: CONVERSION_CASES },
  { file: 'conversions-routers.json', debezium: '3.4.3', cases: ROUTER_CASES },
  { file: 'conversions-old-unwrap.json', debezium: '3.1.3', cases: OLD_UNWRAP_CASES },
];
