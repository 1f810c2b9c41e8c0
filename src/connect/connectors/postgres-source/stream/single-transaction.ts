import type { SourceContext } from '../../../core/connector.ts';
import { TRANSACTION_TIMEOUT } from '../settings/config.ts';

/** Keeps the first snapshot in one Kafka transaction, for `snapshot.single.transaction`. */
export class SingleTransaction {
  private readonly context: SourceContext;
  private startedAtMs: number | undefined;

  constructor(context: SourceContext) {
    this.context = context;
  }

  /** Fails before the broker aborts the transaction, after which the task would repeat the snapshot forever. */
  keepOpen(): void {
    const { env, settings } = this.context;
    const { key, defaultMs } = TRANSACTION_TIMEOUT;
    const timeoutMs = Number(settings[key] ?? defaultMs);
    this.startedAtMs ??= env.clock.monotonicMs();
    this.context.keepTransactionOpen();
    if (env.clock.monotonicMs() - this.startedAtMs < 0.9 * timeoutMs) return;
    throw new Error(
      `The snapshot does not fit in one Kafka transaction of ${timeoutMs} ms. ` +
        `Raise ${key} and the brokers' transaction.max.timeout.ms, or set snapshot.single.transaction=false.`,
    );
  }
}
