import type { Env } from '../../../../src/env/env.ts';
import { APACHE_DURABILITY } from '../../../../src/kafka/config/apache-defaults.ts';
import { ClusterSimulation, type Servers } from '../../../support/kafka/cluster-simulation.ts';
import { CLUSTERS, DIRECTORIES, type DiskCell, VOLUMES, type VolumeKind } from './conditions.ts';
import { LimitedVolume } from './limited-volume.ts';

/** A cluster on the volumes of a cell. */
export class Site {
  readonly cluster: ClusterSimulation;
  /** By broker id. */
  readonly volumes = new Map<number, LimitedVolume>();
  exits = 0;

  constructor(cell: DiskCell, servers: Servers, seed: number) {
    const { ids, limited, isShared } = CLUSTERS[cell.cluster];
    const { logDirs, mount } = DIRECTORIES[cell.directories];
    const shared = isShared ? createVolume(VOLUMES[cell.volume]) : undefined;
    for (const id of limited) this.volumes.set(id, shared ?? createVolume(VOLUMES[cell.volume]));
    const minIsr = String(Math.min(2, ids.length));
    const settings = {
      ...APACHE_DURABILITY,
      'log.dirs': logDirs,
      ...(cell.freed === 'by compaction' && { 'log.cleaner.backoff.ms': '1000' }),
      'min.insync.replicas': minIsr,
      'offsets.topic.num.partitions': '3',
      'offsets.topic.replication.factor': String(ids.length),
      'transaction.state.log.num.partitions': '1',
      'transaction.state.log.min.isr': minIsr,
      'transaction.state.log.replication.factor': String(ids.length),
    };
    const envOf = (env: Env, id: number): Env =>
      this.volumes.get(id)?.mount(env, this.cluster.host(id), mount) ?? env;
    this.cluster = new ClusterSimulation(seed, settings, {
      ...servers,
      startBroker: (env, config, options) =>
        servers.startBroker(envOf(env, config.brokerId), config, options),
      startZooKeeperServer: (env, ...rest) =>
        servers.startZooKeeperServer(
          shared?.mount(env, this.cluster.sim.host('zk'), '/zookeeper') ?? env,
          ...rest,
        ),
    });
  }

  async start(id: number): Promise<void> {
    const { cluster } = this;
    await new Promise<void>((resolve) => {
      let hasExited = false;
      const exit = (): void => {
        if (hasExited) return;
        hasExited = true;
        this.exits += 1;
        cluster.sim.schedule(0, 'a broker exits', () => resolve(cluster.kill(id)));
      };
      cluster.startBroker(id, {}, { onFatal: exit }).then(() => hasExited || resolve(), exit);
    });
  }
}

function createVolume({ totalBytes, freeBytes, report }: VolumeKind): LimitedVolume {
  const volume = new LimitedVolume(totalBytes);
  volume.leave(freeBytes);
  if (report !== undefined) volume.report = report;
  return volume;
}
