import type { Window, Windowed } from '../core/record.ts';
import { type WithRegistrySerdes, withStateSerdes } from '../core/state-serdes.ts';
import type { StoreContext, StoreSpec } from '../core/store.ts';
import { changelogConfigs, retained } from './changelog-configs.ts';
import { checkTime } from './store-codec.ts';
import type { Timestamped, TimestampedEntry, WindowStore } from './store-types.ts';
import { type RetainedStoreOptions, TimedStore } from './timed-store.ts';

interface WindowStoreOptions<K, V> extends RetainedStoreOptions<K, V> {
  readonly sizeMs: number;
}

class Windows<K, V> extends TimedStore<K, V> implements WindowStore<K, V> {
  readonly #sizeMs: number;

  constructor(options: WindowStoreOptions<K, V>, context: StoreContext) {
    super(options, context, 4);
    this.#sizeMs = options.sizeMs;
  }

  protected window(start: number): Window {
    return { start, end: start + this.#sizeMs };
  }

  get(key: K, start: number): V | undefined {
    return this.read(key, start, 0)?.value;
  }

  getTimestamped(key: K, start: number): Timestamped<V> | undefined {
    return this.read(key, start, 0);
  }

  put(key: K, start: number, value: V | null, timestamp: number): void {
    checkTime(this.name, 'the start of a window', start);
    checkTime(this.name, 'a timestamp', timestamp);
    this.write(key, start, 0, value, timestamp);
  }

  fetch(key: K, from = 0, to = Infinity, reverse = false): Iterable<TimestampedEntry<Windowed<K>, V>> {
    return this.ofKey(key, from, to, reverse);
  }

  fetchAll(from = 0, to = Infinity): Iterable<TimestampedEntry<Windowed<K>, V>> {
    return this.all(from, to);
  }
}

/** Values by key and window start. */
export function windowStore<K, V>(
  given: WindowStoreOptions<K, V> | WithRegistrySerdes<WindowStoreOptions<K, V>, K, V>,
): StoreSpec<WindowStore<K, V>> {
  const options = withStateSerdes(given);
  checkTime(options.name, 'sizeMs', options.sizeMs);
  checkTime(options.name, 'retentionMs', options.retentionMs);
  return {
    name: options.name,
    kind: 'window',
    graceMs: options.retentionMs,
    windows: `size ${options.sizeMs} ms`,
    changelogConfigs: changelogConfigs(options, retained('compact,delete', options.retentionMs)),
    keySerde: options.key,
    serdes: options,
    open: (context) => new Windows(options, context),
  };
}
