import type { EventServer } from '../../events/event.ts';
import type { EventCursor } from '../../events/history.ts';

/**
 * Why a server's events were not read. `unsupported`: the server keeps none, because it is Apache's.
 * `refused`: the TLS handshake or the authentication failed.
 */
export interface ReadFailure {
  readonly status: 'unsupported' | 'unreachable' | 'refused';
  readonly error: string;
}

/** One server whose events can be requested. */
export interface EventSource {
  /** The key of its cursor. */
  readonly key: string;
  readonly kind: EventServer['kind'];
  readonly id: number | null;
  /** `host:port` */
  readonly address: string;
  /** Returns the JSON of the next page. */
  request(cursor: EventCursor | null): Promise<string | ReadFailure>;
}

export const UNSUPPORTED: ReadFailure = {
  status: 'unsupported',
  error: "it is Apache's server, which keeps no events; changes are derived while it is watched",
};
