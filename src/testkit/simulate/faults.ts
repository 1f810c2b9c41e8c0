import type { SimHost } from '../../env/sim/sim-host.ts';
import type { SimNetwork } from '../../env/sim/sim-network.ts';
import { seconds } from './event-log.ts';

/** Adding a kind to this list would change the faults of every seed. */
export const DEFAULT_FAULT_KINDS = [
  'kill-process',
  'stop-process',
  'pause-process',
  'cut-off-process',
  'lose-answers',
  'slow-network',
  'kill-broker',
  'pause-broker',
  'cut-off-broker',
  'kill-zookeeper',
  'pause-zookeeper',
  'cut-off-zookeeper',
] as const;

export const FAULT_KINDS: readonly FaultKind[] = [...DEFAULT_FAULT_KINDS, 'stop-broker'];

export type FaultKind = (typeof DEFAULT_FAULT_KINDS)[number] | 'stop-broker';

/** A process or a server. */
export interface FaultTarget {
  readonly name: string;
  readonly host: SimHost;
  readonly isUp: boolean;
  kill(): void;
  bringUp(): void;
  askToStop?(gone: () => void): void;
  /** Shuts a server down as in a rolling restart. It stays down until `bringUp`. */
  stopWhenSafe?(onShutdown: () => void): Promise<void>;
}

export type Role = 'process' | 'broker' | 'zookeeper';

export interface FaultInstance {
  readonly victim: FaultTarget;
  readonly paths: Paths;
  readonly lastsMs: number;
  report(what: string): void;
}

export interface Fault {
  readonly aimsAt: Role;
  /** Relative probability. Faults of processes weigh more, because the user's code is under test. */
  readonly weight: number;
  /** Applies the fault and resolves when it is over. `lasting` resolves when its duration has elapsed. */
  strike(blow: FaultInstance, lasting: () => Promise<void>): Promise<void>;
}

/** The network paths between machines. A path is open when no fault blocks it. */
export class Paths {
  private readonly network: SimNetwork;
  private readonly blocks = new Map<string, number>();

  constructor(network: SimNetwork) {
    this.network = network;
  }

  /** Blocks a machine's paths and returns a function that unblocks them. */
  block(name: string, ways: 'inward' | 'both'): () => void {
    const paths = this.of(name, ways);
    const count = (by: number): void => {
      for (const [from, to] of paths) {
        const blocks = (this.blocks.get(`${from}>${to}`) ?? 0) + by;
        this.blocks.set(`${from}>${to}`, blocks);
        this.network.setLink(from, to, { blocked: blocks > 0 });
      }
    };
    count(1);
    return () => count(-1);
  }

  delay(name: string, maxDelayMs: number = this.network.conditions.maxDelayMs): void {
    for (const [from, to] of this.of(name, 'both')) this.network.setLink(from, to, { maxDelayMs });
  }

  breakConnections(name: string): void {
    this.network.breakConnections([name], [...this.network.hosts.keys()]);
  }

  private of(name: string, ways: 'inward' | 'both'): (readonly [string, string])[] {
    const others = [...this.network.hosts.keys()].filter((other) => other !== name);
    const inward = others.map((other) => [other, name] as const);
    return ways === 'inward' ? inward : [...inward, ...others.map((other) => [name, other] as const)];
  }
}

const MAX_DELAY_MS = 500;

const kill: Fault['strike'] = async ({ victim, lastsMs, report: tell }, lasting) => {
  tell(`${victim.name} is killed, and stays down for ${seconds(lastsMs)}`);
  victim.kill();
  await lasting();
  victim.bringUp();
};

const stop: Fault['strike'] = ({ victim, report: tell }) => {
  tell(`${victim.name} is asked to stop`);
  return new Promise((resolve) => victim.askToStop?.(resolve));
};

const restart: Fault['strike'] = async ({ victim, lastsMs, report }, lasting) => {
  await victim.stopWhenSafe?.(() =>
    report(`${victim.name} stops cleanly, and stays down for ${seconds(lastsMs)}`),
  );
  await lasting();
  victim.bringUp();
};

const pause: Fault['strike'] = async ({ victim, lastsMs, report: tell }, lasting) => {
  tell(`${victim.name} is paused for ${seconds(lastsMs)}`);
  const resume = victim.host.suspend();
  await lasting();
  tell(`${victim.name} resumes`);
  resume();
};

const isolate: Fault['strike'] = async ({ victim, paths, lastsMs, report: tell }, lasting) => {
  tell(`${victim.name} is cut off from the network for ${seconds(lastsMs)}`);
  const open = paths.block(victim.name, 'both');
  await lasting();
  tell(`${victim.name} is reachable again`);
  open();
};

const dropResponses: Fault['strike'] = async ({ victim, paths, lastsMs, report: tell }, lasting) => {
  tell(`responses to ${victim.name} are lost for ${seconds(lastsMs)}, while its requests arrive`);
  const open = paths.block(victim.name, 'inward');
  await lasting();
  tell(`the connections of ${victim.name} break`);
  paths.breakConnections(victim.name);
  open();
};

const slowNetwork: Fault['strike'] = async ({ victim, paths, lastsMs, report: tell }, lasting) => {
  const delayMs = Math.min(MAX_DELAY_MS, lastsMs);
  tell(`packets of ${victim.name} take up to ${seconds(delayMs)}, for ${seconds(lastsMs)}`);
  paths.delay(victim.name, delayMs);
  await lasting();
  paths.delay(victim.name);
};

export const FAULTS: Readonly<Record<FaultKind, Fault>> = {
  'kill-process': { aimsAt: 'process', weight: 4, strike: kill },
  'stop-process': { aimsAt: 'process', weight: 2, strike: stop },
  'pause-process': { aimsAt: 'process', weight: 4, strike: pause },
  'cut-off-process': { aimsAt: 'process', weight: 3, strike: isolate },
  'lose-answers': { aimsAt: 'process', weight: 4, strike: dropResponses },
  'slow-network': { aimsAt: 'process', weight: 1, strike: slowNetwork },
  'kill-broker': { aimsAt: 'broker', weight: 2, strike: kill },
  'stop-broker': { aimsAt: 'broker', weight: 2, strike: restart },
  'pause-broker': { aimsAt: 'broker', weight: 1, strike: pause },
  'cut-off-broker': { aimsAt: 'broker', weight: 1, strike: isolate },
  'kill-zookeeper': { aimsAt: 'zookeeper', weight: 1, strike: kill },
  'pause-zookeeper': { aimsAt: 'zookeeper', weight: 0.5, strike: pause },
  'cut-off-zookeeper': { aimsAt: 'zookeeper', weight: 0.5, strike: isolate },
};
