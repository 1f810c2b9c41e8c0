import { monitorEventLoopDelay } from 'node:perf_hooks';
import type { EventLoopWatch } from '../process-facts.ts';

const RESOLUTION_MS = 10;

export function watchEventLoop(): EventLoopWatch {
  const histogram = monitorEventLoopDelay({ resolution: RESOLUTION_MS });
  let isStopped = false;
  histogram.enable();
  return {
    async take() {
      // The first value needs two ticks.
      while (histogram.count === 0 && !isStopped) await new Promise((go) => setTimeout(go, RESOLUTION_MS));
      const before = performance.now();
      await new Promise((go) => setImmediate(go));
      const delays = {
        now: (performance.now() - before) / 1000,
        min: histogram.min / 1e9,
        max: histogram.max / 1e9,
        mean: histogram.mean / 1e9,
        stddev: histogram.stddev / 1e9,
        p50: histogram.percentile(50) / 1e9,
        p90: histogram.percentile(90) / 1e9,
        p99: histogram.percentile(99) / 1e9,
      };
      histogram.reset();
      return delays;
    },
    stop() {
      isStopped = true;
      histogram.disable();
    },
  };
}
