// The serdes of stores and internal topics. They are synchronous, so their schemas are loaded beforehand.

import type { StateSchemaControl, StorableSerde } from '../../clients/kafka/common/serde.ts';
import {
  bytesSerde,
  float64Serde,
  int32Serde,
  int64Serde,
  isAsyncDeserializer,
  jsonOptionsOf,
  type Serde,
  type SerdeContext,
  stringSerde,
} from '../../clients/kafka/common/serde.ts';
import { StreamsError } from './errors.ts';
import type { AnySerde, PartitioningSerde } from './topic.ts';

/** What a serde in a topology may have besides its two methods. */
export interface InternalSerde<T = unknown>
  extends Serde<T>,
    Partial<Pick<PartitioningSerde<T>, 'partitionKey'>> {
  prepare?: ((context: SerdeContext) => Promise<void>) | undefined;
  prepareSourceKey?: (() => Promise<void>) | undefined;
  /** The bytes that a key has in the source topic, if they can differ from those of `serialize`. */
  sourceKey?: ((key: T) => Uint8Array | undefined) | undefined;
  /** The serde that the user passed. */
  readonly given?: AnySerde<T>;
  /** For a serde of windowed keys: that of the keys inside. */
  readonly windowedInner?: InternalSerde;
  /** For the messages of a foreign-key join: the serde of the rows that they contain or hash. */
  readonly rowSerde?: InternalSerde;
  /** Defined for a registry serde. @internal */
  readonly stateSchemas?: StateSchemaControl | undefined;
}

/** State has a schema that none of its subjects listed. Processing continues from the last commit once it is loaded. */
export class SchemaNotLoaded extends StreamsError {
  readonly load: () => Promise<void>;

  constructor(message: string, load: () => Promise<void>) {
    super('STORE_UNAVAILABLE', message);
    this.load = load;
  }
}

/** Told of each {@link SchemaNotLoaded} before it is thrown, because user code may catch it. */
interface SchemaWatcher {
  schemaNotLoaded(error: SchemaNotLoaded): void;
}

let watcher: SchemaWatcher | undefined;

/** Sets the watcher for a synchronous piece of work. Returns the previous one, which the caller must restore. */
export function watchSchemas(next: SchemaWatcher | undefined): SchemaWatcher | undefined {
  const previous = watcher;
  watcher = next;
  return previous;
}

const withoutSource = new WeakMap<object, InternalSerde<never>>();

/** The serde, or the synchronous form of a registry serde. Undefined for other asynchronous serdes. */
export function stateSerde<T>(given: AnySerde<T>, source?: string): InternalSerde<T> | undefined {
  if (!isAsyncDeserializer(given)) return given;
  const known = source === undefined ? withoutSource.get(given) : undefined;
  if (known !== undefined) return known as unknown as InternalSerde<T>;
  const created = (given as Partial<StorableSerde<T>>).forState?.({
    source,
    notLoaded: (message, load) => {
      const error = new SchemaNotLoaded(message, load);
      watcher?.schemaNotLoaded(error);
      return error;
    },
  });
  if (created === undefined) return undefined;
  const serde = Object.assign(created, { given });
  if (source === undefined) withoutSource.set(given, serde as unknown as InternalSerde<never>);
  return serde;
}

export function requireStateSerde<T>(
  user: string,
  part: string,
  given: AnySerde<T> | undefined,
): InternalSerde<T> {
  const serde = given && stateSerde(given);
  if (typeof serde?.serialize === 'function' && typeof serde.deserialize === 'function') return serde;
  throw new StreamsError(
    'INVALID_TOPOLOGY',
    `${user} needs a synchronous ${part} serde, or one of the schema registry: pass one in the operator's options`,
  );
}

/** The options of a store, with serdes that may be those of the schema registry. */
export type WithRegistrySerdes<Options, K, V> = Omit<Options, 'key' | 'value'> & {
  readonly key: Serde<K> | StorableSerde<K>;
  readonly value: Serde<V> | StorableSerde<V>;
};

export function withStateSerdes<Options extends { readonly name: string }, K, V>(
  options: Options & WithRegistrySerdes<unknown, K, V>,
): Omit<Options, 'key' | 'value'> & { readonly key: Serde<K>; readonly value: Serde<V> } {
  const user = `the store ${options.name}`;
  const key = requireStateSerde<K>(user, 'key', options.key);
  return { ...options, key, value: requireStateSerde<V>(user, 'value', options.value) };
}

/** The serde as the user passed it. */
export function givenSerde(serde: AnySerde<unknown>): AnySerde<unknown> {
  return (serde as InternalSerde).given ?? serde;
}

/** `chosen`, or else `inherited`. The two may be forms of one serde, of which `inherited` knows the source topic. */
export function chooseSerde(
  chosen: Serde<unknown> | undefined,
  inherited: InternalSerde | undefined,
): InternalSerde | undefined {
  return chosen === undefined || (inherited && givenSerde(chosen) === givenSerde(inherited))
    ? inherited
    : chosen;
}

/** For a serde of windowed keys, that of the keys inside. */
export function innermost(serde: InternalSerde): InternalSerde {
  return serde.windowedInner === undefined ? serde : innermost(serde.windowedInner);
}

const FORMATS = new Map<unknown, string>([
  [stringSerde, 'string'],
  [bytesSerde, 'bytes'],
  [int32Serde, 'int32'],
  [int64Serde, 'int64'],
  [float64Serde, 'float64'],
]);

/** The manifest stores these names, so they must not change. */
export function formatOf(outer: InternalSerde): string {
  const serde = innermost(outer);
  const isJson = jsonOptionsOf(givenSerde(serde) as Serde<unknown>) !== undefined;
  return serde.stateSchemas?.format ?? FORMATS.get(serde) ?? (isJson ? 'json' : 'custom');
}
