import type { ConsumerRecord } from '../consumer/consumer-record.ts';
import { KafkaError } from '../kafka-error.ts';
import type { Origin } from './leases.ts';

/** Records that came together. */
export interface Parcel<K, V> {
  readonly origin: Origin;
  /** Their locks hold so long, on the monotonic clock, at least. */
  expiresAtMs: number;
  /** The broker is being asked for more time: none is handed out until it has answered. */
  isRenewing: boolean;
  /** The offsets of its records while deserializers work on them: it has no `items` until then. */
  parsing: readonly number[] | undefined;
  items: readonly (ConsumerRecord<K, V> | KafkaError)[];
  next: number;
}

interface InboxHooks {
  /** Whether records may still be this member's. */
  isHeld(origin: Origin): boolean;
  /** Records have waited for longer than their locks hold: they are delivered again, to whomever. */
  onLate(): void;
}

/** What has been acquired and waits to be handed out, in the order in which it came. */
export class Inbox<K, V> {
  readonly parcels: Parcel<K, V>[] = [];
  private readonly hooks: InboxHooks;

  constructor(hooks: InboxHooks) {
    this.hooks = hooks;
  }

  get isEmpty(): boolean {
    return this.parcels.length === 0;
  }

  /** Their locks hold until `expiresAtMs` on the monotonic clock, at least. */
  put(origin: Origin, items: readonly (ConsumerRecord<K, V> | KafkaError)[], expiresAtMs: number): void {
    if (items.length === 0) return;
    this.parcels.push({ origin, expiresAtMs, isRenewing: false, parsing: undefined, items, next: 0 });
  }

  /** Keeps the place of records that are not deserialized yet. */
  reserve(origin: Origin, parsing: readonly number[], expiresAtMs: number): Parcel<K, V> {
    const parcel = { origin, expiresAtMs, isRenewing: false, parsing, items: [], next: 0 };
    this.parcels.push(parcel);
    return parcel;
  }

  /**
   * Hands out up to `max` records to `give`. Stops before an error, and throws it when it comes first. Records whose
   * locks or sessions may have ended are left to those whom the broker has given them to meanwhile.
   */
  take(
    max: number,
    nowMs: number,
    give: (record: ConsumerRecord<K, V>, origin: Origin) => void,
  ): ConsumerRecord<K, V>[] {
    const taken: ConsumerRecord<K, V>[] = [];
    while (taken.length < max) {
      const parcel = this.parcels[0];
      if (parcel === undefined || parcel.isRenewing) break;
      const item = parcel.items[parcel.next];
      const isHeld = this.hooks.isHeld(parcel.origin);
      if (parcel.parsing !== undefined && parcel.expiresAtMs > nowMs && isHeld) break;
      if (item === undefined || parcel.expiresAtMs <= nowMs || !isHeld) {
        if (item !== undefined && isHeld) this.hooks.onLate();
        this.parcels.shift();
        continue;
      }
      if (item instanceof KafkaError && taken.length > 0) break;
      parcel.next++;
      if (parcel.next === parcel.items.length) this.parcels.shift();
      if (item instanceof KafkaError) throw item;
      give(item, parcel.origin);
      taken.push(item);
    }
    return taken;
  }
}
