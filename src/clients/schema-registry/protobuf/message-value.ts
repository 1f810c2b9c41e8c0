import protobuf from 'protobufjs';
import { toInt64 } from '../../../base/int64.ts';
import { isPlain, put } from '../common/definitions.ts';

const isLong = (value: object): boolean => value instanceof (protobuf.util.Long as new () => object);

function one({ resolvedType, type }: protobuf.Field, value: unknown): unknown {
  if (resolvedType instanceof protobuf.Type) return valueOfMessage(resolvedType, value as object);
  if (resolvedType instanceof protobuf.Enum) return resolvedType.valuesById[value as number] ?? value;
  if (type === 'bytes') return Buffer.from(value as Uint8Array);
  if (!type.endsWith('64')) return value;
  const wide = BigInt(String(value));
  return wide >= 2n ** 63n ? wide : toInt64(wide);
}

/**
 * Converts a decoded message to a plain object. protobufjs's `toObject` either omits zero values or invents
 * absent proto2 fields.
 */
export function valueOfMessage(type: protobuf.Type, message: object): Record<string, unknown> {
  const object: Record<string, unknown> = {};
  for (const field of type.fieldsArray) {
    const { name } = field;
    const value: unknown = Object.hasOwn(message, name) ? Reflect.get(message, name) : undefined;
    if (field instanceof protobuf.MapField) {
      const isWide = field.keyType.endsWith('64');
      const isUnsigned = /^(?:uint|fixed)/.test(field.keyType);
      const map = {};
      for (const [key, element] of Object.entries(value ?? {}))
        put(map, isWide ? String(protobuf.util.longFromKey(key, isUnsigned)) : key, one(field, element));
      object[name] = map;
    } else if (field.repeated)
      object[name] = ((value ?? []) as unknown[]).map((element) => one(field, element));
    else if (value !== undefined && value !== null) object[name] = one(field, value);
    else if (!field.hasPresence && !(field.resolvedType instanceof protobuf.Type))
      object[name] = one(field, field.typeDefault);
  }
  return object;
}

/**
 * Copies a value without prototypes, so that protobufjs does not read an inherited `constructor` or
 * `toString` as a field.
 */
export function withoutInherited(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutInherited);
  if (!isPlain(value) || isLong(value)) return value;
  const copy: Record<string, unknown> = Object.create(null);
  for (const [key, inner] of Object.entries(value)) copy[key] = withoutInherited(inner);
  return copy;
}
