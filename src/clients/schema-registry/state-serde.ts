import type { SchemaDefinition } from '../../formats/common/definitions.ts';
import { SchemaRegistryError } from '../../formats/common/registry-error.ts';
import type { SerdeContext, StateSerde, StateSerdeOptions } from '../kafka/common/serde.ts';
import { droppedField } from './dropped-field.ts';
import { invalid } from './options.ts';
import type { Schema } from './schema.ts';
import type { SchemaRegistry } from './schema-registry.ts';
import { type IdOrGuid, idNamedBy } from './wire-format.ts';

/** What the synchronous form needs from its serde. */
export interface SerdeParts<T> {
  readonly registry: SchemaRegistry;
  /** Undefined if the serde writes with a subject's latest version. */
  readonly definition: SchemaDefinition | undefined;
  readonly mayRegister: boolean;
  readonly hasIdInHeader: boolean;
  subjectOf(context: SerdeContext): Promise<string>;
  schemaToRead(id: IdOrGuid, subject: string): Promise<Schema>;
  /** Enables `schemaOf`, which costs time for each decoded value. */
  rememberSchemas(): void;
  /** The schema that a decoded value was written with. */
  schemaOf(value: T): Schema | undefined;
  /** The schemas that the serde has read records of topics with. */
  schemasRead(): Iterable<Schema>;
  encode(schema: Schema, value: T): Buffer;
  decode(schema: Schema, bytes: Buffer, subject: string): T;
}

/** Writes and reads with schemas that were loaded beforehand. The id is always in the prefix: stores have no headers. */
export class RegistryStateSerde<T> implements StateSerde<T> {
  private readonly parts: SerdeParts<T>;
  private readonly options: StateSerdeOptions;
  /** By topic. An entry never changes, because a stored key is found by its bytes. */
  private readonly writers = { key: new Map<string, Schema>(), value: new Map<string, Schema>() };
  private readonly readers = new Map<IdOrGuid, Schema>();
  private readonly loadedVersions = new Set<string>();
  private sourceKeySchema: Schema | undefined;
  /** A prepared subject, which names the context of the ids. */
  private subject = '';

  constructor(parts: SerdeParts<T>, options: StateSerdeOptions) {
    this.parts = parts;
    this.options = options;
  }

  serialize(value: T, { topic, part }: SerdeContext): Buffer {
    const writers = this.writers[part];
    // Operators also serialize to compare and to hash, under names that are not topics.
    const schema =
      (part === 'value' ? this.parts.schemaOf(value) : undefined) ??
      writers.get(topic) ??
      writers.values().next().value;
    if (schema === undefined)
      throw invalid(`no schema is loaded to write a ${part} of ${topic}: give the serde a schema`);
    try {
      return this.encodeWhole(schema, value, topic);
    } catch (error) {
      // A stored key is found by its bytes, so its schema cannot change.
      const bytes = part === 'value' ? this.encodeWithOtherVersion(schema, value, topic) : undefined;
      if (bytes === undefined) throw error;
      return bytes;
    }
  }

  deserialize(bytes: Buffer, { topic }: SerdeContext): T {
    const id = idNamedBy(bytes, undefined);
    const schema = this.readers.get(id);
    if (schema !== undefined) return this.parts.decode(schema, bytes, this.subject);
    throw this.options.notLoaded(`schema ${id}, which ${topic} uses, is not loaded yet`, () => this.load(id));
  }

  sourceKey(key: T): Buffer | undefined {
    const schema = this.sourceKeySchema ?? this.writers.key.values().next().value;
    if (schema === undefined || this.options.source === undefined) return undefined;
    const bytes = this.parts.encode(schema, key);
    return this.parts.hasIdInHeader ? schema.split(bytes).data : bytes;
  }

  async prepare({ topic, part }: SerdeContext): Promise<void> {
    const { source } = this.options;
    const subject = await this.parts.subjectOf({ topic, part });
    const sourceSubject =
      source === undefined ? undefined : await this.parts.subjectOf({ topic: source, part });
    this.subject = subject;
    if (part === 'value' && this.parts.definition === undefined) this.parts.rememberSchemas();
    if (!this.writers[part].has(topic)) {
      const writer = await this.writerOf(subject, sourceSubject, part);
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
    this.sourceKeySchema = (await this.registered(subject)) ?? (await this.latest(subject));
  }

  /** Throws if the schema lacks one of the value's fields. */
  private encodeWhole(schema: Schema, value: T, topic: string): Buffer {
    const bytes = this.parts.encode(schema, value);
    // JSON has all fields, whatever its schema lists.
    if (schema.type !== 'JSON' && typeof value === 'object') {
      const encode = (other: unknown): Buffer => this.parts.encode(schema, other as T);
      const field = droppedField(value, schema.decode(bytes).value, encode);
      if (field !== undefined)
        throw new SchemaRegistryError(
          'INVALID_VALUE',
          `${topic} would lose the field ${field}, which schema ${schema.id} lacks: give the serde a schema with that field, or remove the field`,
        );
    }
    this.readers.set(schema.id, schema);
    return bytes;
  }

  /** Uses the newest known schema of the same record type that fits the whole value, if there is one. */
  private encodeWithOtherVersion(unfit: Schema, value: T, topic: string): Buffer | undefined {
    const read = [...this.parts.schemasRead()].map(({ id }) => id);
    const others = [...new Set([...this.readers.values(), ...this.parts.schemasRead()])]
      .filter(({ id, type, names }) => id !== unfit.id && type === unfit.type && names[0] === unfit.names[0])
      .sort((a, b) => b.id - a.id);
    // An older version could accept a value that the serde's own schema is meant to refuse.
    for (const schema of others.filter(
      ({ id }) => this.parts.definition === undefined || id > unfit.id || read.includes(id),
    )) {
      try {
        return this.encodeWhole(schema, value, topic);
      } catch (error) {
        if (!(error instanceof SchemaRegistryError)) throw error;
      }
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

  private async load(id: IdOrGuid): Promise<void> {
    this.readers.set(id, await this.parts.schemaToRead(id, this.subject));
  }
}

function unlessMissing<T>(lookUp: Promise<T>): Promise<T | undefined> {
  return lookUp.catch((error: unknown) => {
    if (error instanceof SchemaRegistryError && Math.floor((error.errorCode ?? 0) / 100) === 404)
      return undefined;
    throw error;
  });
}
