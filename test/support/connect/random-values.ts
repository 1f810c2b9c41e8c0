import { DATE, DECIMAL, type Schema, TIME, TIMESTAMP } from '../../../src/connect/core/record.ts';
import type { SimRandom } from '../../../src/env/sim/sim-random.ts';

export const pick = <T>(random: SimRandom, items: readonly T[]): T => items[random.below(items.length)] as T;

/** Up to `max` random digits. */
export const digits = (random: SimRandom, max: number): string =>
  Array.from({ length: random.below(max + 1) }, () => random.below(10)).join('');

/** Each type, with its ordinary and its extreme values. */
const SCALARS: readonly (readonly [Schema, readonly unknown[]])[] = [
  [{ type: 'boolean' }, [true, false]],
  [{ type: 'int8' }, [0, -128, 127]],
  [{ type: 'int32' }, [0, 7, -(2 ** 31)]],
  [{ type: 'int64' }, [0, 2 ** 40, 2n ** 63n - 1n, -(2n ** 63n)]],
  [{ type: 'float32' }, [0, Math.fround(19.99)]],
  [{ type: 'float64' }, [0, 0.1 + 0.2, 1e300, 5e-324]],
  [{ type: 'string' }, ['', 'null', 'é😀"\n\0']],
  [{ type: 'bytes' }, [Buffer.alloc(0), Buffer.of(0, 255)]],
  [{ type: 'bytes', name: DECIMAL, parameters: { scale: '18' } }, [Buffer.of(0x85), Buffer.alloc(12, 0x55)]],
  [{ type: 'int32', name: DATE }, [0, -1, 20_000]],
  [{ type: 'int32', name: TIME }, [0, 86_399_999]],
  [{ type: 'int64', name: TIMESTAMP }, [0, -1, 1_700_000_000_123]],
];

function randomField(random: SimRandom, depth: number): { schema: Schema; value: unknown } {
  const optional = random.chance(0.6);
  const orNull = (value: unknown): unknown => (optional && random.chance(0.5) ? null : value);
  if (depth > 0 && random.chance(0.3)) {
    const { schema, value } = random.chance(0.5) ? randomRow(random, depth - 1) : randomField(random, 0);
    const nested = pick(random, [
      { schema, value },
      { schema: { type: 'array', items: schema }, value: [value] },
      { schema: { type: 'map', keys: { type: 'string' }, values: schema }, value: { key: value } },
    ] as const);
    return {
      schema: { optional, ...nested.schema },
      value: nested.schema === schema ? value : orNull(nested.value),
    };
  }
  const [schema, values] = pick(random, SCALARS);
  const fallback = random.chance(0.5) ? pick(random, values) : undefined;
  return { schema: { ...schema, optional, default: fallback }, value: orNull(pick(random, values)) };
}

/** A struct with optional fields, defaults, nulls, and containers up to `depth` levels. */
export function randomRow(random: SimRandom, depth = 2): { schema: Schema; value: Record<string, unknown> } {
  const fields = Array.from({ length: 1 + random.below(6) }, (_, at) => ({
    name: `f${at}`,
    ...randomField(random, depth),
  }));
  return {
    schema: { type: 'struct', fields: fields.map(({ name, schema }) => ({ name, schema })) },
    value: Object.fromEntries(fields.map(({ name, value }) => [name, value])),
  };
}
