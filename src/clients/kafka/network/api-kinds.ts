/**
 * Requests that a broker may delay for a long time. It reads the next request only after responding, and the
 * SASL session may have expired by then.
 */
export const LONG_RUNNING_APIS: ReadonlySet<string> = new Set([
  'Fetch',
  'ShareFetch',
  'JoinGroup',
  'SyncGroup',
]);
/** Requests that a broker serves from its memory, also while it is unable to serve any other. */
export const CACHED_APIS: ReadonlySet<string> = new Set(['ApiVersions', 'Metadata']);

export function isFetch(apiName: string): boolean {
  return apiName === 'Fetch' || apiName === 'ShareFetch';
}
