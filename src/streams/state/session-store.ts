import type { Window, Windowed } from '../core/record.ts';
import { type WithRegistrySerdes, withStateSerdes } from '../core/state-serdes.ts';
import type { StoreSpec } from '../core/store.ts';
import { changelogConfigs, retained } from './changelog-configs.ts';
import { checkTime } from './store-codec.ts';
import type { SessionStore, StoreEntry } from './store-types.ts';
import { type RetainedStoreOptions, TimedStore } from './timed-store.ts';

class Sessions<K, V> extends TimedStore<K, V> implements SessionStore<K, V> {
  protected window(end: number, start: number): Window {
    return { start, end };
  }

  get(key: K, start: number, end: number): V | undefined {
    return this.read(key, end, start)?.value;
  }

  put(key: K, start: number, end: number, value: V | null): void {
    checkTime(this.name, 'the start of a session', start);
    checkTime(this.name, 'the length of a session', end - start);
    this.write(key, end, start, value, end);
  }

  *fetch(key: K, earliestEnd = 0, latestStart = Infinity): Generator<StoreEntry<Windowed<K>, V>> {
    for (const entry of this.ofKey(key, earliestEnd, Infinity))
      if (entry.key.window.start <= latestStart) yield { key: entry.key, value: entry.value };
  }

  *fetchAll(from = 0, to = Infinity): Generator<StoreEntry<Windowed<K>, V>> {
    for (const { key, value } of this.all(from, to)) yield { key, value };
  }
}

/** Values by key, start and end. */
export function sessionStore<K, V>(
  given: RetainedStoreOptions<K, V> | WithRegistrySerdes<RetainedStoreOptions<K, V>, K, V>,
): StoreSpec<SessionStore<K, V>> {
  const options = withStateSerdes(given);
  checkTime(options.name, 'retentionMs', options.retentionMs);
  return {
    name: options.name,
    kind: 'session',
    graceMs: options.retentionMs,
    changelogConfigs: changelogConfigs(options, retained('compact,delete', options.retentionMs)),
    keySerde: options.key,
    serdes: options,
    open: (context) => new Sessions(options, context, 8),
  };
}
