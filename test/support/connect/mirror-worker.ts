import assert from 'node:assert/strict';
import { mirrorCheckpoint } from '../../../src/connect/connectors/mirror/mirror-checkpoint.ts';
import { mirrorSource } from '../../../src/connect/connectors/mirror/mirror-source.ts';
import { JsonConverter } from '../../../src/connect/converters/json.ts';
import { ByteArrayConverter } from '../../../src/connect/converters/simple.ts';
import { Plugins } from '../../../src/connect/plugins/plugins.ts';
import { RegexRouter } from '../../../src/connect/transforms/topics.ts';
import { Worker } from '../../../src/connect/worker/worker.ts';
import { parseWorkerConfig } from '../../../src/connect/worker/worker-config.ts';
import type { Env } from '../../../src/env/env.ts';

/** Simulated time does not wait for an import. */
const LOADED = [mirrorSource, mirrorCheckpoint, ByteArrayConverter, JsonConverter, RegexRouter];

/** Starts a worker that has the mirror's plugins. */
export function startWorker(env: Env, servers: string, settings = {}): Promise<Worker> {
  const clientSettings = { 'bootstrap.servers': servers };
  const sources = { readFile: assert.fail, environment: {} } as never;
  const plugins = new Plugins(env, {
    plugins: LOADED,
    clientSettings,
    workerSettings: {},
    allowedPaths: [],
    sources,
    realPath: String,
  });
  const config = parseWorkerConfig({
    ...clientSettings,
    'session.timeout.ms': '6000',
    'offset.storage.partitions': '1',
    'status.storage.partitions': '1',
    ...settings,
  });
  return Worker.start(env, { workerId: 'worker', config, plugins });
}
