import type { Summary } from '../base/summary.ts';

export type Labels = Readonly<Record<string, string | number>>;

/** One line of an exposition. */
export interface Sample {
  readonly value: number;
  readonly labels?: Labels | undefined;
  /** Of a summary, behind the name of the family. */
  readonly suffix?: '_count' | '_sum';
}

/** All series of one name. */
export interface MetricFamily {
  /** In full, with `_total` where it has one. */
  readonly name: string;
  readonly type: 'counter' | 'gauge' | 'summary';
  readonly help: string;
  /** Gone through once, and over several turns if they are many: a generator keeps a long list from stalling others. */
  readonly samples: Iterable<Sample>;
}

/** A server or a client, which counts in plain numbers and describes them when it is asked. */
export interface MetricSource {
  /** Called before each scrape, for what has to be asked of others. Bounds its own time. */
  prepareMetrics?(): Promise<void>;
  /** Families of one name, from whichever source, become one: their labels have to tell them apart. */
  metrics(): Iterable<MetricFamily>;
}

/** One number without labels, or series; undefined for what has not been measured, which is left out. */
type Values = number | undefined | Iterable<Sample>;

const samplesOf = (values: Values): Iterable<Sample> =>
  typeof values === 'number' ? [{ value: values }] : (values ?? []);

export function gauge(name: string, help: string, values: Values): MetricFamily {
  return { name, help, type: 'gauge', samples: samplesOf(values) };
}

export function counter(name: string, help: string, values: Values): MetricFamily {
  return { name, help, type: 'counter', samples: samplesOf(values) };
}

/** With quantiles of the latest values, which are NaN before the first. */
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
