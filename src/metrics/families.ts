import type { Summary } from '../base/summary.ts';

export type Labels = Readonly<Record<string, string | number>>;

/** One line of an exposition. */
export interface Sample {
  readonly value: number;
  readonly labels?: Labels | undefined;
  /** For a summary, appended to the family name. */
  readonly suffix?: '_count' | '_sum';
}

/** All series with one metric name. */
export interface MetricFamily {
  /** The full name, including any `_total` suffix. */
  readonly name: string;
  readonly type: 'counter' | 'gauge' | 'summary';
  readonly help: string;
  /**
   * Iterated once, over several turns if long. Use a generator so that a long list does not block the event
   * loop.
   */
  readonly samples: Iterable<Sample>;
}

/** A server or client that keeps plain counters and converts them to metrics on each scrape. */
export interface MetricSource {
  /** Called before each scrape to collect values asynchronously. Must apply its own timeout. */
  prepareMetrics?(): Promise<void>;
  /** Families with the same name are merged across sources, so their labels must differ. */
  metrics(): Iterable<MetricFamily>;
}

/** A single unlabeled value, or several series. Undefined means not measured, and is omitted. */
type Values = number | undefined | Iterable<Sample>;

const samplesOf = (values: Values): Iterable<Sample> =>
  typeof values === 'number' ? [{ value: values }] : (values ?? []);

export function gauge(name: string, help: string, values: Values): MetricFamily {
  return { name, help, type: 'gauge', samples: samplesOf(values) };
}

export function counter(name: string, help: string, values: Values): MetricFamily {
  return { name, help, type: 'counter', samples: samplesOf(values) };
}

/** Creates a summary with quantiles of the most recent values. They are NaN until there is a value. */
export function summary(
  name: string,
  help: string,
  series: Iterable<{ readonly summary: Summary; readonly labels?: Labels | undefined }>,
  fractions: readonly number[] = [0.5, 0.9, 0.99],
): MetricFamily {
  function* samples(): Iterable<Sample> {
    for (const { summary, labels } of series) {
      for (const [index, value] of summary.quantiles(fractions).entries()) {
        yield { value, labels: { ...labels, quantile: String(fractions[index]) } };
      }
      yield { value: summary.count, labels, suffix: '_count' };
      yield { value: summary.sum, labels, suffix: '_sum' };
    }
  }
  return { name, help, type: 'summary', samples: samples() };
}
