import { errorMessage } from '../../base/error-message.ts';
import { isObject } from '../../base/json.ts';
import { SchemaRegistryError } from '../../formats/common/registry-error.ts';
import type {
  SerdeContext,
  StateSchemaControl,
  StateSerde,
  StateSerdeOptions,
} from '../kafka/common/serde.ts';
import { invalid } from './options.ts';
import type { Schema } from './schema.ts';
import { encodeWhole, ifFits, type SerdeParts, unlessMissing } from './serde-parts.ts';
import { type IdOrGuid, idNamedBy, schemaIdOf } from './wire-format.ts';

/** Writes and reads with schemas that were loaded beforehand. The id is always in the prefix: stores have no headers. */
export class RegistryStateSerde<T> implements StateSerde<T>, StateSchemaControl {
  readonly stateSchemas: StateSchemaControl = this;
  private readonly parts: SerdeParts<T>;
  private readonly options: StateSerdeOptions;
  /** By topic. An entry never changes, because a stored key is found by its bytes. */
  private readonly writers = { key: new Map<string, Schema>(), value: new Map<string, Schema>() };
  private readonly readers = new Map<IdOrGuid, Schema>();
  /** By topic: the schemas that its keys had before the serde's own, oldest first. */
  private readonly earlierKeys = new Map<string, readonly Schema[]>();
  private readonly keyInputs = new Map<string, string>();
  private readonly loading = new Set<IdOrGuid>();
  private readonly loadErrors = new Map<IdOrGuid, string>();
  private readonly loadedVersions = new Set<string>();
  private sourceKeySchema: Schema | undefined;
  /** A prepared subject, which names the context of the ids. */
  private subject = '';

  constructor(parts: SerdeParts<T>, options: StateSerdeOptions) {
    this.parts = parts;
    this.options = options;
  }

  get format(): string {
    return this.parts.type === 'JSON' ? 'json-schema' : this.parts.type.toLowerCase();
  }

  get sourceKeyId(): number | undefined {
    return this.sourceKeySchema?.id;
  }

  serialize(value: T, { topic, part }: SerdeContext): Buffer {
    const writers = this.writers[part];
    const read = part === 'value' ? this.parts.typeOf(value) : undefined;
    // Operators also serialize to compare and to hash, under names that are not topics.
    const schema = read?.schema ?? writers.get(topic) ?? writers.values().next().value;
    if (schema === undefined)
      throw invalid(`no schema is loaded to write a ${part} of ${topic}: give the serde a schema`);
    if (part === 'key')
      return this.encodeKey(schema, schema.type === 'PROTOBUF' ? withoutUnknownFields(value) : value, topic);
    try {
      return this.encode(schema, value, topic, read?.message);
    } catch (error) {
      const bytes = this.encodeWithOtherVersion(schema, value, topic);
      if (bytes === undefined) throw error;
      return bytes;
    }
  }

  deserialize(bytes: Buffer, { topic, part }: SerdeContext): T {
    const id = idNamedBy(bytes, undefined);
    const schema = this.readers.get(id);
    if (schema === undefined) {
      // A query cannot wait, but its next attempt finds the schema.
      void this.loadInBackground(id);
      const message = `schema ${id}, which ${topic} uses, is not loaded yet${this.loadErrors.get(id) ?? ''}`;
      throw this.options.notLoaded(message, async () => void (await this.load(id)));
    }
    const own =
      part === 'key' &&
      this.earlierKeys.get(topic)?.some((one) => one.id === id) &&
      this.writers.key.get(topic);
    return own
      ? this.parts.decode(own, convert(bytes, schema, own), this.subject)
      : this.parts.decode(schema, bytes, this.subject);
  }

  sourceKey(key: T): Buffer | undefined {
    const { parts } = this;
    const own = this.writers.key.values().next().value ?? parts.keySchema;
    const schema = this.sourceKeySchema ?? own;
    if (schema === undefined || this.options.source === undefined) return undefined;
    const bytes =
      own === undefined || own === schema
        ? parts.encode(schema, key)
        : (ifFits(() => parts.encode(schema, key)) ?? convert(parts.encode(own, key), own, schema));
    return parts.hasIdInHeader ? schema.split(bytes).data : bytes;
  }

