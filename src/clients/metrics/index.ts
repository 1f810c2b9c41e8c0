import { createNodeEnv } from '../../env/node/create-node-env.ts';
import { ClientMetrics } from './client-metrics.ts';

export { ClientMetrics, type MeasuredClient, type MetricsRegistry } from './client-metrics.ts';

/** Creates a collector of client metrics. See docs/operations/monitoring.md. */
export function createClientMetrics(): ClientMetrics {
  return new ClientMetrics(createNodeEnv({ logLevel: 'warn' }));
}
