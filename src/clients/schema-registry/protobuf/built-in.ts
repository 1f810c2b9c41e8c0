import protobuf from 'protobufjs';
import api from 'protobufjs/google/protobuf/api.json' with { type: 'json' };
import descriptor from 'protobufjs/google/protobuf/descriptor.json' with { type: 'json' };
import sourceContext from 'protobufjs/google/protobuf/source_context.json' with { type: 'json' };
import type from 'protobufjs/google/protobuf/type.json' with { type: 'json' };

const SELDOM = new Map<string, unknown>(
  Object.entries({ api, descriptor, source_context: sourceContext, type }).map(([name, json]) => [
    `google/protobuf/${name}.proto`,
    json,
  ]),
);

/** Imports that Confluent's registry resolves without a reference, and that Kafka Connect uses. */
const COMMON = new Map([
  [
    'confluent/type/decimal.proto',
    'package confluent.type; message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }',
  ],
  ...Object.entries({
    date: 'message Date { int32 year = 1; int32 month = 2; int32 day = 3; }',
    timeofday:
      'message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; int32 nanos = 4; }',
    money: 'message Money { string currency_code = 1; int64 units = 2; int32 nanos = 3; }',
    latlng: 'message LatLng { double latitude = 1; double longitude = 2; }',
    decimal: 'message Decimal { string value = 1; }',
  }).map(([name, text]) => [`google/type/${name}.proto`, `package google.type; ${text}`] as const),
]);

/** The text of a file that schemas import without a reference. */
export function commonFile(path: string): string | undefined {
  return COMMON.has(path) ? `syntax = "proto3"; ${COMMON.get(path)}` : undefined;
}

/** Adds the types of a `google/protobuf` file. Returns false for any other path. */
export function addWellKnown(root: protobuf.Root, path: string): boolean {
  if (!path.startsWith('google/protobuf/')) return false;
  const file = (protobuf.common.get(path) ?? SELDOM.get(path)) as
    | { nested: { google: { nested: { protobuf: protobuf.INamespace } } } }
    | undefined;
  if (file === undefined) return false;
  const namespace = root.define('google.protobuf');
  // Some of these files also contain the types that they import.
  for (const [name, json] of Object.entries(file.nested.google.nested.protobuf.nested ?? {}))
    if (namespace.get(name) === null) namespace.addJSON({ [name]: json });
  return true;
}
