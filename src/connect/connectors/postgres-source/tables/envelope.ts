import type { Field, OffsetMap, Schema, SchemaType, SourceRecord } from '../../../core/record.ts';
import type { CaptureConfig } from '../settings/config.ts';

const field = (name: string, type: SchemaType, optional = false): Field => ({
  name,
  schema: { type, optional },
});

const SOURCE: Schema = {
  type: 'struct',
  name: 'io.debezium.connector.postgresql.Source',
  version: 1,
  fields: [
    field('version', 'string'),
    field('connector', 'string'),
    field('name', 'string'),
    field('ts_ms', 'int64'),
    {
      name: 'snapshot',
      schema: {
        type: 'string',
        optional: true,
        name: 'io.debezium.data.Enum',
        version: 1,
        parameters: {
          allowed: 'true,first,first_in_data_collection,last_in_data_collection,last,false,incremental',
        },
        default: 'false',
      },
    },
    field('db', 'string'),
    field('sequence', 'string', true),
    field('ts_us', 'int64', true),
    field('ts_ns', 'int64', true),
    field('schema', 'string'),
    field('table', 'string'),
    field('txId', 'int64', true),
    field('lsn', 'int64', true),
    field('xmin', 'int64', true),
  ],
};

const TRANSACTION: Schema = {
  type: 'struct',
  optional: true,
  name: 'event.block',
  version: 1,
  fields: [field('id', 'string'), field('total_order', 'int64'), field('data_collection_order', 'int64')],
};

/** The schema of Debezium's change events for rows of the schema `row`. */
export function envelopeSchema(name: string, row: Schema): Schema {
  const fields = [
    { name: 'before', schema: row },
    { name: 'after', schema: row },
    { name: 'source', schema: SOURCE },
    { name: 'transaction', schema: TRANSACTION },
    field('op', 'string'),
    ...['ts_ms', 'ts_us', 'ts_ns'].map((time) => field(time, 'int64', true)),
  ];
  return { type: 'struct', name, version: 2, fields };
}

export const sourcePartition = (config: CaptureConfig): OffsetMap => ({ server: config.topicPrefix });

const HEARTBEAT_KEY: Schema = {
  type: 'struct',
  name: 'io.debezium.connector.common.ServerNameKey',
  version: 1,
  fields: [field('serverName', 'string')],
};
const HEARTBEAT: Schema = {
  type: 'struct',
  name: 'io.debezium.connector.common.Heartbeat',
  version: 1,
  fields: [field('ts_ms', 'int64')],
};

export function heartbeat(config: CaptureConfig, sourceOffset: OffsetMap, nowMs: number): SourceRecord {
  return {
    topic: config.topicHeartbeatPrefix + config.topicDelimiter + config.topicPrefix,
    key: { serverName: config.topicPrefix },
    keySchema: HEARTBEAT_KEY,
    value: { ts_ms: nowMs },
    valueSchema: HEARTBEAT,
    sourcePartition: sourcePartition(config),
    sourceOffset,
  };
}
