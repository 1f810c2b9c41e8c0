export interface CloseOptions {
  /** How long committing and leaving may take. Default 30 s. */
  readonly timeoutMs?: number;
  /** Whether a member leaves its group. Default: static members stay (KIP-1092). */
  readonly leaveGroup?: boolean;
  /** False leaves out the last automatic commit: what was read since the one before comes again. Default true. */
  readonly commit?: boolean;
}

export const DEFAULT_CLOSE_TIMEOUT_MS = 30_000;
