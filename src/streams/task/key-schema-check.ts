import { placeOf } from '../../clients/kafka/handlers/dead-letter.ts';
import { RESET_EFFECT } from '../core/errors.ts';
import { partitionBytesAs } from '../core/key-partitions.ts';
import type { SourceNode } from '../core/model.ts';
import type { InputRecord } from '../core/record.ts';
import type { TaskOptions } from './options.ts';

export type KeySchemaCheck = (input: InputRecord, key: unknown) => void;

/** A zero byte and the schema id. */
const PREFIX_BYTES = 5;
/** If the ids are in headers, any number of keys can seem to have a prefix. */
const MAX_SCHEMAS = 100;

/** Warns once for each key schema of an input that is not the one by which its key group is partitioned. */
export function keySchemaCheck(options: TaskOptions, { keys }: SourceNode): KeySchemaCheck | undefined {
  // Partition 0 may be the only one, and then every key is in the right place.
  if (keys?.topic.key.stateSchemas === undefined || options.partition === 0) return undefined;
  const { reference } = keys.group;
  const partitionBytes = partitionBytesAs(options.applicationId, reference, keys.topic.key);
  const checked = new Set<number>();
  return (input, key) => {
    const bytes = input.key;
    if (bytes === null || bytes.length < PREFIX_BYTES || bytes[0] !== 0) return;
    const schemaId = bytes.readInt32BE(1);
    if (checked.has(schemaId) || checked.size >= MAX_SCHEMAS) return;
    checked.add(schemaId);
    const expected = partitionBytes?.(key, bytes) ?? bytes;
    if (bytes.subarray(0, PREFIX_BYTES).equals(expected.subarray(0, PREFIX_BYTES))) return;
    options.warn?.(
      `a key has another schema id than the one that decides partitions, so joins, aggregations and queries can miss it: use one key schema and register it before the start, or repartition() the stream and reset the application. ${RESET_EFFECT}`,
      { record: placeOf(input), schemaId, partitionedBy: reference.topic },
    );
  };
}
