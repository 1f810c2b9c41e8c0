export type Delivery = {
  readonly lost: number;
  readonly repeated: number;
  /** Messages that first arrive after a later one. */
  readonly reordered: number;
};

/** Compares the values that have arrived with those that should have. Other values, of failed sends, do not count. */
export function deliveryOf(expected: readonly string[], arrived: readonly string[]): Delivery {
  const positions = arrived.map((value) => expected.indexOf(value)).filter((position) => position >= 0);
  const distinct = [...new Set(positions)];
  return {
    lost: expected.length - distinct.length,
    repeated: positions.length - distinct.length,
    reordered: distinct.filter((position, at) => position < Math.max(...distinct.slice(0, at))).length,
  };
}
