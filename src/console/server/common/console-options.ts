import type { ClusterAddresses } from './clusters.ts';

export interface ConsoleOptions extends ClusterAddresses {
  readonly host: string;
  /** 0 takes a free one. */
  readonly port: number;
  /** What every call has to show. Without one only this machine's own names are answered. */
  readonly token?: string | undefined;
  readonly isReadOnly?: boolean | undefined;
}
