import { closestWord } from '../../base/closest-word.ts';
import type { OptionNames } from '../../base/unknown-options.ts';
import type { AsyncSerde, SerdeContext } from '../kafka/common/serde.ts';
import type { SchemaDefinition, SchemaReference, SchemaType } from './common/definitions.ts';
import { SchemaRegistryError } from './common/registry-error.ts';
import { invalid } from './options.ts';
import type { Schema } from './schema.ts';
import type { SchemaRegistry } from './schema-registry.ts';
import { idNamedBy } from './wire-format.ts';

/**
 * The subject of a key or value: `orders-value` (`topic`), `shop.Order` (`record`), `orders-shop.Order` (`topicRecord`),
 * or what a function says.
 */
export type SubjectStrategy = 'topic' | 'record' | 'topicRecord' | ((context: SerdeContext) => string);

/** Names in brackets are those of Confluent's serializers. Reading needs none of the options but `check` and `validate`. */
export interface RegistrySerdeOptions<T> {
  /** What values are written by; that of Avro and JSON Schema may be given parsed. Default: the subject's latest. */
  readonly schema?: string | object | undefined;
  readonly references?: readonly SchemaReference[] | undefined;
  /** Whether `schema` is registered where the subject lacks it; otherwise it is looked up. Default true. (`auto.register.schemas`) */
  readonly autoRegister?: boolean | undefined;
  /** Writes by the subject's latest version, and registers nothing. Default: where there is no `schema`. (`use.latest.version`) */
  readonly useLatest?: boolean | undefined;
  /** Default `topic`. (`key.subject.name.strategy`, `value.subject.name.strategy`) */
  readonly subject?: SubjectStrategy | undefined;
  /** The record's full name, for subjects; in Protobuf the message that is written. Default: the first that `schema` has. */
  readonly name?: string | undefined;
  /** JSON Schema: whether values are checked against it. Default: when they are written, not when they are read. */
  readonly validate?: boolean | undefined;
  /** What is read is taken to be a `T`, unless this says otherwise by throwing. */
  readonly check?: ((value: unknown) => T) | undefined;
}

const OPTIONS: OptionNames<RegistrySerdeOptions<unknown>> = {
  schema: true,
  references: true,
  autoRegister: true,
  useLatest: true,
  subject: true,
  name: true,
  validate: true,
  check: true,
};
const STRATEGIES: readonly unknown[] = ['topic', 'record', 'topicRecord'];
/** Schemas that a serde has at hand, for each direction; the client keeps more. */
const MAX_CACHED_SCHEMAS = 100;

/** Keys or values in Avro, in Confluent's wire format. Throws a {@link SchemaRegistryError} of code INVALID_ARGUMENT. */
export function avroSerde<T = unknown>(
  registry: SchemaRegistry,
  options: RegistrySerdeOptions<T> = {},
): AsyncSerde<T> {
  return new RegistrySerde(registry, 'AVRO', options);
}

/** As {@link avroSerde}, in JSON under a JSON Schema. */
export function jsonSchemaSerde<T = unknown>(
  registry: SchemaRegistry,
  options: RegistrySerdeOptions<T> = {},
): AsyncSerde<T> {
  return new RegistrySerde(registry, 'JSON', options);
}

/** As {@link avroSerde}, in Protobuf. */
export function protobufSerde<T = unknown>(
  registry: SchemaRegistry,
  options: RegistrySerdeOptions<T> = {},
): AsyncSerde<T> {
  return new RegistrySerde(registry, 'PROTOBUF', options);
}

/** Gives promises only while a schema is not at hand. */
class RegistrySerde<T> implements AsyncSerde<T> {
  private readonly registry: SchemaRegistry;
  private readonly type: SchemaType;
  private readonly options: RegistrySerdeOptions<T>;
  private readonly definition: SchemaDefinition | undefined;
  private readonly bySubject = new Map<string, Schema>();
  private readonly byId = new Map<number, Schema>();
  private recordName: string | undefined;
  private naming: Promise<void> | undefined;

  constructor(registry: SchemaRegistry, type: SchemaType, options: RegistrySerdeOptions<T>) {
    checkOptions(options);
    const { schema, references, name } = options;
    this.registry = registry;
    this.type = type;
    this.options = options;
    this.definition = schema === undefined ? undefined : { type, schema, references };
    this.recordName = schema === undefined ? name : undefined;
  }

  serializeAsync(value: T, context: SerdeContext): Buffer | Promise<Buffer> {
    const subject = this.subjectOf(context);
    if (subject === undefined) return this.learnName().then(() => this.serializeAsync(value, context));
    const { name: message, validate } = this.options;
    const encode = (schema: Schema): Buffer => schema.encode(value, { message, validate });
    const known = this.bySubject.get(subject);
    return known === undefined ? this.writersSchema(subject).then(encode) : encode(known);
  }

