import type { ClusterImage } from '../kafka/metadata/cluster-image.ts';
import type { ClusterGeneration } from './cluster-generation.ts';
import { refuseUnknown } from './common/checks.ts';
import { SERVER_TIMEOUT } from './common/inspector.ts';
import type { MachineName } from './common/machines.ts';

/** One server of a cluster. It keeps its port and its data through all stops. */
export abstract class TestServer {
  readonly id: number;
  /** `host:port` */
  readonly address: string;
  /** @internal */
  protected readonly generation: () => ClusterGeneration;
  /** @internal */
  protected readonly name: MachineName;

  /** @internal */
  constructor(generation: () => ClusterGeneration, name: MachineName) {
    const { nodes } = generation();
    // Refuses an id that there is not.
    nodes.isRunning(name);
    this.id = name.id;
    this.address = nodes.blueprint.addressOf(name);
    this.generation = generation;
    this.name = name;
  }

  get isRunning(): boolean {
    return this.generation().nodes.isRunning(this.name);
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
    return this.isRunning && this.generation().inspector.image.controllerId === this.id;
  }

  /** Resolves when all brokers know it, and it has caught up with the leaders of its partitions. */
  async start(): Promise<void> {
    const { nodes, inspector } = this.generation();
    const { id } = this;
    await nodes.start(this.name);
    const findProblem = (image: ClusterImage): string | undefined => {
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
    await inspector.agreed(`broker ${id} should be back`, findProblem, SERVER_TIMEOUT);
  }

  /** Hands over what it leads, then stops. Resolves when the others know. */
  async stop(): Promise<void> {
    const generation = this.generation();
    await generation.nodes.stop(this.name);
    await this.awaitFailover(generation);
  }

  /** As `kill -9`. Resolves when others lead in its place, where they can. */
  async kill(options: KillOptions = {}): Promise<void> {
    refuseUnknown('kill', options, ['noticed']);
    const generation = this.generation();
    generation.nodes.kill(this.name);
    if (options.noticed !== false) await this.awaitFailover(generation);
  }

  private async awaitFailover(generation: ClusterGeneration): Promise<void> {
    const { nodes, inspector } = generation;
    const { id } = this;
    if (!nodes.hasQuorum) return;
    await generation.endSessionOf(id);
    const findProblem = (image: ClusterImage): string | undefined => {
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
    await inspector.agreed(`broker ${id} should be missed`, findProblem, SERVER_TIMEOUT);
  }
}

export class TestZooKeeper extends TestServer {
  /** Whether it leads its ensemble, or serves alone. */
  get isLeader(): boolean {
    const mode = this.generation().nodes.modeOf(this.id);
    return mode === 'leader' || mode === 'standalone';
  }

  /** Resolves when it serves, if enough servers run for that. */
  async start(): Promise<void> {
    const generation = this.generation();
    await generation.nodes.start(this.name);
    await this.settled(generation);
  }

  /** Resolves when the others have a leader, if they are enough. */
  async stop(): Promise<void> {
    const generation = this.generation();
    await generation.nodes.stop(this.name);
    await this.settled(generation);
  }

  /** As `kill -9`. Resolves when the others have a leader, if they are enough. */
  async kill(): Promise<void> {
    const generation = this.generation();
    generation.nodes.kill(this.name);
    await this.settled(generation);
  }

  private settled({ nodes, inspector }: ClusterGeneration): Promise<void> {
    const all = nodes.blueprint.layout.zookeeperIds;
    const check = (): string | undefined => {
      const modes = all
        .filter((id) => nodes.isRunning({ role: 'zookeeper', id }))
        .map((id) => nodes.modeOf(id));
      const isLed = modes.some((mode) => mode === 'leader' || mode === 'standalone');
      const isSettled = modes.length <= all.length / 2 || (isLed && !modes.includes(undefined));
      return isSettled ? undefined : `its servers are ${modes.map((mode) => mode ?? 'looking').join(', ')}`;
    };
    return inspector.waiting.until('ZooKeeper should serve', check, SERVER_TIMEOUT);
  }
}
