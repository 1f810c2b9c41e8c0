// The entry point `streamkeeper/connect`. See docs/connect/getting-started.md.

import type { ConfigDefs } from '../base/config-keys/config-def.ts';
import { createNodeEnv } from '../env/node/create-node-env.ts';
import type { Settings } from './core/config.ts';
import type { SinkConnector, SourceConnector } from './core/connector.ts';
import type { ConnectOptions, RunningConnect } from './rest/options.ts';
import { openSinkTest, openSourceTest, type SinkTest, type SourceTest } from './testing/test-connector.ts';

export { bool, double, int, list, long, password, string } from '../base/config-keys/config-def.ts';
export { ConfigError } from '../base/config-keys/config-error.ts';
export { atLeast, between, oneOf } from '../base/config-keys/validators.ts';
export { type ConfigProblem, required, type Settings } from './core/config.ts';
export {
  type MonitorContext,
  type SinkConnector,
  type SinkContext,
  type SinkTask,
  type SourceConnector,
  type SourceContext,
  type SourceMonitor,
  type SourceTask,
  sinkConnector,
  sourceConnector,
} from './core/connector.ts';
export { DataError, RetriableError } from './core/errors.ts';
export { type Converter, converter, type PluginContext, predicate, transform } from './core/plugin.ts';
export type { Plugin } from './core/plugin-finder.ts';
export type { Progress, RetainedWal, TaskProgress } from './core/progress.ts';
export type { ConnectRecord, Header, OffsetMap, Schema, SinkRecord, SourceRecord } from './core/record.ts';
export type { ConnectorOptions, RestUser } from './rest/options.ts';
export {
  type ConnectorInfo,
  type ConnectorOffset,
  type ConnectorStatus,
  type WorkerApi,
  WorkerError,
} from './worker/worker-api.ts';
export type { ConnectOptions, RunningConnect };

/** Starts a Connect worker with its REST API. Rejects with a `ConfigError` or a `KafkaError`. */
export async function startConnect(options: ConnectOptions): Promise<RunningConnect> {
  const { ConnectService } = await import('./rest/service.ts');
  const service = new ConnectService(createNodeEnv({ logLevel: options.logLevel ?? 'warn' }), options);
  await service.listen(0, 'the option port');
  await service.start();
  return service;
}

export type { SinkTest, SourceTest };

/** Opens a source connector's task for a test, without a worker or a broker. */
export function testSource<D extends ConfigDefs>(
  connector: SourceConnector<D>,
  settings: Settings = {},
): Promise<SourceTest> {
  return openSourceTest(createNodeEnv({ logLevel: 'warn' }), connector, settings);
}

/** Opens a sink connector's task for a test, without a worker or a broker. */
export function testSink<D extends ConfigDefs>(
  connector: SinkConnector<D>,
  settings: Settings = {},
): Promise<SinkTest> {
  return openSinkTest(createNodeEnv({ logLevel: 'warn' }), connector, settings);
}
