import { errorMessage } from '../../base/error-message.ts';
import { MalformedError } from '../../base/malformed-error.ts';
import type { Env } from '../../env/env.ts';
import type { ThreadPool } from '../../env/threads.ts';
import { BatchField, batchAt, COMPRESSION_MASK } from '../../wire/kafka/records/batch.ts';
import { type BatchSummary, summarizeBatches, summaryAt } from './batch-summaries.ts';
import type { TopicSettings } from './topic-settings.ts';

/** A job is sent when it reaches one of these sizes, or when the requests at hand have been read. */
const FULL_JOB_BYTES = 256 * 1024;
const FULL_JOB_BATCHES = 256;
/** Covers the default `max.message.bytes`. A larger batch is unlikely to be decompressed in one step. */
const MAX_BATCH_BYTES = 1024 * 1024 + 12;

interface Job {
  readonly batches: Buffer[];
  bytes: number;
  readonly summaries: Promise<Float64Array | undefined>;
  readonly resolve: (summaries: Promise<Float64Array | undefined>) => void;
}

/** Sends copies of compressed batches to other threads, many in each job, to be decompressed and scanned. */
export class ValidationThreads {
  private readonly pool: ThreadPool<Float64Array> | undefined;
  private readonly settingsFor: (topic: string) => TopicSettings;
  private unsent: Job | undefined;

  constructor(
    { threads, log }: Pick<Env, 'threads' | 'log'>,
    settingsFor: (topic: string) => TopicSettings,
    maxThreads?: number,
  ) {
    this.settingsFor = settingsFor;
    this.pool = threads?.pool({ bundle: 'validation-worker', maxThreads, run: summarizeBatches }, (error) =>
      log.warn(
        'A validation thread failed. Until a restart, the main thread validates all compressed batches',
        {
          error: errorMessage(error),
        },
      ),
    );
  }

  /** Accepts arbitrary bytes. Returns undefined if no thread takes them. Never rejects. */
  summarize(topic: string, records: Buffer, isBusy: boolean): Promise<BatchSummary | undefined> | undefined {
    if (this.pool === undefined || !isSmallAndCompressed(records)) return undefined;
    if (this.unsent === undefined && !this.pool.accepts(isBusy)) return undefined;
    if (!this.isStoredAsSent(topic, records)) return undefined;
    const job = this.unsent ?? this.newJob();
    const index = job.batches.push(records) - 1;
    job.bytes += records.length;
    if (job.bytes >= FULL_JOB_BYTES || job.batches.length === FULL_JOB_BATCHES) this.send(job);
    return job.summaries.then((summaries) => summaries && summaryAt(summaries, index));
  }

  close(): void {
    this.pool?.close();
  }

  /** Whether this is one whole batch that needs no recompression, for which a summary is not enough. */
  private isStoredAsSent(topic: string, records: Buffer): boolean {
    const { compressionType } = this.settingsFor(topic);
    try {
      const batch = batchAt(records, 0);
      if (batch?.sizeInBytes !== records.length) return false;
      return compressionType === 'producer' || compressionType === batch.compression;
    } catch (error) {
      // Validation reports it.
      if (error instanceof MalformedError) return false;
      throw error;
    }
  }

  private newJob(): Job {
    let resolve: Job['resolve'] = () => undefined;
    const summaries = new Promise<Float64Array | undefined>((settle) => {
      resolve = settle;
    });
    const job = { batches: [], bytes: 0, summaries, resolve };
    this.unsent = job;
    void Promise.resolve().then(() => this.send(job));
    return job;
  }

  private send(job: Job): void {
    if (this.unsent !== job || this.pool === undefined) return;
    this.unsent = undefined;
    const input = Buffer.allocUnsafeSlow(job.bytes);
    let at = 0;
    for (const batch of job.batches) at += batch.copy(input, at);
    job.resolve(this.pool.run(input));
  }
}

function isSmallAndCompressed(records: Buffer): boolean {
  if (records[BatchField.magic] !== 2 || records.length > MAX_BATCH_BYTES) return false;
  return ((records[BatchField.attributes + 1] ?? 0) & COMPRESSION_MASK) !== 0;
}