  async prepare({ topic, part }: SerdeContext): Promise<void> {
    const source = this.sourceOf({ topic, part });
    const subject = await this.parts.subjectOf({ topic, part });
    const sourceSubject =
      source === undefined ? undefined : await this.parts.subjectOf({ topic: source, part });
    this.subject = subject;
    if (part === 'value' && this.parts.definition === undefined) this.parts.rememberTypes();
    if (!this.writers[part].has(topic)) {
      const writer = await this.writerOf(subject, sourceSubject, part).catch((error: unknown) =>
        Promise.reject(withRemedy(error, subject)),
      );
      if (writer !== undefined && part === 'key' && this.parts.definition !== undefined)
        this.parts.keySchema ??= writer;
      if (writer !== undefined && !this.writers[part].has(topic)) this.writers[part].set(topic, writer);
      if (writer !== undefined) await this.load(writer.id);
    }
    if (part === 'key') await this.prepareSourceKey();
    await this.loadVersions(subject);
    if (sourceSubject !== undefined && this.parts.definition === undefined)
      await this.loadVersions(sourceSubject);
  }

  /** The topic's producer may use another schema than this serde, and the id is part of a key's bytes. */
  async prepareSourceKey(): Promise<void> {
    const { source } = this.options;
    if (source === undefined || this.sourceKeySchema !== undefined) return;
    const subject = await this.parts.subjectOf({ topic: source, part: 'key' });
    this.subject ||= subject;
    const found = (await this.registered(subject)) ?? (await this.latest(subject));
    this.sourceKeySchema ??= found;
  }

  async setSourceKeyId(id: number): Promise<void> {
    this.sourceKeySchema = (await unlessMissing(this.load(id))) ?? this.sourceKeySchema;
  }

  inheritKeySchema(topic: string, input: string): void {
    this.keyInputs.set(topic, input);
  }

  keyIdOf(topic: string): number | undefined {
    return this.writers.key.get(topic)?.id;
  }

  async setKeyIds(topic: string, ids: readonly number[]): Promise<void> {
    const earlier = ids.slice(0, Math.max(0, ids.indexOf(this.keyIdOf(topic) ?? -1)));
    const schemas = await Promise.all(earlier.map((id) => unlessMissing(this.load(id))));
    if (earlier.length === 0) this.earlierKeys.delete(topic);
    else
      this.earlierKeys.set(
        topic,
        schemas.filter((schema) => schema !== undefined),
      );
  }

  async ownSubject(context: SerdeContext): Promise<string | undefined> {
    const { definition, mayRegister } = this.parts;
    const inherits = context.part === 'key' && this.sourceOf(context) !== undefined;
    if (!mayRegister || (definition === undefined && !inherits)) return undefined;
    const subject = await this.parts.subjectOf(context);
    return subject.includes(context.topic) ? subject : undefined;
  }

  async idOf(bytes: Buffer): Promise<number | undefined> {
    const id = schemaIdOf(bytes);
    const schema = id === undefined || id === 0 ? undefined : await unlessMissing(this.load(id));
    return schema?.type === this.parts.type ? id : undefined;
  }

  restored(bytes: Buffer): Promise<void> | undefined {
    const id = this.parts.definition === undefined ? schemaIdOf(bytes) : undefined;
    return id === undefined || this.readers.has(id) || this.loadErrors.has(id)
      ? undefined
      : this.loadInBackground(id);
  }

  private sourceOf({ topic, part }: SerdeContext): string | undefined {
    return this.options.source ?? (part === 'key' ? this.keyInputs.get(topic) : undefined);
  }

  private encode(schema: Schema, value: T, topic: string, message?: string): Buffer {
    const bytes = encodeWhole(this.parts, schema, value, topic, message);
    this.readers.set(schema.id, schema);
    return bytes;
  }

  /** A stored key is found by its bytes, so a key that an earlier schema could express keeps that schema. */
  private encodeKey(own: Schema, key: T, topic: string): Buffer {
    const bytes = this.encode(own, key, topic);
    const earlier = this.earlierKeys.get(topic);
    if (earlier === undefined) return bytes;
    for (const schema of earlier) {
      const old = ifFits(() => convert(bytes, own, schema)) ?? ifFits(() => this.parts.encode(schema, key));
      if (old !== undefined && ifFits(() => convert(old, schema, own))?.equals(bytes)) return old;
    }
    return bytes;
  }

  /** Uses the newest known schema of the same record type that fits the whole value, if there is one. */
  private encodeWithOtherVersion(unfit: Schema, value: T, topic: string): Buffer | undefined {
    const read = [...this.parts.schemasRead()].map(({ id }) => id);
    const versions = [...new Set([...this.readers.values(), ...this.parts.schemasRead()])]
      .filter(({ type, names }) => type === unfit.type && names[0] === unfit.names[0])
      // An older version could accept a value that the serde's own schema is meant to refuse.
      .filter(({ id }) => this.parts.definition === undefined || id >= unfit.id || read.includes(id))
      .sort((a, b) => b.id - a.id);
    for (const { schema, message } of versions.flatMap(this.parts.typesIn)) {
      const bytes = ifFits(() => this.encode(schema, value, topic, message));
      if (bytes !== undefined) return bytes;
    }
    return undefined;
  }

