/** The language in which Kafka's messages are declared. */
export { ZERO_UUID } from './defaults.ts';
export {
  array,
  bigint64,
  bool,
  bytes,
  exactInt64,
  type Fields,
  float64,
  int8,
  int16,
  int32,
  int64,
  records,
  string,
  struct,
  uint16,
  uuid,
} from './field.ts';
export { messageJsonText } from './json-text.ts';
export { type Draft, type Infer, type Message, message } from './message.ts';
export { UnencodableError } from './unencodable-error.ts';
export { UnsupportedVersionError } from './unsupported-version-error.ts';
export { hasVersion } from './version-range.ts';
