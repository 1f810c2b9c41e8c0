import type { ClusterImage } from '../kafka/metadata/cluster-image.ts';
import type { Era } from './cluster-generation.ts';
import { refuseUnknown } from './common/checks.ts';
import { SERVERS_PATIENCE } from './common/inspector.ts';
import type { MachineName } from './common/machines.ts';

/** One server of a cluster. It keeps its port and its data through all stops. */
export abstract class TestServer {
  readonly id: number;
  /** `host:port` */
  readonly address: string;
  /** @internal */
  protected readonly era: () => Era;
  /** @internal */
  protected readonly name: MachineName;

  /** @internal */
  constructor(era: () => Era, name: MachineName) {
    const { nodes } = era();
    // Refuses an id that there is not.
    nodes.isRunning(name);
    this.id = name.id;
    this.address = nodes.blueprint.addressOf(name);
    this.era = era;
    this.name = name;
  }

  get isRunning(): boolean {
    return this.era().nodes.isRunning(this.name);
  }

  abstract start(): Promise<void>;

  /** In good order, as after SIGTERM. */
  abstract stop(): Promise<void>;

  async restart(): Promise<void> {
    await this.stop();
    await this.start();
  }
}

export interface KillOptions {
  /**
   * With `false` the cluster learns of the death as in production, when the broker's session runs out
   * (`zookeeper.session.timeout.ms`, 18 s). Default: at once.
   */
  readonly noticed?: boolean;
}

export class TestBroker extends TestServer {
  get isController(): boolean {
    return this.isRunning && this.era().inspector.image.controllerId === this.id;
  }

  /** Resolves when all brokers know it, and it has caught up with the leaders of its partitions. */
  async start(): Promise<void> {
    const { nodes, inspector } = this.era();
    const { id } = this;
    await nodes.start(this.name);
    const amiss = (image: ClusterImage): string | undefined => {
      if (image.broker(id) === undefined) return 'not all brokers know of it';
      for (const { partitions } of image.topics()) {
        for (const { topic, partition, leader, replicas, isr } of partitions.values()) {
          const canCatchUp = replicas.includes(leader) && nodes.isRunning({ role: 'broker', id: leader });
          const isAwaited = leader < 0 ? isr.includes(id) : canCatchUp && !isr.includes(id);
          if (isAwaited && replicas.includes(id)) return `it is not in sync with ${topic}-${partition}`;
        }
      }
      return undefined;
    };
    await inspector.agreed(`broker ${id} should be back`, amiss, SERVERS_PATIENCE);
  }

  /** Hands over what it leads, then stops. Resolves when the others know. */
  async stop(): Promise<void> {
    const era = this.era();
    await era.nodes.stop(this.name);
    await this.missed(era);
  }

  /** As `kill -9`. Resolves when others lead in its place, where they can. */
  async kill(options: KillOptions = {}): Promise<void> {
    refuseUnknown('kill', options, ['noticed']);
    const era = this.era();
    era.nodes.kill(this.name);
    if (options.noticed !== false) await this.missed(era);
  }

  private async missed(era: Era): Promise<void> {
    const { nodes, inspector } = era;
    const { id } = this;
    if (!nodes.hasQuorum) return;
    await era.endSessionOf(id);
    const amiss = (image: ClusterImage): string | undefined => {
      const { controllerId } = image;
      // A controller that has died unnoticed tells nobody anything.
      const isHeadless =
        controllerId !== null &&
        controllerId !== id &&
        !nodes.isRunning({ role: 'broker', id: controllerId });
      if (isHeadless && image.broker(controllerId) !== undefined) return undefined;
      if (image.broker(id) !== undefined) return 'not all brokers know';
      const canLead = (each: number) =>
        image.broker(each) !== undefined && nodes.isRunning({ role: 'broker', id: each });
      for (const { partitions } of image.topics()) {
        for (const { topic, partition, leader, isr } of partitions.values()) {
          // A new controller first tells that there is no leader, and then elects one.
          if (leader === id || (leader < 0 && isr.some(canLead)))
            return `no other broker leads ${topic}-${partition}`;
        }
      }
      return undefined;
    };
    await inspector.agreed(`broker ${id} should be missed`, amiss, SERVERS_PATIENCE);
  }
}

export class TestZooKeeper extends TestServer {
  /** Whether it leads its ensemble, or serves alone. */
  get isLeader(): boolean {
    const mode = this.era().nodes.modeOf(this.id);
    return mode === 'leader' || mode === 'standalone';
  }

  /** Resolves when it serves, if enough servers run for that. */
  async start(): Promise<void> {
    const era = this.era();
    await era.nodes.start(this.name);
    await this.settled(era);
  }

  /** Resolves when the others have a leader, if they are enough. */
  async stop(): Promise<void> {
    const era = this.era();
    await era.nodes.stop(this.name);
    await this.settled(era);
  }

  /** As `kill -9`. Resolves when the others have a leader, if they are enough. */
  async kill(): Promise<void> {
    const era = this.era();
    era.nodes.kill(this.name);
    await this.settled(era);
  }

  private settled({ nodes, inspector }: Era): Promise<void> {
    const all = nodes.blueprint.layout.zookeeperIds;
    const look = (): string | undefined => {
      const modes = all
        .filter((id) => nodes.isRunning({ role: 'zookeeper', id }))
        .map((id) => nodes.modeOf(id));
      const isLed = modes.some((mode) => mode === 'leader' || mode === 'standalone');
      const isSettled = modes.length <= all.length / 2 || (isLed && !modes.includes(undefined));
      return isSettled ? undefined : `its servers are ${modes.map((mode) => mode ?? 'looking').join(', ')}`;
    };
    return inspector.waiting.until('ZooKeeper should serve', look, SERVERS_PATIENCE);
  }
}
