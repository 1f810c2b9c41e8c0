import { Summary, SummarySet } from '../../base/summary.ts';
import type { Clock } from '../../env/clock.ts';
import type { TxnHeader } from '../../wire/zookeeper/txn.ts';

/**
 * Leader and learner metrics (ServerMetrics of 3.9), in milliseconds, kept across terms. As in Apache,
 * transaction latencies start at the leader's wall-clock time, so they include clock skew.
 */
export class ZabMetrics {
  // Leader
  proposals = 0;
  readonly quorumAckMs = new Summary({ detailed: true });
  /** By the id of the acknowledging server. */
  readonly ackMs = new SummarySet();
  diffs = 0;
  snaps = 0;
  revalidations = 0;
  /** Number of concurrent learner syncs, sampled when one starts or ends. */
  readonly inflightDiffs = new Summary();
  readonly inflightSnaps = new Summary();
  // Learner
  proposalsReceived = 0;
  commitsReceived = 0;
  readonly proposalMs = new Summary({ detailed: true });
  readonly commitMs = new Summary({ detailed: true });
  /** From LEADERINFO to UPTODATE. */
  readonly followerSyncMs = new Summary();
  readonly observerSyncMs = new Summary();
  // Leader and learner
  /** Time until a transaction is durable on this server. */
  readonly ackCreationMs = new Summary({ detailed: true });
  private readonly inFlight = { DIFF: 0, SNAP: 0 };
  private readonly clock: Clock;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Records the age of a transaction, unless clock skew makes it negative. */
  age(summary: Summary, { time }: Pick<TxnHeader, 'time'>): void {
    const ageMs = this.clock.nowMs() - time;
    if (ageMs >= 0) summary.add(ageMs);
  }

  monotonicMs(): number {
    return this.clock.monotonicMs();
  }

  /** Records the start of a learner sync. Call the returned function once when it ends. */
  syncBegins(type: 'DIFF' | 'TRUNC' | 'SNAP'): () => void {
    const kind = type === 'SNAP' ? 'SNAP' : 'DIFF';
    if (kind === 'SNAP') this.snaps++;
    else this.diffs++;
    this.inFlight[kind]++;
    this.recordInFlight(kind);
    return () => {
      this.inFlight[kind]--;
      this.recordInFlight(kind);
    };
  }

  private recordInFlight(kind: 'DIFF' | 'SNAP'): void {
    (kind === 'SNAP' ? this.inflightSnaps : this.inflightDiffs).add(this.inFlight[kind]);
  }

  /** `srst` */
  reset(): void {
    this.proposals = 0;
    this.diffs = 0;
    this.snaps = 0;
    this.revalidations = 0;
    this.proposalsReceived = 0;
    this.commitsReceived = 0;
    this.ackMs.reset();
    const { quorumAckMs, inflightDiffs, inflightSnaps, proposalMs, commitMs } = this;
    for (const summary of [quorumAckMs, inflightDiffs, inflightSnaps, proposalMs, commitMs]) summary.reset();
    for (const summary of [this.followerSyncMs, this.observerSyncMs, this.ackCreationMs]) summary.reset();
  }
}