  deserializeAsync(bytes: Buffer): T | Promise<T> {
    const id = idNamedBy(bytes);
    const known = this.byId.get(id);
    if (known !== undefined) return this.decode(known, bytes);
    return this.registry.schema({ id }).then(
      (schema) => this.decode(keep(this.byId, id, schema), bytes),
      (error: unknown) => Promise.reject(toReaders(error)),
    );
  }

  private decode(schema: Schema, bytes: Buffer): T {
    const { check, validate } = this.options;
    const { value } = this.ofOwnType(schema, 'INVALID_RECORD').decode<T>(bytes, { validate });
    return check === undefined ? value : check(value);
  }

  private ofOwnType(schema: Schema, code: 'INVALID_RECORD' | 'INVALID_SCHEMA'): Schema {
    if (schema.type === this.type) return schema;
    throw new SchemaRegistryError(
      code,
      `schema ${schema.id} is of type ${schema.type}, this serde of ${this.type}`,
    );
  }

  /** Undefined while the record's name is needed and not known. */
  private subjectOf({ topic, part }: SerdeContext): string | undefined {
    const { subject = 'topic' } = this.options;
    if (subject === 'topic') return `${topic}-${part}`;
    if (typeof subject === 'function') {
      const given: unknown = subject({ topic, part });
      if (typeof given === 'string') return given;
      throw invalid(`the function for subjects gave ${typeof given} where a text is expected`);
    }
    if (this.recordName === undefined || subject === 'record') return this.recordName;
    return `${topic}-${this.recordName}`;
  }

  private learnName(): Promise<void> {
    const learn = async (): Promise<void> => {
      const { name } = this.options;
      const names = this.definition === undefined ? [] : await this.registry.namesIn(this.definition);
      this.recordName =
        name === undefined || names.includes(name)
          ? (name ?? names[0])
          : (names.find((full) => full.endsWith(`.${name}`)) ?? name);
      if (this.recordName === undefined)
        throw invalid('the schema has no name or title for a subject: give name');
    };
    this.naming ??= learn().finally(() => {
      this.naming = undefined;
    });
    return this.naming;
  }

  private async writersSchema(subject: string): Promise<Schema> {
    const { registry, definition, options } = this;
    // Not kept here: the client knows for how long it is the latest.
    if (definition === undefined || options.useLatest === true) {
      return this.ofOwnType(await registry.schema({ subject }), 'INVALID_SCHEMA');
    }
    const id =
      options.autoRegister === false
        ? (await registry.lookUp(subject, definition)).id
        : await registry.register(subject, definition);
    return keep(this.bySubject, subject, await registry.schema({ id }));
  }
}

function keep<K>(cache: Map<K, Schema>, key: K, schema: Schema): Schema {
  if (cache.size >= MAX_CACHED_SCHEMAS) cache.clear();
  cache.set(key, schema);
  return schema;
}

/**
 * A record is to blame only where a registry itself says that it has no such schema, or the schema cannot be read.
 * With a wrong password or path every record would be passed over otherwise.
 */
function toReaders(error: unknown): unknown {
  if (!(error instanceof SchemaRegistryError) || error.retriable || error.code === 'INVALID_SCHEMA')
    return error;
  if (Math.floor((error.errorCode ?? 0) / 100) === 404) return error;
  return new SchemaRegistryError('UNAVAILABLE', error.message, error.status, error.errorCode);
}

/** A mistyped `autoRegister: false` would register schemas: none is passed over. */
function checkOptions<T>(options: RegistrySerdeOptions<T>): void {
  const unknown = Object.keys(options).find((key) => !Object.hasOwn(OPTIONS, key));
  if (unknown !== undefined) {
    const known = Object.keys(OPTIONS);
    throw invalid(
      `a serde has no option ${unknown}: give ${closestWord(unknown, known) ?? `one of ${known.join(', ')}`}`,
    );
  }
  const { schema, subject = 'topic', name, useLatest, autoRegister } = options;
  if (typeof subject !== 'function' && !STRATEGIES.includes(subject)) {
    throw invalid(`subject is ${subject}: give ${STRATEGIES.join(', ')} or a function`);
  }
  if ((subject === 'record' || subject === 'topicRecord') && schema === undefined && name === undefined) {
    throw invalid(`subject '${subject}' needs the record's name: give schema or name`);
  }
  if (schema === undefined && (useLatest === false || autoRegister === true)) {
    throw invalid(`${autoRegister === true ? 'autoRegister' : 'useLatest: false'} needs a schema`);
  }
  if (useLatest === true && autoRegister === true)
    throw invalid('useLatest registers nothing: leave autoRegister out');
}
