/**
 * Thrown by readers and codecs for malicious or corrupt input. A server handles it by closing the connection
 * or returning a protocol error, never by crashing.
 */
export class MalformedError extends Error {
  override name = 'MalformedError';
}
