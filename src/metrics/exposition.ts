import type { Registry } from 'prom-client';
import { getOrPut } from '../base/get-or-put.ts';
import { lazyImport } from '../base/lazy-import.ts';
import { TimeSlicer } from '../base/time-slicer.ts';
import type { Timers } from '../env/timers.ts';
import type { MetricFamily, MetricSource, Sample } from './families.ts';

const importRegistry = lazyImport(() => import('prom-client/lib/registry.js'));

export const EXPOSITION_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

/** Samples that are rendered in one go, and what each takes. */
const SLICE = 256;
const SAMPLE_US = 3;
/** A broker with few partitions is told of in one piece. */
const CHUNK_CHARACTERS = 64 * 1024;
/** Without them the library makes some for each sample, and keeps them all in a weak map. */
const NO_SHARED_LABELS = {};

/** Prometheus' text format of what `sources` tell, in pieces. Others have their turns while a long one is made. */
export async function renderMetrics(
  timers: Pick<Timers, 'soon'>,
  sources: readonly MetricSource[],
): Promise<Buffer[]> {
  const { default: Registry } = await importRegistry();
  await Promise.all(sources.map((source) => source.prepareMetrics?.()));
  const byName = new Map<string, MetricFamily[]>();
  for (const source of sources) {
    for (const family of source.metrics()) getOrPut(byName, family.name, () => []).push(family);
  }
  const registry = new Registry();
  const slicer = new TimeSlicer(timers);
  const chunks: Buffer[] = [];
  let chunk = '';
  for (const families of byName.values()) {
    let isFirst = true;
    for (const { family, samples } of slices(families)) {
      const text = await render(registry, family, samples);
      chunk += `${isFirst ? text : withoutHead(text)}\n`;
      isFirst = false;
      if (chunk.length >= CHUNK_CHARACTERS) {
        chunks.push(Buffer.from(chunk));
        chunk = '';
      }
      slicer.spend(samples.length * SAMPLE_US);
      if (slicer.isSpent) await slicer.nextTurn();
    }
  }
  return [...chunks, Buffer.from(chunk)];
}

function* slices(families: readonly MetricFamily[]): Iterable<{ family: MetricFamily; samples: Sample[] }> {
  for (const family of families) {
    let samples: Sample[] = [];
    for (const sample of family.samples) {
      if (samples.push(sample) < SLICE) continue;
      yield { family, samples };
      samples = [];
    }
    if (samples.length > 0) yield { family, samples };
  }
}

/**
 * The library's own counters and gauges would keep a second copy of every series, by a hash of its labels, and render all
 * in one turn. Its registry asks no more of a metric than a name and `get`.
 */
function render(registry: Registry, { name, help, type }: MetricFamily, samples: Sample[]): Promise<string> {
  const values = samples.map(({ value, labels, suffix }) => ({
    value,
    labels,
    sharedLabels: NO_SHARED_LABELS,
    metricName: suffix === undefined ? name : name + suffix,
  }));
  const metric = { name, get: () => ({ name, help, type, values }) };
  registry.clear();
  registry.registerMetric(metric as unknown as Parameters<Registry['registerMetric']>[0]);
  return registry.getSingleMetricAsString(name);
}

/** Without the lines HELP and TYPE. */
function withoutHead(text: string): string {
  return text.slice(text.indexOf('\n', text.indexOf('\n') + 1) + 1);
}
