/** Inputs for converters, transforms and predicates. Keys and values are JsonConverter envelopes. */
export interface ConversionCase {
  readonly name: string;
  readonly plugin: string;
  readonly config: Record<string, string>;
  readonly key?: string;
  readonly value?: string;
}

const APACHE = 'org.apache.kafka.connect';
const logical = (name: string, type: string, more = {}) => ({
  type,
  name: `${APACHE}.data.${name}`,
  version: 1,
  ...more,
});
const decimal = (scale: number) => logical('Decimal', 'bytes', { parameters: { scale: String(scale) } });
export const of = (type: string, more = {}) => ({ type, ...more });
export const optional = (schema: object) => ({ ...schema, optional: true });
export const struct = (fields: Record<string, object>, more = {}) =>
  of('struct', { fields: Object.entries(fields).map(([field, schema]) => ({ ...schema, field })), ...more });
export const envelope = (schema: object | null, payload: string) =>
  `{"schema":${JSON.stringify(schema)},"payload":${payload}}`;
const [STRING, INT, LONG] = [of('string'), of('int32'), of('int64')];

const ROW = struct(
  { id: INT, text: optional(STRING), note: optional(of('string', { default: 'none' })), at: LONG },
  { name: 'shop.Value', optional: true, version: 2, doc: 'A "row"', parameters: { a: 'b%20ü' } },
);
const ROW_JSON = '{"id":300,"text":"12","note":null,"at":1700000000123}';
const CHANGE = struct(
  {
    before: ROW,
    after: ROW,
    source: struct(
      {
        table: STRING,
        lsn: optional(LONG),
        ts_ms: LONG,
        snapshot: optional(of('string', { default: 'false', name: 'io.debezium.data.Enum' })),
      },
      { name: 'Source' },
    ),
    transaction: optional(struct({ id: STRING }, { name: 'event.block' })),
    op: STRING,
    ts_ns: optional(LONG),
  },
  { name: 'my-shop.Envelope', version: 2 },
);
const change = (op: string, before: string, after: string) =>
  envelope(
    CHANGE,
    `{"before":${before},"after":${after},"source":{"table":"orders","lsn":5,"ts_ms":6,"snapshot":"last"},"transaction":null,"op":"${op}","ts_ns":1700000000123456789}`,
  );

/** Values with a schema, which every converter with schemas must return unchanged. */
export const TYPED = {
  row: envelope(ROW, ROW_JSON),
  update: change('u', ROW_JSON, ROW_JSON.replace('300', '301')),
  scalars: envelope(
    struct({
      a: of('int8'),
      b: of('int16', { default: 7 }),
      c: LONG,
      d: LONG,
      e: of('boolean'),
      f: of('bytes', { default: '/wA=' }),
      constructor: optional(STRING),
      'a b': of('int64', { default: 3 }),
    }),
    '{"a":-128,"b":0,"c":9223372036854775807,"d":-9007199254740993,"e":false,"f":"AP8=","constructor":null,"a b":1}',
  ),
  text: envelope(STRING, String.raw`"a\"\\/\b\n\u0001\u001f\u007fü€😀 1234567890123456789"`),
  reals: envelope(
    struct({ d: of('array', { items: of('double') }), f: of('array', { items: of('float') }) }),
    '{"d":[0,1,0.1,1e7,1e-4,123456.789,0.30000000000000004,1.7976931348623157e308],"f":[0,0.1,1e10,3.4e38,16777216]}',
  ),
  logical: envelope(
    struct({
      a: decimal(2),
      b: decimal(10),
      c: decimal(-2),
      d: optional(decimal(9)),
      date: logical('Date', 'int32'),
      time: logical('Time', 'int32'),
      at: logical('Timestamp', 'int64'),
    }),
    '{"a":-12.50,"b":12345678901234.0123456789,"c":1200,"d":"AQ==","date":19000,"time":3723004,"at":1700000000123}'
      .replace('-12.50', '"+x4="')
      .replace('1200', '"DA=="'),
  ),
  containers: envelope(
    struct({
      list: optional(of('array', { items: optional(INT) })),
      absent: optional(of('array', { items: STRING })),
      grid: of('array', { items: of('array', { items: of('int16') }) }),
      rows: of('array', { items: struct({ x: INT }, { name: 'a.Point' }) }),
      byName: of('map', { keys: STRING, values: optional(LONG) }),
      byNumber: of('map', { keys: INT, values: STRING }),
    }),
    '{"list":[1,null],"absent":null,"grid":[[1],[]],"rows":[{"x":1}],"byName":{"a":1,"b":null},"byNumber":[[1,"x"]]}',
  ),
};
const VALUES = {
  ...TYPED,
  tombstone: undefined,
  nullRow: envelope(ROW, 'null'),
  plainRow: envelope(null, ROW_JSON),
  plainNested: envelope(null, '{"a":{"b":[1.5,9007199254740993,null,true],"c":{"d":1e-7}}}'),
  nested: envelope(
    struct({
      a: optional(struct({ b: of('int32', { default: 4 }), c: struct({ d: STRING }) })),
      e: optional(struct({ f: INT })),
    }),
    '{"a":{"b":1,"c":{"d":"x"}},"e":null}',
  ),
  required: envelope(struct({ a: INT }), '{}'),
  short: envelope(of('int16'), '-2'),
  int: envelope(INT, '-70000'),
  long: envelope(LONG, '1700000000123456789'),
  float: envelope(of('float'), '0.1'),
  double: envelope(of('double'), '-3.0e10'),
  boolean: envelope(of('boolean'), 'true'),
  bytes: envelope(of('bytes'), '"AP8="'),
  iso: envelope(STRING, '"2023-11-14T23:13:20.123+01:00"'),
  words: envelope(STRING, '"Tue, 4 Feb 1969 12:05 AM"'),
  digits: envelope(null, '"20240229"'),
  insert: change('c', 'null', ROW_JSON),
  delete: change('d', ROW_JSON, 'null'),
  truncate: change('t', 'null', 'null'),
};

