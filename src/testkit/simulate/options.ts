import { closestWord } from '../../base/closest-word.ts';
import { type Duration, millisecondsOf } from '../../base/duration.ts';
import { refuseUnknown, wholeNumber } from '../common/checks.ts';
import { LAYOUT_OPTIONS, type Layout, type LayoutOptions, layoutOf } from '../common/layout.ts';
import type { Faults } from '../faults/faults.ts';
import { DEFAULT_FAULT_KINDS, FAULT_KINDS, FAULTS, type FaultKind } from './faults.ts';
import type { Rule } from './rules.ts';
import type { World } from './world.ts';

/** `S` is the state that each run of the program creates and that the rules check. */
export interface SimulateOptions<S> extends LayoutOptions {
  /** Called for each seed. Creates fresh state, spawns the processes, and returns the state for the rules. */
  readonly program: (world: World) => S | Promise<S>;
  readonly rules?: (state: S) => Readonly<Record<string, Rule>>;
  /** Number of seeds to run. Default 100. */
  readonly seeds?: number;
  /** Default 1. */
  readonly firstSeed?: number;
  /** Runs only this seed, and overrides `seeds`. */
  readonly seed?: number;
  /** The kinds of random faults to allow. Default: all except `stop-broker`. */
  readonly faults?: readonly FaultKind[];
  /**
   * Called after `program` to inject faults into selected requests, as on a test cluster. They are lifted
   * when the random faults end.
   */
  readonly inject?: (faults: Faults, state: S) => void;
  /** Simulated time during which faults start and records are fed. Default 10 s. */
  readonly duration?: Duration;
  /** Time after the last fault within which every `eventually` rule must hold. Default 5 min. */
  readonly settleWithin?: Duration;
  /** Prints each seed's events as they happen. */
  readonly verbose?: boolean;
  /** Suppresses progress and failure output. */
  readonly quiet?: boolean;
}

/** The validated options, with defaults applied. */
export interface Plan<S> extends Required<Pick<SimulateOptions<S>, 'program' | 'rules' | 'faults'>> {
  readonly inject: SimulateOptions<S>['inject'];
  readonly layout: Layout;
  readonly firstSeed: number;
  readonly seeds: number;
  readonly durationMs: number;
  readonly settleWithinMs: number;
  readonly isVerbose: boolean;
  readonly isQuiet: boolean;
}

const OPTIONS = [
  ...[
    'program',
    'rules',
    'seeds',
    'firstSeed',
    'seed',
    'faults',
    'inject',
    'duration',
    'settleWithin',
    'verbose',
    'quiet',
  ],
  ...LAYOUT_OPTIONS,
];
/** Allows short sessions, because each simulated second costs real time. */
const CONFIG = { 'group.min.session.timeout.ms': '1000', 'zookeeper.session.timeout.ms': '6000' };
const ZOOKEEPER_CONFIG = {
  tickTime: '1000',
  minSessionTimeout: '1000',
  maxSessionTimeout: '60000',
  preAllocSize: '1',
};
const LAST_SEED = 0xffff_ffff;
const MAX_DURATION_MS = 24 * 60 * 60_000;

export function planOf<S>(options: SimulateOptions<S>): Plan<S> {
  refuseUnknown('simulate', options, OPTIONS);
  const { program, rules = () => ({}), faults = DEFAULT_FAULT_KINDS, inject, seed } = options;
  if (typeof program !== 'function') throw new TypeError('simulate needs program: (world) => ...');
  if (typeof rules !== 'function')
    throw new TypeError('rules must be a function: (state) => ({ name: rule })');
  if (inject !== undefined && typeof inject !== 'function')
    throw new TypeError('inject must be a function: (faults) => ...');
  checkFaults(faults);
  if (options.brokers === 0 && faults.length > 0 && faults.every((kind) => FAULTS[kind].aimsAt === 'broker'))
    throw new TypeError(`no fault would be injected: ${faults.join(', ')} needs brokers, and brokers is 0`);
  const firstSeed = wholeNumber(
    seed === undefined ? 'firstSeed' : 'seed',
    seed ?? options.firstSeed ?? 1,
    0,
    LAST_SEED,
  );
  return {
    program,
    inject,
    rules,
    faults: FAULT_KINDS.filter((kind) => faults.includes(kind)),
    layout: simulatedLayout(options),
    firstSeed,
    seeds: seed === undefined ? wholeNumber('seeds', options.seeds ?? 100, 1, LAST_SEED - firstSeed + 1) : 1,
    durationMs: withinADay(options.duration ?? '10 s', 'duration'),
    settleWithinMs: withinADay(options.settleWithin ?? '5 min', 'settleWithin'),
    isVerbose: options.verbose === true,
    isQuiet: options.quiet === true,
  };
}

function checkFaults(faults: readonly FaultKind[]): void {
  const all = FAULT_KINDS.join(', ');
  if (!Array.isArray(faults)) throw new TypeError(`faults must be a list with any of ${all}`);
  for (const kind of faults) {
    if (FAULT_KINDS.includes(kind)) continue;
    const meant = closestWord(String(kind), FAULT_KINDS);
    throw new TypeError(
      `there is no fault ${kind}: ${meant ? `did you mean ${meant}?` : `there are ${all}`}`,
    );
  }
}

function simulatedLayout(options: LayoutOptions): Layout {
  const layout = layoutOf(options);
  return {
    ...layout,
    config: { ...CONFIG, ...layout.config },
    zookeeperConfig: { ...ZOOKEEPER_CONFIG, ...layout.zookeeperConfig },
  };
}

function withinADay(duration: Duration, what: string): number {
  const ms = millisecondsOf(duration, what);
  if (ms >= 1 && ms <= MAX_DURATION_MS) return ms;
  throw new RangeError(`${what} is ${duration}: specify a duration from 1 ms to 1 day`);
}
