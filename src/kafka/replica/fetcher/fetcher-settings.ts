import type { EventRecorder } from '../../../events/event.ts';
import type { LogCheckpoints } from '../../log/log-checkpoints.ts';
import type { ReplicaQuota } from '../../quota/replication-quota.ts';
import type { ReplicationProtocol } from './leader-port.ts';

export interface FetcherSettings {
  readonly brokerId: number;
  /** This broker's epoch (KIP-903). */
  readonly brokerEpoch: () => number;
  readonly protocol: ReplicationProtocol;
  /** `replica.fetch.wait.max.ms` */
  readonly waitMaxMs: number;
  /** `replica.fetch.min.bytes` */
  readonly minBytes: number;
  /** `replica.fetch.max.bytes`, per partition. */
  readonly maxBytes: number;
  /** `replica.fetch.response.max.bytes` */
  readonly responseMaxBytes: number;
  /** `replica.fetch.backoff.ms` */
  readonly backoffMs: number;
  readonly quota: ReplicaQuota;
  readonly checkpoints: LogCheckpoints;
  readonly events: EventRecorder;
}
