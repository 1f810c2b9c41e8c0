import { createNodeEnv } from '../../env/node/create-node-env.ts';
import { ClientMetrics } from './client-metrics.ts';

export { ClientMetrics, type MeasuredClient, type MetricsRegistry } from './client-metrics.ts';

/** A place for the metrics of clients of this process: see docs/operations/monitoring.md. */
export function createClientMetrics(): ClientMetrics {
  return new ClientMetrics(createNodeEnv({ logLevel: 'warn' }));
}
