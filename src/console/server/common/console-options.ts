import type { ClusterEvent } from '../../../events/event.ts';
import type { Calls } from '../../api/call.ts';
import type { ClusterAddresses } from './clusters.ts';

export interface ConsoleOptions extends ClusterAddresses {
  readonly host: string;
  /** 0 picks a free port. */
  readonly port: number;
  /**
   * The token that every call must present. Without one, only requests for a loopback host name are accepted.
   */
  readonly token?: string | undefined;
  readonly isReadOnly?: boolean | undefined;
  /** The additional calls of `streamkeeper lab`, and a handler for each. */
  readonly lab?: {
    readonly calls: Calls;
    readonly handlers: object;
    /** The timeline's events, oldest first. They replace those that the console would read from the servers. */
    readonly events?: () => readonly ClusterEvent[];
  };
}
