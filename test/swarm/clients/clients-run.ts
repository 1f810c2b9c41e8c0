import type { SimRandom } from '../../../src/env/sim/sim-random.ts';
import type { Simulation } from '../../../src/env/sim/simulation.ts';
import type { Fault } from '../faults.ts';
import { bringUpAll } from '../kafka/cluster/recovery.ts';
import type { SimulatedSystem, SystemRun } from '../system.ts';
import type { Call } from './call.ts';
import { isClientError } from './client-process.ts';
import { inRange, weighted } from './draw.ts';
import { Environment } from './environment.ts';
import type { ClientProgram, ProgramRun } from './program.ts';
import { Script, type Step } from './script.ts';
import { SETTLE_WITHIN_MS, World } from './world.ts';
import { Writer } from './writer.ts';

/** An upper bound: a run normally ends with its script. */
const MAX_EVENTS = 12_000;
/** The number of the step that stands for all faults of the cluster, so that the shrinker can leave them out too. */
const CLUSTER_FAULTS = 0;

/** A drawn program of API calls, on a cluster with faults and changing topics. */
export function clientSystem(program: ClientProgram): SimulatedSystem {
  return {
    name: `clients-${program.name}`,
    steps: MAX_EVENTS,
    build: (sim, calls) => new ClientsRun(sim, program, calls),
  };
}

class ClientsRun implements SystemRun {
  readonly description: string;
  readonly faults: readonly Fault[];
  readonly script: NonNullable<SystemRun['script']>;
  private readonly world: World;
  private readonly environment: Environment;
  private readonly writer: Writer | undefined;
  private readonly program: ProgramRun;
  private readonly runner: Script;

  constructor(sim: Simulation, program: ClientProgram, calls: readonly number[] | undefined) {
    const random = sim.random.fork();
    const world = new World(sim, random.fork(), program.brokerSettings?.(random.fork()) ?? {});
    this.world = world;
    this.program = program.build(world, random.fork());
    const faults = world.clusterFaults();
    this.environment = new Environment(world, random.fork());
    this.writer = program.needsRecords ? new Writer(world, random.fork()) : undefined;
    const isKept = (number: number): boolean => calls?.includes(number) ?? true;
    const hasFaults = random.chance(0.3) && isKept(CLUSTER_FAULTS);
    this.faults = hasFaults ? faults : [];
    if (hasFaults) world.note(`#${CLUSTER_FAULTS} the cluster has faults`);
    const steps = this.drawSteps(random, program).filter(({ number }) => isKept(number));
    const runner = new Script(
      world,
      steps,
      (error) => this.program.isExpected?.(error) ?? isClientError(error),
    );
    this.runner = runner;
    this.script = {
      calls: [...(hasFaults ? [CLUSTER_FAULTS] : []), ...steps.map(({ number }) => number)],
      notes: world.notes,
      isDone: () => runner.isDone,
    };
    this.description = `${world.description}; ${this.environment.description}; ${this.program.description}`;
  }

  async start(): Promise<void> {
    await bringUpAll(this.world, SETTLE_WITHIN_MS);
    await this.environment.createTopics();
    await this.program.start?.();
    this.runner.start();
  }

  judge(): void {
    this.world.judge();
    this.program.judge?.();
  }

  async settle(): Promise<void> {
    const { world, environment, runner } = this;
    runner.stop();
    environment.stop();
    world.requestFaults.stop();
    world.isCalm = true;
    world.note('the faults stop');
    await bringUpAll(world, SETTLE_WITHIN_MS);
    await environment.finish();
    await this.writer?.finish();
    await this.program.settle();
    await world.eventually('every call settles', () => runner.unsettled());
  }

  counts(): Readonly<Record<string, number>> {
    return { calls: this.script.calls.length, ...this.program.counts() };
  }

  /** Each run has only some kinds of disturbance, so that many programs get far. */
  private drawSteps(random: SimRandom, { apis }: ClientProgram): Step[] {
    const { world, environment, writer, program } = this;
    const sometimes = (weight: number): number => (random.chance(0.5) ? weight : 0);
    const kinds: [number, (random: SimRandom) => Call][] = [
      [20, (own) => program.drawCall(own)],
      [sometimes(2), (own) => environment.drawTopicCall(own)],
      [sometimes(1), (own) => environment.drawProcessCall(own)],
      [sometimes(3), (own) => world.requestFaults.drawCall(own, apis)],
    ];
    if (writer !== undefined) kinds.push([4, (own) => writer.drawCall(own)]);
    const backlog = writer === undefined ? 0 : random.below(6);
    const maxPauseMs = inRange(random, 30, 600);
    const awaitChance = random.chance(0.3) ? 1 : random.between(0.3, 1);
    let atMs = 0;
    return Array.from({ length: backlog + 15 + random.below(55) }, (_, index) => {
      const isBacklog = writer !== undefined && index < backlog;
      // Three steps in ten follow the one before them in the same turn.
      if (!isBacklog && random.chance(0.7)) atMs += random.below(maxPauseMs);
      const own = random.fork();
      const call = isBacklog ? writer.drawCall(own) : weighted(random, kinds)(own);
      const isAwaited = call.process !== undefined && random.chance(awaitChance);
      return { number: index + 1, call, atMs, isAwaited };
    });
  }
}
