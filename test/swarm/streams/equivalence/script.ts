import type { SimRandom } from '../../../../src/env/sim/sim-random.ts';
import type { Part } from '../../../../src/streams/dsl/options.ts';
import { pick } from '../../clients/draw.ts';
import { KEYS, LEFT } from '../topologies.ts';
import type { SchemaOwner } from './formats.ts';
import type { GeneratedTopology } from './generator.ts';

const ROUNDS = 10;
/** By round. */
const DEPLOYMENTS: Readonly<Record<number, Step>> = {
  2: { kind: 'upgrade' },
  4: { kind: 'roll back' },
  6: { kind: 'upgrade' },
};
/** Begins the ids of the records that only advance stream time. Results with them are not compared. */
export const CLOSING_PREFIX = 'E';

export interface Input {
  readonly topic: string;
  readonly key: string;
  readonly value: string | null;
}

export type Fault = 'stop' | 'kill' | 'pause';

export type Step =
  /** Each record's event time is `gapMs` after the previous one's. */
  | { readonly kind: 'write'; readonly records: readonly Input[]; readonly gapMs: number }
  /** The records become readable together, `openMs` after they are written. */
  | {
      readonly kind: 'commit' | 'abort';
      readonly records: readonly Input[];
      readonly gapMs: number;
      readonly openMs: number;
    }
  /** The instances cannot fetch one input partition, while the script continues. */
  | { readonly kind: 'withhold'; readonly topic: string; readonly partition: number; readonly forMs: number }
  | { readonly kind: 'upgrade' }
  | { readonly kind: 'roll back' }
  | { readonly kind: 'wait'; readonly forMs: number }
  | { readonly kind: Fault; readonly instance: number; readonly forMs: number }
  | { readonly kind: 'add field'; readonly owner: SchemaOwner; readonly part: Part };

export interface Script {
  /** Written before the application starts. */
  readonly backlog: readonly Input[];
  readonly steps: readonly Step[];
  /** Reaches every task that has had a record. */
  readonly closing: readonly Input[];
}

export interface ScriptOptions {
  readonly instances: number;
  readonly partitions: number;
  /** Whether the records of one partition can reach the application long before earlier ones of another. */
  readonly hasBursts: boolean;
  readonly hasTransactions: boolean;
  readonly maxWithholdMs: number;
  readonly faults: readonly Fault[];
  readonly hasSchemas: boolean;
  readonly hasUpgrades: boolean;
}

export function drawScript(random: SimRandom, generated: GeneratedTopology, options: ScriptOptions): Script {
  const { inputs, ignoresLeftKeys, ignoresTime } = generated;
  const topics = Object.keys(inputs);
  const streams = topics.filter((topic) => inputs[topic] === 'stream');
  const changing = topics.filter((topic) => inputs[topic] !== 'fixed table');
  // With few keys, some partitions of a stream never get a record.
  const streamKeys = KEYS.slice(0, pick(random, [2, KEYS.length, KEYS.length]));
  let ids = 0;
  const nextId = (topic: string): string => `${topic === LEFT ? 'L' : 'R'}${ids++}`;
  const drawRecords = (count: number): Input[] => {
    // The other topics and partitions are idle meanwhile.
    const active = random.chance(0.3) ? [pick(random, changing)] : changing;
    const keys = random.chance(0.3) ? [pick(random, streamKeys)] : streamKeys;
    return Array.from({ length: count }, () => {
      const topic = pick(random, active);
      if (streams.includes(topic)) return { topic, key: pick(random, keys), value: nextId(topic) };
      // Most rows of the left table are written once, so that later updates do not repair a wrong result.
      const key = topic === LEFT && random.chance(0.5) ? `row${ids}` : pick(random, KEYS);
      return { topic, key, value: random.chance(0.1) ? null : nextId(topic) };
    });
  };
  const backlog = topics
    .filter((topic) => !streams.includes(topic))
    .flatMap((topic) => KEYS.map((key): Input => ({ topic, key, value: nextId(topic) })))
    .concat(drawRecords(pick(random, [0, 10, 40])));
  const drawBurst = (): Step[] => {
    const kind = options.hasTransactions
      ? pick(random, ['write', 'commit', 'commit', 'abort'] as const)
      : 'write';
    const burst = { records: drawRecords(10 + random.below(30)), gapMs: 50 + random.below(200) };
    const write: Step =
      kind === 'write' ? { kind, ...burst } : { kind, openMs: pick(random, [0, 0, 300]), ...burst };
    if (kind !== 'write' && random.chance(0.5)) return [write];
    const [topic, partition] = [pick(random, changing), random.below(options.partitions)];
    return [
      { kind: 'withhold', topic, partition, forMs: 200 + random.below(options.maxWithholdMs - 200) },
      write,
    ];
  };
  const steps: Step[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    if (options.hasBursts && random.chance(0.4)) steps.push(...drawBurst());
    else
      steps.push({ kind: 'write', records: drawRecords(3 + random.below(12)), gapMs: 2 + random.below(120) });
    const deployment = DEPLOYMENTS[round];
    if (options.hasUpgrades && deployment !== undefined) steps.push(deployment);
    if (random.chance(0.7)) steps.push({ kind: 'wait', forMs: random.below(900) });
    if (options.faults.length > 0 && random.chance(0.3)) {
      const [kind, instance] = [pick(random, options.faults), random.below(options.instances)];
      steps.push({ kind, instance, forMs: random.below(3000) });
    }
    if (options.hasSchemas && random.chance(0.25)) {
      const part = pick(random, ['key', 'value'] as const);
      const isProducer = random.chance(0.4) && (part === 'value' || ignoresLeftKeys === true);
      steps.push({ kind: 'add field', owner: isProducer ? 'producer' : 'application', part });
    }
  }
  const closing = (ignoresTime ? [] : streams).flatMap((topic) =>
    KEYS.map((_, id) => ({
      topic,
      key: streamKeys[id % streamKeys.length] ?? '',
      value: CLOSING_PREFIX + id,
    })),
  );
  return { backlog, steps, closing };
}

export function describeStep(step: Step): string {
  if ('records' in step)
    return `${step.kind} ${step.records.map(({ key, value }) => `${key}=${value}`).join(' ')}`;
  if (step.kind === 'withhold') return `withhold ${step.topic}-${step.partition} for ${step.forMs} ms`;
  if (step.kind === 'upgrade' || step.kind === 'roll back') return step.kind;
  if (step.kind === 'add field') return `add a field to the ${step.owner}'s ${step.part} schema`;
  return `${step.kind}${step.kind === 'wait' ? '' : ` instance ${step.instance}`} for ${step.forMs} ms`;
}
