import { RESERVE_SETTING } from '../../base/disk-reserve.ts';
import { TOO_FEW_REPLICAS } from '../../clients/kafka/cluster/wait-causes.ts';
import { BrokerError, KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { Env } from '../../env/env.ts';
import type { Timer } from '../../env/timers.ts';
import { AUTO_CREATION_REMEDY } from '../common/sending.ts';
import type { Output } from './output.ts';

const STALL_CHECK_MS = 250;

/** Whether the producer gave up without learning that the record was rejected. */
function isUncertain(error: unknown): boolean {
  if (!(error instanceof KafkaError)) return false;
  return error.retriable || error.code === 'CLOSED' || error.code === 'UNKNOWN_SERVER_ERROR';
}

/** Counts the records of `produce`, and explains those that wait or fail. `where` is a prefix such as `line 3: `. */
export class ProduceOutcomes {
  sent = 0;
  /** Includes the records that may have been written. */
  failed = 0;
  private readonly output: Pick<Output, 'warn'>;
  private readonly warnedCodes = new Set<string>();
  /** The reason of each partition's last retry, until it acknowledges a record. */
  private readonly refusals = new Map<number | undefined, string>();
  private started = 0;
  private uncertain = 0;
  private firstFailed: { readonly index: number; readonly where: string } | undefined;
  private lastWhere = '';

  constructor(output: Pick<Output, 'warn'>) {
    this.output = output;
  }

  /** Returns the record's index. */
  start(where = ''): number {
    this.lastWhere = where;
    return this.started++;
  }

  acknowledge(partition: number): void {
    this.sent++;
    if (this.refusals.size > 0) this.refusals.delete(partition);
  }

  fail(error: unknown, where: string, index: number): void {
    this.failed++;
    if (isUncertain(error)) this.uncertain++;
    if (this.firstFailed === undefined || index < this.firstFailed.index) this.firstFailed = { index, where };
  }

  /**
   * Warns once of each refusal that needs an operator, and returns whether it has warned now. Other retries, as after a
   * leader change, are routine.
   */
  retry({ code, message, partition, subject }: BrokerError): boolean {
    // A full leader that may hand over responds as after a leader change, but gives its reason.
    const isOfDisk = code === 'KAFKA_STORAGE_ERROR' || message.includes(RESERVE_SETTING);
    if (!isOfDisk && !code.startsWith('NOT_ENOUGH_REPLICAS')) return false;
    this.refusals.set(partition, message);
    if (this.warnedCodes.has(code)) return false;
    const text = isOfDisk ? message : `${subject}: ${TOO_FEW_REPLICAS} (${code})`;
    this.output.warn(`${text}. Retrying`);
    this.warnedCodes.add(code);
    return true;
  }

  /** A suffix for an error that does not have the broker's reason. */
  causeOf(error: unknown): string {
    if (error instanceof BrokerError && error.code === 'INVALID_REPLICATION_FACTOR')
      return `; ${AUTO_CREATION_REMEDY}`;
    const [reason] = this.refusals.values();
    if (reason === undefined || error instanceof BrokerError || !isUncertain(error)) return '';
    return `; retried after ${reason}`;
  }

  /** Warns once if no pending record completes for `timeoutMs`. Failing would lose records that a retry can deliver. */
  watch({ clock, timers }: Env, timeoutMs: number): Timer {
    let completed = 0;
    let sinceMs: number | undefined;
    const timer = timers.every(STALL_CHECK_MS, () => {
      if (completed !== this.sent + this.failed) sinceMs = undefined;
      completed = this.sent + this.failed;
      if (completed === this.started) return;
      sinceMs ??= clock.monotonicMs();
      if (clock.monotonicMs() - sinceMs <= timeoutMs) return;
      timer.cancel();
      this.output.warn(
        `no record was acknowledged for ${timeoutMs} ms, but --timeout limits only the wait for metadata and buffer space: to limit retries, set delivery.timeout.ms and request.timeout.ms with -X`,
      );
    });
    return timer;
  }

  summary(topic: string): string {
    return `sent ${this.sent} records to ${topic}${this.failed > 0 ? `, ${this.failed} failed` : ''}`;
  }

  /** Also says where an import can be resumed. */
  importSummary(topic: string): string {
    const { sent, failed, uncertain, firstFailed } = this;
    if (firstFailed === undefined || (uncertain === 0 && sent === firstFailed.index))
      return this.summary(topic);
    const counts = [`sent ${sent} records to ${topic}`];
    if (failed > uncertain) counts.push(`${failed - uncertain} failed`);
    if (uncertain > 0) counts.push(`${uncertain} unacknowledged`);
    const [first, last] = [firstFailed.where, this.lastWhere].map((where) => where.replace(/: $/, ''));
    return `${counts.join(', ')}; all records before ${first} were written, those from there to ${last} may have been written, and no later one was sent`;
  }
}
