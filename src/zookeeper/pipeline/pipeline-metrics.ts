import { Summary } from '../../base/summary.ts';
import { topNamespace } from '../tree/path.ts';

const MAX_NAMESPACES = 100;
const MAX_NAMESPACE_LENGTH = 255;
/** No child of the root has this name. */
const OTHER_NAMESPACES = '/';

/**
 * Bytes by top-level path component. Clients choose the names, so those beyond a limit share one entry.
 * Apache has no limit.
 */
class NamespaceBytes {
  readonly byNamespace = new Map<string, Summary>();

  add(path: string, bytes: number): void {
    const namespace = topNamespace(path);
    if (namespace === undefined) return;
    (this.byNamespace.get(namespace) ?? this.first(namespace)).add(path.length + bytes);
  }

  private first(namespace: string): Summary {
    const fits = this.byNamespace.size < MAX_NAMESPACES && namespace.length <= MAX_NAMESPACE_LENGTH;
    const key = fits ? namespace : OTHER_NAMESPACES;
    const summary = this.byNamespace.get(key) ?? new Summary();
    this.byNamespace.set(key, summary);
    return summary;
  }
}

/** Metrics of the request pipeline's stages (ServerMetrics of 3.9). Times are in milliseconds. */
export class PipelineMetrics {
  /** Number of writes prepared, and the time from arrival to preparation. */
  prepRequests = 0;
  readonly prepQueueMs = new Summary({ detailed: true });
  /** Time to prepare any transaction, and to prepare a closeSession. */
  readonly prepMs = new Summary();
  readonly closeSessionPrepMs = new Summary({ detailed: true });
  /** Number of node changes prepared, and number applied to the tree. */
  changesQueued = 0;
  changesRemoved = 0;
  /** Number of transactions submitted to the log. */
  syncRequests = 0;
  /** Length of the log queue, sampled on each append. */
  readonly syncQueueSize = new Summary();
  /** Time a transaction is queued, time to write and sync a group, and their sum. */
  readonly syncQueueMs = new Summary({ detailed: true });
  readonly syncFlushMs = new Summary({ detailed: true });
  readonly syncQueueAndFlushMs = new Summary({ detailed: true });
  /** Time to append a group, excluding the sync. */
  readonly syncProcessMs = new Summary();
  /**
   * Time from a write's arrival to its commit, and from a read's arrival to its execution (0 if it did not
   * wait).
   */
  readonly writeCommitMs = new Summary({ detailed: true });
  readonly readCommitMs = new Summary({ detailed: true });
  /** Number of local writes and reads waiting for a commit, sampled at each commit. */
  readonly writesWaiting = new Summary();
  readonly readsWaiting = new Summary();
  /**
   * Time to apply a transaction including the reads it unblocks, the same without those reads, and time per
   * read.
   */
  readonly commitMs = new Summary();
  readonly writeFinalMs = new Summary({ detailed: true });
  readonly readFinalMs = new Summary({ detailed: true });
  /**
   * Length of a session's queue, sampled when a request is queued, and the number of sessions with a queue.
   */
  readonly sessionQueue = new Summary();
  readonly pendingSessions = new Summary();
  /** Per committed local write: the number of reads unblocked, and 1 if the session's queue is now empty. */
  readonly readsAfterWrite = new Summary();
  readonly sessionsDrained = new Summary();
  /**
   * Time from a transaction's creation, by the leader's clock, until this server applies it while serving.
   */
  readonly propagationMs = new Summary({ detailed: true });
  readonly readBytes = new NamespaceBytes();
  readonly writtenBytes = new NamespaceBytes();

  /** `srst` */
  reset(): void {
    this.prepRequests = 0;
    this.changesQueued = 0;
    this.changesRemoved = 0;
    this.syncRequests = 0;
    this.readBytes.byNamespace.clear();
    this.writtenBytes.byNamespace.clear();
    for (const value of Object.values(this)) if (value instanceof Summary) value.reset();
  }
}
