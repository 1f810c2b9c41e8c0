import { type IntervalHistogram, monitorEventLoopDelay } from 'node:perf_hooks';
import type { EventLoopWatch } from '../process-facts.ts';

/** Node's default of 10 ms wakes the process often enough to cost almost 1% of a core. */
const RESOLUTION_MS = 100;

export function watchEventLoop(): EventLoopWatch {
  const histogram = monitorEventLoopDelay({ resolution: RESOLUTION_MS });
  let last: ReturnType<typeof delaysIn> | undefined;
  let isStopped = false;
  histogram.enable();
  return {
    async take() {
      // The first value needs two ticks.
      while (last === undefined && histogram.count === 0 && !isStopped)
        await new Promise((go) => setTimeout(go, RESOLUTION_MS / 4));
      const before = performance.now();
      await new Promise((go) => setImmediate(go));
      if (last === undefined || histogram.count > 0) {
        last = delaysIn(histogram);
        histogram.reset();
      }
      return { now: (performance.now() - before) / 1000, ...last };
    },
    stop() {
      isStopped = true;
      histogram.disable();
    },
  };
}

/** In seconds. The histogram records intervals between ticks, so the resolution is subtracted. */
function delaysIn(histogram: IntervalHistogram) {
  const delay = (betweenNs: number) => Math.max(0, betweenNs / 1e9 - RESOLUTION_MS / 1000);
  return {
    min: delay(histogram.min),
    max: delay(histogram.max),
    mean: delay(histogram.mean),
    stddev: histogram.stddev / 1e9,
    p50: delay(histogram.percentile(50)),
    p90: delay(histogram.percentile(90)),
    p99: delay(histogram.percentile(99)),
  };
}
