import type { ReplayLoad } from './load.ts';
import { coordinatorLoads } from './loads/coordinators.ts';
import { partitionLoads } from './loads/partitions.ts';
import { zookeeperLoads } from './loads/zookeeper.ts';

export const replayLoads: readonly ReplayLoad[] = [...partitionLoads, ...coordinatorLoads, ...zookeeperLoads];
