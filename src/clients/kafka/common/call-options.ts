/** Options of every admin call. */
export interface CallOptions {
  /** Maximum duration of the call, including retries. Default `apiTimeoutMs`. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}
