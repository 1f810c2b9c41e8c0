import type { Registry } from 'prom-client';
import { getOrPut } from '../base/get-or-put.ts';
import { lazyImport } from '../base/lazy-import.ts';
import { TimeSlicer } from '../base/time-slicer.ts';
import type { Timers } from '../env/timers.ts';
import type { MetricFamily, MetricSource, Sample } from './families.ts';

const importRegistry = lazyImport(() => import('prom-client/lib/registry.js'));

export const EXPOSITION_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

/** Number of samples rendered per step, and the estimated cost of each. */
const SLICE = 256;
const SAMPLE_US = 3;
/** Large enough that a broker with few partitions fits into one chunk. */
const CHUNK_CHARACTERS = 64 * 1024;
/** Without this, prom-client allocates shared labels for each sample and keeps them in a weak map. */
const NO_SHARED_LABELS = {};

/**
 * Renders `sources` in the Prometheus text format, in chunks. Yields to the event loop during long renders.
 */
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
 * Uses only prom-client's registry, which needs just a name and `get` from a metric. Its counters and gauges
 * would keep a second copy of every series, keyed by a label hash, and render everything in one turn.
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

/** Removes the HELP and TYPE lines. */
function withoutHead(text: string): string {
  return text.slice(text.indexOf('\n', text.indexOf('\n') + 1) + 1);
}
