/** The formats that a user can choose for keys and values that do not identify their own. */
export const RECORD_FORMATS = [
  'text',
  'hex',
  'int16',
  'int32',
  'int64',
  'uint32',
  'uint64',
  'float32',
  'float64',
  'uuid',
  'msgpack',
  'proto',
] as const;
export type RecordFormat = (typeof RECORD_FORMATS)[number];

export const isRecordFormat = (name: string): name is RecordFormat =>
  RECORD_FORMATS.some((format) => format === name);

export const MAX_PROTO_CHARS = 256 * 1024;
/** The limit for the values in one key or value. */
export const MAX_VALUES = 1_000_000;

export interface FormatChoice {
  readonly name: RecordFormat;
  /** For `proto`: the text of the file. */
  readonly proto?: string | undefined;
  /** For `proto`: the message, with or without its package. Default: the first. */
  readonly message?: string | undefined;
}

/** Returns the content of a JSON string, and any other JSON as it is. */
export const unquoted = (json: string): string =>
  json.startsWith('"') ? (JSON.parse(json) as string) : json;
