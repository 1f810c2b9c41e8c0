import { QuotaRate } from './quota-rate.ts';
import type { SampleWindows } from './sampled-rate.ts';
import { Sensors } from './sensors.ts';

/** The default of all three rates. */
const UNLIMITED = 0x7fff_ffff;

/** Limits on new connections per second. */
export interface CreationRates {
  /** `max.connection.creation.rate` */
  readonly ofBroker: number;
  /** `listener.name.NAME.max.connection.creation.rate`, by listener. Defaults to the broker's rate. */
  readonly ofListeners: ReadonlyMap<string, number>;
  /** The listener whose connections do not count against the broker's rate. */
  readonly protectedListener: string | undefined;
}

/** Counts new connections against the rates of the broker, their listeners and their addresses (KIP-612). */
export class ConnectionRates {
  limits: CreationRates;
  readonly #windows: SampleWindows;
  readonly #broker: QuotaRate;
  readonly #listeners = new Map<string, QuotaRate>();
  readonly #addresses: Sensors<QuotaRate>;
  /** `connection_creation_rate` by address. The null key holds the default. */
  #addressLimits: ReadonlyMap<string | null, number> = new Map();

  constructor(windows: SampleWindows, limits: CreationRates) {
    this.limits = limits;
    this.#windows = windows;
    this.#broker = new QuotaRate(windows);
    this.#addresses = new Sensors(() => new QuotaRate(windows));
  }

  setAddressLimits(limits: ReadonlyMap<string | null, number>): void {
    this.#addressLimits = limits;
  }

  /**
   * Counts a connection, and returns how long the listener must wait before accepting it: at most one window.
   */
  listenerDelayMs(listenerName: string, nowMs: number): number {
    const { ofBroker, ofListeners, protectedListener } = this.limits;
    const ownMs = this.#count(
      this.#ofListener(listenerName),
      ofListeners.get(listenerName) ?? ofBroker,
      nowMs,
    );
    return listenerName === protectedListener
      ? ownMs
      : Math.max(ownMs, this.#count(this.#broker, ofBroker, nowMs));
  }

  /**
   * Counts a connection against its address. A nonzero result is the delay after which to close it; it then
   * counts against no rate.
   */
  addressDelayMs(listenerName: string, address: string, nowMs: number): number {
    const limit = this.#addressLimits.get(address) ?? this.#addressLimits.get(null) ?? UNLIMITED;
    if (limit === UNLIMITED) return 0;
    const rate = this.#addresses.of(address, nowMs);
    const delayMs = this.#count(rate, limit, nowMs);
    if (delayMs === 0) return 0;
    rate.record(-1, nowMs);
    this.#ofListener(listenerName).record(-1, nowMs);
    if (listenerName !== this.limits.protectedListener) this.#broker.record(-1, nowMs);
    return delayMs;
  }

  forgetListener(listenerName: string): void {
    this.#listeners.delete(listenerName);
  }

  #ofListener(listenerName: string): QuotaRate {
    const rate = this.#listeners.get(listenerName) ?? new QuotaRate(this.#windows);
    this.#listeners.set(listenerName, rate);
    return rate;
  }

  #count(rate: QuotaRate, limit: number, nowMs: number): number {
    rate.record(1, nowMs);
    return Math.min(rate.excessMs(limit, nowMs), this.#windows.windowMs);
  }
}
