const WINDOW = 1024;

/** Statistics of a repeated measurement: count, sum, min, max, and quantiles of the most recent values. */
export class Summary {
  /** Whether its quantiles are published in full, as Apache does for latencies. */
  readonly isDetailed: boolean;
  count = 0;
  sum = 0;
  min = 0;
  max = 0;
  private readonly latest: number[] = [];

  constructor(options: { detailed?: boolean } = {}) {
    this.isDetailed = options.detailed ?? false;
  }

  add(value: number): void {
    this.min = this.count === 0 ? value : Math.min(this.min, value);
    this.max = this.count === 0 ? value : Math.max(this.max, value);
    this.latest[this.count % WINDOW] = value;
    this.count++;
    this.sum += value;
  }

  get average(): number {
    return this.count === 0 ? 0 : this.sum / this.count;
  }

  /** Returns a quantile of the most recent values, or undefined if there are none. */
  quantile(fraction: number): number | undefined {
    return this.count === 0 ? undefined : this.quantiles([fraction])[0];
  }

  /** Computes several quantiles with one sort. They are NaN if there are no values. */
  quantiles(fractions: readonly number[]): number[] {
    return quantilesOf(new Float64Array(this.latest), fractions);
  }

  reset(): void {
    this.count = 0;
    this.sum = 0;
    this.min = 0;
    this.max = 0;
    this.latest.length = 0;
  }
}

/** Sorts `values` in place. The quantiles are NaN if it is empty. */
export function quantilesOf(values: Float64Array, fractions: readonly number[]): number[] {
  const sorted = values.sort();
  const at = (fraction: number) => Math.min(sorted.length - 1, Math.floor(fraction * sorted.length));
  return fractions.map((fraction) => sorted[at(fraction)] ?? Number.NaN);
}

/** One summary per key. The number of keys must stay small. */
export class SummarySet {
  private readonly byKey = new Map<string, Summary>();

  of(key: string): Summary {
    let summary = this.byKey.get(key);
    if (summary === undefined) {
      summary = new Summary({ detailed: true });
      this.byKey.set(key, summary);
    }
    return summary;
  }

  entries(): Iterable<[key: string, summary: Summary]> {
    return this.byKey;
  }

  reset(): void {
    this.byKey.clear();
  }
}
