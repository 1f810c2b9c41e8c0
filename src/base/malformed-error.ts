/**
 * Thrown by readers and codecs for malicious or corrupt input. A server handles it by closing the connection
 * or returning a protocol error, never by crashing.
 */
export class MalformedError extends Error {
  override name = 'MalformedError';
}

/** Resolves to null if the data is malformed. For callers that have a safe default. */
export async function unlessMalformed<T>(reading: Promise<T>): Promise<T | null> {
  try {
    return await reading;
  } catch (error) {
    if (error instanceof MalformedError) return null;
    throw error;
  }
}
