import type { Env } from '../../../../src/env/env.ts';
import type { SimHost } from '../../../../src/env/sim/sim-host.ts';
import type { Streams } from '../../../../src/streams/runtime/streams.ts';
import type { World } from '../../clients/world.ts';
import type { Fault } from './script.ts';

/** An instance of the application on its own host, which is started again after each fault. */
export class Instance {
  streams: Streams | undefined;
  private readonly world: World;
  private readonly host: SimHost;
  private readonly create: (env: Env) => Streams;
  private faults: Promise<void> = Promise.resolve();

  constructor(world: World, name: string, create: (env: Env) => Streams) {
    this.world = world;
    this.host = world.process(name).host;
    this.create = create;
  }

  start(): void {
    const { host, world } = this;
    world.rate.restarted(host.name);
    const streams = this.create(host.isUp ? host.env : host.restart());
    this.streams = streams;
    streams.run().catch((error: unknown) => {
      if (this.streams === streams) world.violate('no instance fails', `${host.name}: ${error}`);
    });
  }

  /** Begins `delayMs` after the previous fault has ended. */
  inject(fault: Fault, forMs: number, delayMs = 0): void {
    this.faults = this.faults
      .then(() => this.world.sim.advance(delayMs))
      .then(() => this.suffer(fault, forMs))
      .catch((error: unknown) => this.world.fail(error));
  }

  /** Resolves when all faults have ended. */
  recovered(): Promise<void> {
    return this.faults;
  }

  private async suffer(fault: Fault, forMs: number): Promise<void> {
    const { host, world } = this;
    if (fault === 'pause') return world.sim.advance(forMs).then(host.suspend());
    if (fault === 'stop') await this.streams?.stop();
    this.streams = undefined;
    host.kill();
    await world.sim.advance(forMs);
    this.start();
  }
}
