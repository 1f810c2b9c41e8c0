import { createReadStream } from 'node:fs';

/** Yields chunks of a file until it ends or the signal is aborted. Unlike a `Disk`, it also reads a named pipe. */
export async function* fileChunks(path: string, signal: AbortSignal): AsyncGenerator<Buffer> {
  try {
    if (!signal.aborted) for await (const chunk of createReadStream(path, { signal })) yield chunk as Buffer;
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}
