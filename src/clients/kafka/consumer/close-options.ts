export interface CloseOptions {
  /** Maximum time for committing and leaving the group. Default 30 s. */
  readonly timeoutMs?: number;
  /** Whether to leave the group. Default: dynamic members leave and static members stay (KIP-1092). */
  readonly leaveGroup?: boolean;
  /**
   * False skips the final auto-commit, so records read since the previous commit are redelivered. Default
   * true.
   */
  readonly commit?: boolean;
}

export const DEFAULT_CLOSE_TIMEOUT_MS = 30_000;
