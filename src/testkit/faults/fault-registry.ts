import { SimRandom } from '../../env/sim/sim-random.ts';
import type { FaultHost } from '../common/fault-host.ts';
import { JAVASCRIPT } from '../common/notation.ts';
import { fitsWhere } from '../requests/choices.ts';
import type { RequestFilter } from '../requests/request-filter.ts';
import { type Ending, LiveFault } from './fault.ts';
import type { OperationFilter } from './zookeeper-filter.ts';

/** Before or after the server handles the request. */
export type When = 'before' | 'after';

export type CommonEffect =
  | { readonly kind: 'error'; readonly code: number; readonly when: When }
  | { readonly kind: 'delay'; readonly ms: number; readonly when: When }
  | { readonly kind: 'disconnect'; readonly when: When }
  | { readonly kind: 'dropResponse' | 'blackHole' | 'expireSession' };

export type KafkaEffect =
  | CommonEffect
  | { readonly kind: 'throttle'; readonly ms: number }
  | { readonly kind: 'killBroker'; readonly when: When }
  | { readonly kind: 'moveLeader' | 'diskFull' };

/** Limits a fault to a random fraction of the matching requests. */
export interface Share {
  /** The fraction, from 0 to 1. Default 1. */
  readonly share?: number;
  /**
   * The same seed selects the same requests from the same sequence. Default: derived from the cluster's seed
   * and the number of earlier faults.
   */
  readonly seed?: number;
}

/** A broker or a ZooKeeper server, by id. */
export type Machine = { readonly broker: number } | { readonly zookeeper: number };

export interface Rule<Filter, Effect> {
  readonly fault: LiveFault;
  readonly filter: Filter;
  readonly effect: Effect;
  /** Decides at random whether the next matching request is affected. */
  draws(): boolean;
}

export type KafkaRule = Rule<RequestFilter, KafkaEffect>;
export type ZooKeeperRule = Rule<OperationFilter, CommonEffect>;

/**
 * Effects that trigger once by default. They change the cluster, and repeating them would block all client
 * progress.
 */
const ONCE: ReadonlySet<KafkaEffect['kind']> = new Set([
  'moveLeader',
  'killBroker',
  'expireSession',
  'diskFull',
]);

/** The faults of a cluster that have not been lifted, in the order they were added. */
export class FaultRegistry {
  kafka: readonly KafkaRule[] = [];
  zookeeper: readonly ZooKeeperRule[] = [];
  #disks: readonly { readonly fault: LiveFault; readonly machine: Machine }[] = [];
  /** By server, when the effects that outlast their faults end. */
  readonly #impairedUntilMs = new Map<string, number>();
  readonly #host: FaultHost;
  #count = 0;

  constructor(host: FaultHost) {
    this.#host = host;
  }

  addKafka(filter: RequestFilter & Share, effect: KafkaEffect): LiveFault {
    const rule = this.#rule(filter, effect);
    this.kafka = [...standing(this.kafka), rule];
    return rule.fault;
  }

  addZooKeeper(filter: OperationFilter & Share, effect: CommonEffect): LiveFault {
    const rule = this.#rule(filter, effect);
    this.zookeeper = [...standing(this.zookeeper), rule];
    return rule.fault;
  }

  addFullDisk(machine: Machine): LiveFault {
    const { name, value } = this.#host.notation ?? JAVASCRIPT;
    const fault = new LiveFault(this.#host, `${name('diskFull')} of ${value(machine)}`);
    this.#disks = [...standing(this.#disks), { fault, machine }];
    return fault;
  }

  refusesWrite(machine: Machine): boolean {
    if (this.#disks.length === 0) return false;
    const full = this.#disks.find((disk) => nameOf(disk.machine) === nameOf(machine) && disk.fault.strikes());
    full?.fault.complete();
    // The server stops a few turns later.
    if (full !== undefined) this.impair(machine, Number.POSITIVE_INFINITY);
    return full !== undefined;
  }

  /** Records an effect that lifting its fault does not end. For this time, `clean()` restarts the server. */
  impair(machine: Machine, forMs: number): void {
    const name = nameOf(machine);
    const untilMs = this.#host.env.clock.monotonicMs() + forMs;
    this.#impairedUntilMs.set(name, Math.max(untilMs, this.#impairedUntilMs.get(name) ?? 0));
  }

  isImpaired(machine: Machine): boolean {
    return (this.#impairedUntilMs.get(nameOf(machine)) ?? 0) > this.#host.env.clock.monotonicMs();
  }

  serverStarted(machine: Machine): void {
    this.#impairedUntilMs.delete(nameOf(machine));
  }

  liftAll(ending: Ending): void {
    const all = [...this.kafka, ...this.zookeeper, ...this.#disks];
    this.kafka = [];
    this.zookeeper = [];
    this.#disks = [];
    this.#count = 0;
    for (const { fault } of all) fault.end(ending);
  }

  #describe(effect: string, filter: object): string {
    const { name, value } = this.#host.notation ?? JAVASCRIPT;
    const fields = Object.entries(filter).map(([key, each]) => [name(key), each]);
    return `${name(effect)} on ${value(Object.fromEntries(fields))}`;
  }

  #rule<Filter extends Share, Effect extends KafkaEffect>(
    filter: Filter,
    effect: Effect,
  ): Rule<Filter, Effect> {
    const description = this.#describe(effect.kind, filter);
    const fault = new LiveFault(this.#host, description, ONCE.has(effect.kind) ? 1 : undefined);
    const { share = 1, seed } = filter;
    const random = new SimRandom(seed ?? this.#host.seed).branch(
      seed === undefined ? `fault ${this.#count}` : '',
    );
    this.#count++;
    return { fault, filter, effect, draws: () => random.chance(share) };
  }
}

/** Whether a rule triggers for a request that matches its filter. The user's `where` may throw. */
export function strikes<Seen>(
  rule: Rule<{ readonly where?: (seen: Seen) => boolean }, unknown>,
  seen: Seen,
): boolean {
  try {
    if (!fitsWhere(rule.filter.where, seen)) return false;
  } catch (error) {
    rule.fault.fail(error, true);
    return false;
  }
  return rule.draws() && rule.fault.strikes();
}

const standing = <T extends { readonly fault: LiveFault }>(all: readonly T[]): T[] =>
  all.filter(({ fault }) => !fault.isLifted);

const nameOf = (machine: Machine): string =>
  'broker' in machine ? `broker ${machine.broker}` : `zookeeper ${machine.zookeeper}`;
