import { Summary } from '../../base/summary.ts';
import { topNamespace } from '../tree/path.ts';

const MAX_NAMESPACES = 100;
const MAX_NAMESPACE_LENGTH = 255;
/** No child of the root has this name. */
const OTHER_NAMESPACES = '/';

/** Bytes by the first name in their paths. Clients choose those, so all beyond a limit count as one; Apache has none. */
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

/** What requests spend on the stages of the pipeline (ServerMetrics of 3.9), in milliseconds. */
export class PipelineMetrics {
  /** Writes that came to be prepared, and how long after their arrival. */
  prepRequests = 0;
  readonly prepQueueMs = new Summary({ detailed: true });
  /** The making of a transaction, and of one that ends a session. */
  readonly prepMs = new Summary();
  readonly closeSessionPrepMs = new Summary({ detailed: true });
  /** Changes of nodes that were prepared, and those of them that have reached the tree. */
  changesQueued = 0;
  changesRemoved = 0;
  /** Transactions given to the log. */
  syncRequests = 0;
  /** How many wait for the log, seen whenever one comes. */
  readonly syncQueueSize = new Summary();
  /** A transaction's wait until it is written; the writing and syncing of a group; both. */
  readonly syncQueueMs = new Summary({ detailed: true });
  readonly syncFlushMs = new Summary({ detailed: true });
  readonly syncQueueAndFlushMs = new Summary({ detailed: true });
  /** The appending of a group, without its sync. */
  readonly syncProcessMs = new Summary();
  /** From the arrival of a write to its commit, and of a read until it goes; 0 where it waits for nothing. */
  readonly writeCommitMs = new Summary({ detailed: true });
  readonly readCommitMs = new Summary({ detailed: true });
  /** Writes and reads of this server's clients that wait for a commit, seen at each commit. */
  readonly writesWaiting = new Summary();
  readonly readsWaiting = new Summary();
  /** Applying a transaction with all answers that this allows; without the reads behind it; answering a read. */
  readonly commitMs = new Summary();
  readonly writeFinalMs = new Summary({ detailed: true });
  readonly readFinalMs = new Summary({ detailed: true });
  /** Requests of a session that wait, seen whenever one comes behind others, and sessions that have such. */
  readonly sessionQueue = new Summary();
  readonly pendingSessions = new Summary();
  /** Of the commit of a client's write: the reads that had waited for it, and 1 if its session has no more that waits. */
  readonly readsAfterWrite = new Summary();
  readonly sessionsDrained = new Summary();
  /** The age of transactions, by the clock of who made them, when they are applied while this server serves. */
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
