import type { Env } from '../../../../env/env.ts';
import type { LogManager } from '../../../log/log-manager.ts';
import type { ZkStores } from '../../../zk/stores.ts';

export interface RepairDependencies {
  readonly env: Env;
  readonly brokerId: number;
  readonly logs: LogManager;
  readonly stores: ZkStores;
}
