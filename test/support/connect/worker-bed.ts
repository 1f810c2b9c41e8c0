import { int, string } from '../../../src/base/config-keys/config-def.ts';
import { ConfigError } from '../../../src/base/config-keys/config-error.ts';
import { pause } from '../../../src/base/pause.ts';
import { httpSink } from '../../../src/connect/connectors/http/index.ts';
import type { Settings } from '../../../src/connect/core/config.ts';
import {
  type Connector,
  type SinkContext,
  sinkConnector,
  sourceConnector,
} from '../../../src/connect/core/connector.ts';
import { converter } from '../../../src/connect/core/plugin.ts';
import type { PluginsApi } from '../../../src/connect/plugins/plugins-api.ts';
import { Worker } from '../../../src/connect/worker/worker.ts';
import { parseWorkerConfig } from '../../../src/connect/worker/worker-config.ts';
import type { Env } from '../../../src/env/env.ts';

export const SHARDS = ['a', 'b', 'c', 'd'];

/** Counts in each shard. Which task has a shard depends on the number of tasks. */
const numbers = sourceConnector({
  name: 'numbers',
  config: { shards: string(''), count: int(5), 'every.ms': int(100), secret: string('') },
  taskConfigs: ({ secret }, maxTasks) =>
    Array.from({ length: maxTasks }, (_, task) => ({
      secret,
      shards: SHARDS.filter((_shard, index) => index % maxTasks === task).join(''),
    })),
  open({ shards, count, everyMs }, context) {
    const next = new Map(
      [...shards].map((shard) => [shard, Number(context.offset({ shard })?.['next'] ?? 0)]),
    );
    return {
      async poll(signal) {
        const open = [...next].filter(([, number]) => number < count);
        await pause(context.env.timers, open.length > 0 ? everyMs : 60_000, signal);
        return open.map(([shard, number]) => {
          next.set(shard, number + 1);
          const position = { sourcePartition: { shard }, sourceOffset: { next: number + 1 } };
          return { topic: 'numbers', key: shard, value: `${shard}${number}`, ...position };
        });
      },
    };
  },
});

const text = converter({
  name: 'text',
  config: {},
  create: () => ({
    fromConnect: (_topic, _schema, value) => (value == null ? null : Buffer.from(String(value))),
    toConnect: (_topic, bytes) => ({ value: bytes?.toString() ?? null }),
  }),
});

export interface Outside {
  /** What the sink has flushed. */
  readonly stored: string[];
  isBroken?: boolean;
  readonly connectors?: readonly Connector[];
  onOpen?(context: SinkContext): void;
}

function pluginsOf(outside: Outside): PluginsApi {
  const store = sinkConnector({
    name: 'store',
    config: {},
    open(_config, context) {
      outside.onOpen?.(context);
      if (outside.isBroken) throw new Error('the store is broken');
      const buffered: string[] = [];
      return {
        put: (records) => void buffered.push(...records.map(({ value }) => String(value))),
        flush: () => void outside.stored.push(...buffered.splice(0)),
      };
    },
  });
  const find = (name: string | undefined) =>
    [numbers, store, httpSink, ...(outside.connectors ?? [])].find((one) => one.name === name) as
      | Connector
      | undefined;
  const missing = (name: string) => Promise.reject(new ConfigError(`There is no plugin ${name}`));
  return {
    connector: async (name) => find(name) ?? missing(name),
    converter: async () => text,
    transform: missing,
    predicate: missing,
    typeOf: (name) => find(name)?.kind ?? 'unknown',
    resolve: async (config) => ({
      values: Object.fromEntries(
        Object.entries(config).map(([key, value]) => [key, value.replace('<ref>', 'hunter2')]),
      ),
      redact: (message) => message,
    }),
    resolvePath: (path) => path,
    warningsOf: async () => [],
    errorsOf: async (config) => (find(config['connector.class']) ? [] : ['There is no such plugin']),
  };
}

export function startWorker(
  env: Env,
  workerId: string,
  settings: Settings,
  outside: Outside,
): Promise<Worker> {
  const config = parseWorkerConfig({
    'offset.flush.interval.ms': '500',
    'offset.storage.partitions': '1',
    ...settings,
  });
  return Worker.start(env, { workerId, config, plugins: pluginsOf(outside) });
}

/** The values that the source writes with this `count`, sorted. */
export function allNumbers(count: number): string[] {
  return SHARDS.flatMap((shard) => Array.from({ length: count }, (_, number) => `${shard}${number}`)).sort();
}
