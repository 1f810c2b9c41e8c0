import { unlessAborted } from '../../base/unless-aborted.ts';

/** How long records that are under way may still take when a command is told to end. */
const CLOSE_TIMEOUT_MS = 2000;

/** What is needed of a producer here. */
interface Closeable {
  flush(): Promise<void>;
  close(options?: { readonly timeoutMs?: number }): Promise<void>;
}

/** Pieces of standard input until its end, or until the signal is aborted. */
export async function* inputUntil(signal: AbortSignal): AsyncGenerator<Buffer> {
  const end = () => process.stdin.destroy();
  signal.addEventListener('abort', end, { once: true });
  try {
    if (!signal.aborted) for await (const chunk of process.stdin) yield chunk as Buffer;
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    signal.removeEventListener('abort', end);
  }
}

/** Resolves as `promise` does, or when the signal is aborted: nothing that cannot end is waited for then. */
export async function orAborted(promise: Promise<void>, signal: AbortSignal): Promise<void> {
  try {
    await unlessAborted(promise, signal);
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

/** Sends what is left and closes. After the signal that takes no longer than {@link CLOSE_TIMEOUT_MS}; what is left then fails. */
export async function closeProducer(producer: Closeable, signal: AbortSignal): Promise<void> {
  await orAborted(producer.flush(), signal);
  await producer.close(signal.aborted ? { timeoutMs: CLOSE_TIMEOUT_MS } : {});
}
