import { checkValue } from '../../base/config-keys/config-def.ts';
import { type BrokerConfig, definitionOf } from '../config/broker-config.ts';
import { needsListenerPrefix } from '../config/dynamic-keys.ts';
import { listenerPrefix, listenerSettings } from '../config/listener-settings.ts';

const SECURITY_KEY = /(?:^|\.)(?:ssl\.|sasl\.|connections\.max\.reauth\.ms$|principal\.builder\.class$)/;

/**
 * A listener's effective security settings: prefixed keys override the broker's (`valuesWithPrefixOverride`,
 * 3.9).
 */
export class ListenerSource {
  readonly listenerName: string;
  private readonly own: ReadonlyMap<string, string>;
  private readonly values: ReadonlyMap<string, string>;

  private constructor(
    listenerName: string,
    own: ReadonlyMap<string, string>,
    values: ReadonlyMap<string, string>,
  ) {
    this.listenerName = listenerName;
    this.own = own;
    this.values = values;
  }

  static of(config: BrokerConfig, listenerName: string): ListenerSource {
    const own = listenerSettings(config.layers, listenerName);
    const common = [...config.checked].flatMap(([key, { text }]) =>
      text === null ? [] : [[key, text] as const],
    );
    const all = [...common, ...own].filter(([key]) => SECURITY_KEY.test(key));
    return new ListenerSource(listenerName, own, new Map(all.map(([key, value]) => [key, value.trim()])));
  }

  /** Per-mechanism keys (`plain.sasl.jaas.config`) exist only under the listener prefix. */
  readonly setting = (key: string): string | undefined => this.values.get(key);

  /** The key as the user wrote it, or would write it. */
  readonly nameOf = (key: string): string => (this.own.has(key) ? this.prefixed(key) : key);

  prefixed(key: string): string {
    return listenerPrefix(this.listenerName) + key;
  }

  isOwn(key: string): boolean {
    return this.own.has(key);
  }

  /** Throws ConfigError for an invalid value. */
  check(): void {
    for (const [key, value] of this.values) {
      const name = this.nameOf(key);
      const definition = definitionOf(name);
      if (definition !== undefined) checkValue(name, definition, value);
    }
  }

  /**
   * Returns a copy with the key and trust store of `newer`, the only settings that can change on an open
   * listener.
   */
  withStoresOf(newer: ListenerSource): ListenerSource {
    const mixed = (old: ReadonlyMap<string, string>, now: ReadonlyMap<string, string>) =>
      new Map([
        ...[...old].filter(([key]) => !needsListenerPrefix(key)),
        ...[...now].filter(([key]) => needsListenerPrefix(key)),
      ]);
    return new ListenerSource(
      this.listenerName,
      mixed(this.own, newer.own),
      mixed(this.values, newer.values),
    );
  }

  /** The keys whose values differ in `other`. */
  differencesFrom(other: ListenerSource): string[] {
    const keys = new Set([...this.values.keys(), ...other.values.keys()]);
    return [...keys].filter((key) => this.values.get(key) !== other.values.get(key));
  }
}
