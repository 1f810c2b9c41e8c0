import type { labCalls } from '../../console/api/lab.ts';
import type { PageLab } from '../../console/api/lab-simulation.ts';
import { DirectConsole } from '../../console/server/direct-console.ts';
import type { Env } from '../../env/env.ts';
import type { Log } from '../../env/log.ts';
import { MemoryDisk } from '../../env/memory/memory-disk.ts';
import { MemoryNet } from '../../env/memory/memory-net.ts';
import { SimRandom } from '../../env/sim/sim-random.ts';
import { Lab } from '../cluster/lab.ts';
import { withShortSampleLogs } from '../cluster/layout.ts';
import { labConsoleOptions } from '../lab-console.ts';
import { Playback } from './playback.ts';
import type { SimulatedClock } from './simulated-clock.ts';
import { SimulatedNetwork } from './simulated-network.ts';

/** As in the tutorials. */
const FIRST_PORTS = { broker: 9092, zookeeper: 2181 };
/** A constant, so that everyone in a class starts with the same cluster. */
const SEED = 1;

/** The reader waits for these calls, and does not watch them. */
const FULL_SPEED_PATHS: ReadonlySet<string> = new Set<`api/${keyof typeof labCalls}`>([
  'api/lab.reset',
  'api/lab.skip',
  'api/lab.startLesson',
  'api/lab.checkLesson',
]);

export interface SimulatedLab extends PageLab {
  readonly simulation: Playback;
  readonly lab: Lab;
  /** Settles when the first cluster has started. Calls that need it wait for it. */
  readonly started: Promise<void>;
}

/** Opens a lab that uses no socket, file or real timer. Time passes only with `simulation.tick`. */
export async function openSimulatedLab(clock: SimulatedClock, log: Log): Promise<SimulatedLab> {
  const env: Env = {
    clock,
    timers: clock,
    random: new SimRandom(SEED),
    net: new MemoryNet(clock),
    disk: new MemoryDisk(clock),
    log,
  };
  const lab = await Lab.open(env, FIRST_PORTS, withShortSampleLogs);
  const { machines } = lab;
  const network = new SimulatedNetwork(machines, (name, id) => lab.shownTopic(name, id));
  machines.netOf = (owner, own) => network.netOf(owner, own);
  const simulation = new Playback({
    clock,
    clusterClock: machines.clock,
    transit: network.transit,
    slowsFor: (kind) => lab.slowsFor(kind),
  });
  const options = labConsoleOptions(lab, () => {
    network.transit.hideAll();
    served.forgetClusters();
  });
  const served: DirectConsole = new DirectConsole(lab.attachConsole(env), { ...options, port: 0 });
  return {
    simulation,
    lab,
    started: simulation.atFullSpeed(() => lab.reset()),
    fetch(path, init) {
      const respond = (): Promise<Response> => served.fetch(path, init);
      return FULL_SPEED_PATHS.has(path) ? simulation.atFullSpeed(respond) : respond();
    },
  };
}
