import { unlessAborted } from '../../base/abort.ts';

/** Time allowed for in-flight records after a command is interrupted. */
const CLOSE_TIMEOUT_MS = 2000;

/** Explains INVALID_REPLICATION_FACTOR, which a producer gets only from automatic topic creation. */
export const AUTO_CREATION_REMEDY =
  'the topic cannot be created automatically: start more brokers, lower their default.replication.factor, or create the topic with fewer replicas';

/** The producer methods used here. */
interface Closeable {
  flush(): Promise<void>;
  close(options?: { readonly timeoutMs?: number }): Promise<void>;
}

/** Settles like `promise`, but resolves early if the signal is aborted. */
export async function orAborted(promise: Promise<void>, signal: AbortSignal): Promise<void> {
  try {
    await unlessAborted(promise, signal);
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

/**
 * Flushes and closes a producer. After an abort it waits at most {@link CLOSE_TIMEOUT_MS}, and then unsent
 * records fail.
 */
export async function closeProducer(producer: Closeable, signal: AbortSignal): Promise<void> {
  await orAborted(producer.flush(), signal);
  await producer.close(signal.aborted ? { timeoutMs: CLOSE_TIMEOUT_MS } : {});
}
