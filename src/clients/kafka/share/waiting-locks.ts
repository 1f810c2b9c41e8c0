import type { Env } from '../../../env/env.ts';
import type { Timer } from '../../../env/timers.ts';
import { KafkaError } from '../kafka-error.ts';
import { Acknowledgements } from './acknowledgements.ts';
import type { Inbox, Parcel } from './inbox.ts';

interface WaitingLocksOptions<K, V> {
  readonly env: Env;
  readonly inbox: Inbox<K, V>;
  /** How long a lock holds from when it was asked for. */
  readonly lockTimeoutMs: () => number;
  /** Whether somebody is going to take what waits: it is for others otherwise. */
  readonly isWanted: () => boolean;
  readonly send: (renewal: Acknowledgements) => void;
  /** Records may be handed out again. */
  readonly onAnswer: () => void;
}

/**
 * Has the locks of records that wait here begin anew before they run out. A fetch may bring more than can be dealt with
 * in time; each time that a lock runs out counts as a delivery, and after a few the broker gives the record to nobody.
 */
export class WaitingLocks<K, V> {
  private readonly options: WaitingLocksOptions<K, V>;
  private timer: Timer | undefined;
  private isServed = true;

  constructor(options: WaitingLocksOptions<K, V>) {
    this.options = options;
  }

  /** Looks when half of the time of what waits is over. */
  watch(): void {
    const { env, inbox, lockTimeoutMs } = this.options;
    if (this.timer !== undefined || !this.isServed) return;
    const waiting = inbox.parcels.filter(({ isRenewing }) => !isRenewing);
    if (waiting.length === 0) return;
    const dueMs = Math.min(...waiting.map(({ expiresAtMs }) => expiresAtMs)) - lockTimeoutMs() / 2;
    const renew = (): void => {
      this.timer = undefined;
      this.renew();
    };
    const delayMs = Math.max(1, Math.ceil(dueMs - env.clock.monotonicMs()));
    this.timer = env.timers.after(delayMs, renew, { inBackground: true });
  }

  close(): void {
    this.isServed = false;
    this.timer?.cancel();
  }

  private renew(): void {
    const { env, inbox, lockTimeoutMs, isWanted } = this.options;
    if (!isWanted()) return;
    const nowMs = env.clock.monotonicMs();
    for (const parcel of inbox.parcels) {
      const leftMs = parcel.expiresAtMs - nowMs;
      if (!parcel.isRenewing && leftMs > 0 && leftMs <= lockTimeoutMs() / 2)
        void this.renewOne(parcel, nowMs);
    }
    this.watch();
  }

  private async renewOne(parcel: Parcel<K, V>, nowMs: number): Promise<void> {
    const { lockTimeoutMs, send, onAnswer } = this.options;
    const { partition, nodeId, generation } = parcel.origin;
    const renewal = new Acknowledgements(partition, nodeId, generation);
    for (const offset of parcel.parsing ?? []) renewal.add(offset, 'renew');
    for (const item of parcel.items.slice(parcel.next))
      if (!(item instanceof KafkaError)) renewal.add(item.offset, 'renew');
    if (renewal.isEmpty) return;
    parcel.isRenewing = true;
    send(renewal);
    const error = await renewal.settled;
    parcel.isRenewing = false;
    if (error === undefined) parcel.expiresAtMs = nowMs + lockTimeoutMs();
    // A broker before 4.2 does not know it: what waits for too long falls away.
    else if (error.code === 'UNSUPPORTED') this.isServed = false;
    onAnswer();
    this.watch();
  }
}