export function cases(plugin: string, config: Record<string, string>, values: string): ConversionCase[] {
  const settings = Object.entries(config).map((pair) => ` ${pair.join('=')}`);
  return (values.split(' ') as (keyof typeof VALUES)[]).map((name) => {
    const text = VALUES[name];
    const part = text === undefined ? {} : { [plugin.endsWith('$Key') ? 'key' : 'value']: text };
    return { name: `${plugin.split('.').at(-1)}${settings.join('')}: ${name}`, plugin, config, ...part };
  });
}
const smt = (name: string, config: Record<string, string>, values: string) =>
  cases(`${APACHE}.transforms.${name}`, config, values);
export const unwrap = (config: Record<string, string>, values: string) =>
  cases('io.debezium.transforms.ExtractNewRecordState', config, values);
const JSON_CONVERTER = `${APACHE}.json.JsonConverter`;
const MODE = 'delete.tombstone.handling.mode';
const KEEP_NULL = { 'replace.null.with.default': 'false' };

export const CONVERSION_CASES: readonly ConversionCase[] = [
  ...cases(JSON_CONVERTER, {}, `${Object.keys(TYPED).join(' ')} tombstone nullRow plainNested required`),
  ...cases(JSON_CONVERTER, { 'schemas.enable': 'false' }, 'text float nullRow plainNested bytes long'),
  ...cases(JSON_CONVERTER, { 'decimal.format': 'numeric' }, 'logical'),
  ...cases(JSON_CONVERTER, KEEP_NULL, 'row'),
  ...cases(
    `${APACHE}.storage.StringConverter`,
    {},
    'row text reals logical containers plainNested tombstone',
  ),
  ...cases(`${APACHE}.storage.StringConverter`, { 'converter.encoding': 'ISO-8859-1' }, 'text'),
  ...cases(
    `${APACHE}.storage.SimpleHeaderConverter`,
    {},
    'row text scalars reals logical containers bytes tombstone',
  ),
  ...Object.entries({
    ByteArray: 'bytes',
    Short: 'short',
    Integer: 'int',
    Long: 'long',
    Float: 'float',
    Double: 'double',
    Boolean: 'boolean',
  }).flatMap(([name, value]) =>
    cases(`${APACHE}.converters.${name}Converter`, {}, `${value} text tombstone`),
  ),
  ...smt('ExtractField$Value', { field: 'note' }, 'row plainRow nullRow tombstone text nested'),
  ...smt('ExtractField$Key', { field: 'note', ...KEEP_NULL }, 'row'),
  ...smt('ExtractField$Value', { field: 'a.c.d', 'field.syntax.version': 'V2' }, 'nested plainNested'),
  ...smt('HoistField$Key', { field: 'x' }, 'int digits tombstone'),
  ...smt('ReplaceField$Value', { exclude: 'at', renames: 'id:key' }, 'row plainRow nullRow text'),
  ...smt('ReplaceField$Key', { include: 'id,note', ...KEEP_NULL }, 'row'),
  ...smt('ReplaceField$Value', { renames: 'id:at' }, 'row'),
  ...smt('ReplaceField$Value', { renames: 'id' }, 'row'),
  ...smt(
    'InsertField$Value',
    {
      'topic.field': 't!',
      'partition.field': 'p?',
      'offset.field': 'o',
      'timestamp.field': 'ts',
      'static.field': 's',
      'static.value': 'v',
    },
    'row plainRow tombstone',
  ),
  ...smt('InsertField$Value', {}, 'row'),
  ...smt('Flatten$Value', { delimiter: '_' }, 'nested plainNested row tombstone'),
  ...smt('MaskField$Value', { fields: 'id,note,a,date,list,byName' }, 'row plainRow containers'),
  ...smt('MaskField$Value', { fields: 'id,text', replacement: '7' }, 'row plainRow'),
  ...smt('MaskField$Value', { fields: 'id', replacement: 'x' }, 'row'),
  ...smt('ValueToKey', { fields: 'note,id' }, 'row plainRow tombstone nested'),
  ...smt('Cast$Value', { spec: 'id:int8,text:float64,at:string,other:int32' }, 'row plainRow tombstone'),
  ...smt(
    'Cast$Value',
    { spec: 'a:string,b:int64,c:float64,d:boolean,date:string,time:int64,at:string' },
    'logical',
  ),
  ...['int16', 'int64', 'float32', 'boolean', 'string'].flatMap((spec) =>
    smt('Cast$Key', { spec }, 'long float double boolean digits bytes'),
  ),
  ...smt('Cast$Value', { spec: 'int8,a:int8' }, 'row'),
  ...['unix', 'Date', 'Time', 'Timestamp'].flatMap((type) =>
    smt(
      'TimestampConverter$Value',
      { 'target.type': type, format: "yyyy-MM-dd'T'HH:mm:ss.SSSXXX" },
      'iso words',
    ),
  ),
  ...smt(
    'TimestampConverter$Value',
    { 'target.type': 'unix', format: 'EEE, d MMM yyyy hh:mm a', 'unix.precision': 'seconds' },
    'words',
  ),
  ...smt(
    'TimestampConverter$Key',
    { 'target.type': 'unix', format: 'yyyyMMdd', 'unix.precision': 'nanoseconds' },
    'digits',
  ),
  ...smt(
    'TimestampConverter$Value',
    { 'target.type': 'Timestamp', 'unix.precision': 'nanoseconds' },
    'long int tombstone',
  ),
  ...smt(
    'TimestampConverter$Value',
    { 'target.type': 'string', field: 'at', format: "EEEE MMMM yy h a 'o''clock' S Z z X" },
    'row plainRow nullRow',
  ),
  ...smt('TimestampConverter$Value', { 'target.type': 'string' }, 'long'),
  ...smt('TimestampRouter', {}, 'int'),
  ...smt('RegexRouter', { regex: '(?<db>\\w+)\\.(.*)', replacement: `$2-\${db}\\_$0` }, 'int'),
  ...smt('RegexRouter', { regex: 'shop', replacement: 'x' }, 'int'),
  ...smt('RegexRouter', { regex: '.*', replacement: '$1' }, 'int'),
  ...smt('Filter', {}, 'int'),
  ...smt('InsertHeader', { header: 'h', 'value.literal': '42' }, 'int'),
  ...smt('DropHeaders', { headers: 'g,h' }, 'int'),
  ...['shop', '(?i)SHOP\\..*'].flatMap((pattern) => smt('predicates.TopicNameMatches', { pattern }, 'int')),
  ...['g', 'h'].flatMap((name) => smt('predicates.HasHeaderKey', { name }, 'int')),
  ...smt('predicates.RecordIsTombstone', {}, 'int tombstone'),
  ...unwrap({}, 'insert delete truncate tombstone int'),
  ...['drop', 'rewrite', 'rewrite-with-tombstone', 'delete-to-tombstone'].flatMap((mode) =>
    unwrap({ [MODE]: mode, 'add.headers': 'op' }, 'update delete tombstone'),
  ),
  ...unwrap(
    {
      'add.fields': 'op,table,source.ts_ms,snapshot,lsn:position,id,none',
      'add.headers': 'source.lsn',
      'route.by.field': 'text',
    },
    'update',
  ),
];
