import { invalidValue } from '../../../base/config-keys/config-error.ts';

/** Where Kafka's `sasl.*` come from. */
export interface SaslSource {
  /**
   * The value of a key as text, number, boolean or list; undefined or null where it is not set. Keys are asked for with the
   * mechanism in front (`plain.sasl.jaas.config`) and without; for a listener, look behind `listener.name.NAME.` first.
   */
  setting(key: string): unknown;
  /** Java's `-Dname=value`. */
  readonly systemProperties?: ReadonlyMap<string, string> | undefined;
}

/** The settings of one mechanism: those with its name in front, else those without. */
export class SaslSettings {
  private readonly source: SaslSource;
  readonly prefix: string;

  constructor(source: SaslSource, mechanism: string) {
    this.source = source;
    this.prefix = `${mechanism.toLowerCase()}.`;
  }

  /** Of this very key. Undefined for a blank one too. */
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
