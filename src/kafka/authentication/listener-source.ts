import { checkValue } from '../../base/config-keys/config-def.ts';
import { type BrokerConfig, definitionOf } from '../config/broker-config.ts';
import { needsListenerPrefix } from '../config/dynamic-keys.ts';
import { listenerPrefix, listenerSettings } from '../config/listener-settings.ts';

const SECURITY_KEY = /(?:^|\.)(?:ssl\.|sasl\.|connections\.max\.reauth\.ms$|principal\.builder\.class$)/;

/** What holds for one listener: what is set for it alone, else for the broker (`valuesWithPrefixOverride`, 3.9). */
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

  /** Keys of one mechanism (`plain.sasl.jaas.config`) exist behind the listener's prefix alone. */
  readonly setting = (key: string): string | undefined => this.values.get(key);

  /** As the user has written it, or would. */
  readonly nameOf = (key: string): string => (this.own.has(key) ? this.prefixed(key) : key);

  prefixed(key: string): string {
    return listenerPrefix(this.listenerName) + key;
  }

  isOwn(key: string): boolean {
    return this.own.has(key);
  }

  /** Throws ConfigError for a value that its key cannot have. */
  check(): void {
    for (const [key, value] of this.values) {
      const name = this.nameOf(key);
      const definition = definitionOf(name);
      if (definition !== undefined) checkValue(name, definition, value);
    }
  }

  /** This with the key and trust store of `newer`: all of a listener that can change while it is open. */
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

  /** The keys whose values are others there. */
  differencesFrom(other: ListenerSource): string[] {
    const keys = new Set([...this.values.keys(), ...other.values.keys()]);
    return [...keys].filter((key) => this.values.get(key) !== other.values.get(key));
  }
}