  private async writerOf(
    subject: string,
    sourceSubject: string | undefined,
    part: SerdeContext['part'],
  ): Promise<Schema | undefined> {
    const { registry, definition, mayRegister } = this.parts;
    if (definition !== undefined) {
      if (mayRegister) return registry.schema({ id: await registry.register(subject, definition), subject });
      const found = (await this.registered(subject)) ?? (await this.registered(sourceSubject ?? subject));
      if (found !== undefined) return found;
      throw invalid(`the subject ${subject} lacks the serde's schema: register it, or allow autoRegister`);
    }
    const own = await this.latest(subject);
    if (sourceSubject === undefined || (own !== undefined && part === 'key')) return own;
    const inherited = await unlessMissing(registry.version(sourceSubject));
    if (inherited === undefined) {
      // A value brings the schema that it was read with, but a key to look up does not.
      if (part === 'value') return own;
      throw new SchemaRegistryError('UNAVAILABLE', `the subject ${sourceSubject} has no schema yet`);
    }
    if (own === undefined && mayRegister) {
      const { type, schema, references } = inherited;
      await registry.register(subject, { type, schema, references });
    }
    return registry.schema({ id: inherited.id, subject: sourceSubject });
  }

  /** The serde's own schema, if the subject has it. */
  private async registered(subject: string): Promise<Schema | undefined> {
    const { registry, definition } = this.parts;
    const found = definition && (await unlessMissing(registry.lookUp(subject, definition)));
    return found && registry.schema({ id: found.id, subject });
  }

  private latest(subject: string): Promise<Schema | undefined> {
    return unlessMissing(this.parts.registry.currentSchema(subject));
  }

  private async loadVersions(subject: string): Promise<void> {
    const { registry } = this.parts;
    for (const version of (await unlessMissing(registry.versions(subject))) ?? []) {
      const name = `${version} ${subject}`;
      if (this.loadedVersions.has(name)) continue;
      const found = await unlessMissing(registry.version(subject, version));
      if (found !== undefined) await this.load(found.id);
      this.loadedVersions.add(name);
    }
  }

  private async load(id: IdOrGuid): Promise<Schema> {
    const schema = this.readers.get(id) ?? (await this.parts.schemaToRead(id, this.subject));
    this.readers.set(id, schema);
    this.parts.stateSchemas.add(schema);
    return schema;
  }

  /** Undefined if the schema is being loaded already. A failure is reported to the next reader that needs it. */
  private loadInBackground(id: IdOrGuid): Promise<void> | undefined {
    if (this.loading.has(id)) return undefined;
    this.loading.add(id);
    return this.load(id)
      .catch((error: unknown) => this.loadErrors.set(id, `: ${errorMessage(error)}`))
      .then(() => void this.loading.delete(id));
  }
}

/** A stored key is found by its declared fields. Protobuf's unknown fields are in a symbol property, which this copy lacks. */
function withoutUnknownFields<T>(key: T): T {
  if (Array.isArray(key)) return key.map(withoutUnknownFields) as T;
  if (!isObject(key) || Object.getPrototypeOf(key) !== Object.prototype) return key;
  return Object.fromEntries(
    Object.entries(key).map(([name, field]) => [name, withoutUnknownFields(field)]),
  ) as T;
}

/** Writes a record with another version of its schema, by the format's rules of schema evolution. */
function convert(bytes: Buffer, from: Schema, to: Schema): Buffer {
  const { json, name } = from.decodeJson(bytes, from.type === 'JSON' ? {} : { readerSchema: to });
  return to.encodeJson(json, { message: name });
}

function withRemedy(error: unknown, subject: string): unknown {
  if (!(error instanceof SchemaRegistryError) || error.code !== 'INCOMPATIBLE') return error;
  const remedy = `The subject ${subject} has the schemas of the application's state: make the change compatible, or run "streamkeeper streams reset" with --schema-registry, and delete the subject if it remains. A reset rebuilds all state from only the input that is still retained, and writes its output again`;
  return new SchemaRegistryError(error.code, `${error.message}. ${remedy}`, error.status, error.errorCode);
}
