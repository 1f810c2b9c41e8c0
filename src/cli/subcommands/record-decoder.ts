import { recordJson } from '../../clients/kafka/consumer/record-json.ts';
import type { ConsumerRecord } from '../../clients/kafka/consumer/state/consumer-record.ts';
import type { DecodedJson } from '../../clients/schema-registry/schema.ts';
import type { SchemaRegistry } from '../../clients/schema-registry/schema-registry.ts';
import {
  type IdOrGuid,
  idHeaderOf,
  isLikelyId,
  schemaIdOf,
} from '../../clients/schema-registry/wire-format.ts';
import type { ChosenDecoder } from '../../formats/chosen/decoder.ts';
import { unquoted } from '../../formats/common/record-formats.ts';
import { SchemaRegistryError } from '../../formats/common/registry-error.ts';
import { jsonText, type Output } from './output.ts';

const PARTS = ['key', 'value'] as const;
type Part = (typeof PARTS)[number];

/** Integers start with a zero byte too. This keeps them from causing a registry request each. */
const MAX_UNKNOWN_IDS = 50;

/** A record whose key and value are JSON text if they have a schema id, and text if they have a chosen format. */
export interface DecodedRecord extends ConsumerRecord {
  readonly schemaIds?: Readonly<Partial<Record<Part, IdOrGuid>>>;
  readonly chosen?: Readonly<Partial<Record<Part, Chosen>>>;
}

type Chosen = ReturnType<ChosenDecoder['decode']>;
type ChosenDecoders = Readonly<Partial<Record<Part, ChosenDecoder | undefined>>>;

/** Decodes records for `consume`. Data that cannot be decoded stays as it is. */
export class RecordDecoder {
  /** The number of values that have a schema id but could not be decoded, and of keys and values that do not fit their format. */
  failures = 0;
  private readonly registry: SchemaRegistry | undefined;
  private readonly formats: ChosenDecoders;
  private readonly output: Output;
  private readonly knownIds = new Set<number>();
  private readonly unknownIds = { key: new Set<number>(), value: new Set<number>() };
  private readonly warned = new Set<string>();

  constructor(registry: SchemaRegistry | undefined, output: Output, formats: ChosenDecoders = {}) {
    this.formats = formats;
    this.registry = registry;
    this.output = output;
  }

  /** Rejects if the registry cannot be used. */
  async decode(record: ConsumerRecord): Promise<DecodedRecord> {
    const decoded = {
      schemaIds: {} as Partial<Record<Part, IdOrGuid>>,
      chosen: {} as Partial<Record<Part, Chosen>>,
      ...record,
    };
    for (const part of PARTS) {
      const bytes = record[part];
      const outcome = bytes === null ? undefined : this.formats[part]?.decode(bytes);
      if (outcome !== undefined) {
        decoded.chosen[part] = outcome;
        if (typeof outcome === 'string') {
          this.failures++;
          this.warnOnce(record, part, 'format', outcome);
        } else decoded[part] = Buffer.from(unquoted(outcome.json));
        continue;
      }
      const json = await this.decodePart(record, part);
      if (json === undefined) continue;
      // JSON Schema data may span lines. JSON strings cannot contain line breaks, so no value changes.
      decoded[part] = Buffer.from(json.json.replace(/[\r\n]\s*/g, ''));
      decoded.schemaIds[part] = json.schemaGuid ?? json.schemaId;
    }
    return decoded;
  }

  private warnOnce(
    { topic, partition, offset }: ConsumerRecord,
    part: Part,
    code: string,
    reason: string,
  ): void {
    const kind = `${topic} ${part} ${code}`;
    if (!this.warned.has(kind))
      this.output.warn(`the ${part} of ${topic}-${partition}@${offset} is not decoded: ${reason}`);
    this.warned.add(kind);
  }

  private isUnknown(part: Part, id: number): boolean {
    if (this.knownIds.has(id) || (part === 'value' && isLikelyId(id))) return false;
    return this.unknownIds[part].has(id) || this.unknownIds[part].size >= MAX_UNKNOWN_IDS;
  }

  private async decodePart(record: ConsumerRecord, part: Part): Promise<DecodedJson | undefined> {
    const bytes = record[part];
    const idHeader = idHeaderOf(record.headers, part);
    // Only a prefix can look like a schema id by accident.
    const id = idHeader === undefined ? schemaIdOf(bytes) : undefined;
    if (this.registry === undefined || bytes === null || (id ?? idHeader) === undefined) return undefined;
    if (id !== undefined && this.isUnknown(part, id)) return undefined;
    try {
      const decoded = await this.registry.display(bytes, { idHeader });
      if (id !== undefined) this.knownIds.add(id);
      return decoded;
    } catch (error) {
      const isOfRecord = error instanceof SchemaRegistryError && /^(?:NOT_FOUND|INVALID_)/.test(error.code);
      if (!isOfRecord) throw error;
      const isUnknown = error.code === 'NOT_FOUND' && id !== undefined;
      const isOtherData = isUnknown && !isLikelyId(id);
      if (isUnknown && (part === 'key' || isOtherData)) this.unknownIds[part].add(id);
      if (isOtherData) return undefined;
      if (part === 'value') this.failures++;
      this.warnOnce(record, part, error.code, error.message);
      return undefined;
    }
  }
}

/** Formats a record for `--json`. Decoded JSON is inserted as text, so that 64-bit integers stay exact. */
export function decodedRecordJson(record: DecodedRecord): string {
  const fields = { ...recordJson(record) };
  let decoded = '';
  for (const part of PARTS) {
    const chosen = record.chosen?.[part];
    if (typeof chosen === 'string') decoded += `,"${part}Error":${JSON.stringify(chosen)}`;
    else if (chosen !== undefined) {
      fields[part] = undefined;
      decoded += `,"${part}":${chosen.json},"${part}Format":"${chosen.type}"`;
    }
    const id = record.schemaIds?.[part];
    if (id === undefined) continue;
    fields[part] = undefined;
    decoded += `,"${part}":${record[part]},"${part}Schema${typeof id === 'number' ? 'Id' : 'Guid'}":${JSON.stringify(id)}`;
  }
  return `${jsonText(fields).slice(0, -1)}${decoded}}`;
}
