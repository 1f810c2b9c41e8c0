import { invalidValue } from '../../../base/config-keys/config-error.ts';

/** A source of Kafka's `sasl.*` settings. */
export interface SaslSource {
  /**
   * Returns a key's value as a string, number, boolean or list; undefined or null if unset. Keys are
   * requested with the mechanism prefix (`plain.sasl.jaas.config`) and without. For a listener, check under
   * `listener.name.NAME.` first.
   */
  setting(key: string): unknown;
  /** Java's `-Dname=value`. */
  readonly systemProperties?: ReadonlyMap<string, string> | undefined;
}

/** The settings of one mechanism. Keys with its prefix override those without. */
export class SaslSettings {
  private readonly source: SaslSource;
  readonly prefix: string;

  constructor(source: SaslSource, mechanism: string) {
    this.source = source;
    this.prefix = `${mechanism.toLowerCase()}.`;
  }

  /** Reads exactly this key. A blank value counts as unset. */
  exact(key: string): string | undefined {
    return String(this.source.setting(key) ?? '').trim() || undefined;
  }

  text(key: string): string | undefined {
    return this.exact(this.prefix + key) ?? this.exact(key);
  }

  number(key: string, otherwise: number, min: number, max = Number.POSITIVE_INFINITY): number {
    const text = this.text(key);
    const value = text === undefined ? otherwise : Number(text);
    if (Number.isFinite(value) && value >= min && value <= max) return value;
    const range = Number.isFinite(max) ? `from ${min} to ${max}` : `of at least ${min}`;
    throw invalidValue(key, text, `Value must be a number ${range}`);
  }

  systemProperty(name: string): string | undefined {
    return this.source.systemProperties?.get(name);
  }
}
