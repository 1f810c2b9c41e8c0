// The serdes of stores and internal topics. They are synchronous, so their schemas are loaded beforehand.

import type { StorableSerde } from '../../clients/kafka/common/serde.ts';
import { isAsyncDeserializer, type Serde, type SerdeContext } from '../../clients/kafka/common/serde.ts';
import { StreamsError } from './errors.ts';
import { type TopologyModel, topicName } from './model.ts';
import { changelogTopic } from './store.ts';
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
  /** For a result of {@link partitionedAs}: the serde that partitions by its own bytes. */
  readonly writer?: InternalSerde<T>;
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

/** As {@link chooseSerde}, for keys that stay in the partitions of `inherited`, whatever serde stores them. */
export function chooseKeySerde(
  chosen: Serde<unknown> | undefined,
  inherited: InternalSerde | undefined,
): InternalSerde | undefined {
  const serde = chooseSerde(chosen, inherited);
  if (serde === undefined || serde === inherited || inherited?.sourceKey === undefined) return serde;
  return partitionedAs(serde, inherited, inherited.sourceKey.bind(inherited));
}

/** Writes keys with `chosen`, and partitions them by `sourceKey`, which uses `source`. */
export function partitionedAs(
  chosen: Serde<unknown>,
  source: InternalSerde,
  sourceKey: (key: unknown) => Uint8Array | undefined,
): InternalSerde {
  const serde = requireStateSerde('an operator', 'key', chosen);
  const prepare = async (context: SerdeContext): Promise<void> => {
    await serde.prepare?.(context);
    await source.prepareSourceKey?.();
  };
  return {
    serialize: (key, context) => serde.serialize(key, context),
    deserialize: (bytes, context) => serde.deserialize(bytes, context),
    prepare: (serde.prepare ?? source.prepare) && prepare,
    prepareSourceKey: source.prepareSourceKey?.bind(source),
    sourceKey,
    given: givenSerde(serde),
    writer: serde.writer ?? serde,
  };
}

/** The bytes whose hash is the partition of a key. `bytes` is the key as `serde` writes it. */
export function partitionBytes(serde: Partial<InternalSerde>, key: unknown, bytes: Buffer): Uint8Array {
  return serde.sourceKey?.(key) ?? (serde.writer ?? serde).partitionKey?.(bytes) ?? bytes;
}

/** One function for each use of a registry serde in a store or an internal topic, which loads its schemas. */
export function schemaLoaders(
  model: TopologyModel,
  applicationId: string,
  parts: readonly SerdeContext['part'][] = ['key', 'value'],
): (() => Promise<void>)[] {
  const uses = [...model.globals, ...model.subtopologies].flatMap(({ stores, nodes }) => [
    ...stores.map(({ name, serdes }) => ({ topic: changelogTopic(applicationId, name), serdes })),
    ...nodes.flatMap((node) =>
      node.kind === 'source' && node.internal
        ? [{ topic: topicName(applicationId, node), serdes: node }]
        : [],
    ),
  ]);
  return uses.flatMap(({ topic, serdes }) =>
    parts.flatMap((part) => {
      const serde = serdes?.[part] as InternalSerde | undefined;
      return serde?.prepare === undefined ? [] : [async () => serde.prepare?.({ topic, part })];
    }),
  );
}
