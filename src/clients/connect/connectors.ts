/** Reads and controls the connectors of a worker. Results have no secrets. */
import * as v from 'valibot';
import { membersOf } from '../../base/json-members.ts';
import { byText } from '../../base/text.ts';
import { hideSecrets, optionalText, storedConfig } from './configs.ts';
import { type ConnectApi, undefinedIfMissing } from './connect-api.ts';
import { connectorPath } from './connector-path.ts';
import type {
  ConnectorDetails,
  ConnectorOffset,
  ConnectorRow,
  ProgressRow,
  RunStatus,
} from './connector-types.ts';

const runEntries = { state: v.string(), worker_id: optionalText, trace: optionalText };
const progressEntries = {
  last_success: v.nullable(v.number()),
  lag: v.nullable(v.number()),
  retries: v.number(),
  skipped: v.number(),
  skip_reason: optionalText,
  error: optionalText,
};
const progressShape = v.object({
  resources: v.array(v.object({ name: v.string(), ...progressEntries })),
  resource_count: v.number(),
  failing_resource_count: v.number(),
  ...progressEntries,
});
const statusShape = v.object({
  type: v.nullish(v.string(), 'unknown'),
  connector: v.object(runEntries),
  tasks: v.array(v.object({ id: v.number(), progress: v.optional(progressShape), ...runEntries })),
  warnings: v.optional(v.array(v.string())),
});
type Status = v.InferOutput<typeof statusShape>;

const listShape = v.record(
  v.string(),
  v.object({
    status: v.optional(statusShape),
    info: v.optional(v.object({ config: v.object({ 'connector.class': optionalText }) })),
  }),
);
const offsetsShape = v.object({ offsets: v.array(v.object({})) });

/** A connector has no status until a worker has started it. */
const NO_STATUS: Status = {
  type: 'unknown',
  connector: { state: 'UNASSIGNED', worker_id: null, trace: null },
  tasks: [],
};

/** Works on the text, because parsing would round offsets beyond 2^53. */
function memberText(json: string, name: string): string {
  return [...membersOf(json)].find((member) => member.name === `"${name}"`)?.text ?? 'null';
}

function isRetrying({ state, trace, progress }: Status['tasks'][number]): boolean {
  return state === 'RUNNING' && Boolean(trace || progress?.error || progress?.failing_resource_count);
}

function progressRows(api: ConnectApi, { progress }: Status['tasks'][number]): ProgressRow[] {
  if (progress === undefined) return [];
  return [{ name: null, ...progress }, ...progress.resources].map((row) => ({
    resource: row.name && api.redact(row.name),
    lastSuccess: row.last_success,
    lag: row.lag,
    retries: row.retries,
    skipped: row.skipped,
    skipReason: row.skip_reason && api.redact(row.skip_reason),
    error: row.error && api.redact(row.error),
  }));
}

export async function listConnectors(api: ConnectApi): Promise<ConnectorRow[]> {
  const all = await api.read(listShape, '/connectors?expand=status&expand=info');
  return Object.entries(all)
    .sort(([a], [b]) => byText(a, b))
    .map(([name, { status: { type, connector, tasks } = NO_STATUS, info }]) => ({
      name,
      type,
      class: info?.config['connector.class'] ?? '',
      state: connector.state,
      tasks: tasks.length,
      runningTasks: tasks.filter(({ state }) => state === 'RUNNING').length,
      failedTasks: tasks.filter(({ state }) => state === 'FAILED').length,
      retryingTasks: tasks.filter(isRetrying).length,
    }));
}

export async function describeConnector(api: ConnectApi, name: string): Promise<ConnectorDetails> {
  const config = await storedConfig(api, name);
  const [secretKeys, { type, connector, tasks, warnings = [] } = NO_STATUS] = await Promise.all([
    hideSecrets(api, config),
    api.read(statusShape, `${connectorPath(name)}/status`).catch(undefinedIfMissing),
  ]);
  const shown = ({ state, worker_id, trace }: Status['connector']): RunStatus => ({
    state,
    worker: worker_id,
    trace: trace && api.redact(trace),
  });
  return {
    type,
    ...shown(connector),
    warnings: warnings.map((warning) => api.redact(warning)),
    tasks: tasks
      .map((task) => ({
        id: task.id,
        ...shown(task),
        isRetrying: isRetrying(task),
        progress: progressRows(api, task),
        omittedResources: task.progress ? task.progress.resource_count - task.progress.resources.length : 0,
      }))
      .sort((a, b) => a.id - b.id),
    config: Object.entries(config)
      .sort(([a], [b]) => byText(a, b))
      .map(([key, value]) => [key, secretKeys.has(key) ? null : value] as const),
  };
}

export async function connectorOffsets(api: ConnectApi, name: string): Promise<ConnectorOffset[]> {
  // Some sources use their connection URL as the partition.
  await hideSecrets(api, await storedConfig(api, name));
  const json = await api.send('GET', `${connectorPath(name)}/offsets`);
  api.parse(offsetsShape, json);
  return [...membersOf(memberText(json.trim(), 'offsets'))]
    .map(({ text }) => ({
      partition: api.redact(memberText(text, 'partition')),
      offset: api.redact(memberText(text, 'offset')),
    }))
    .sort((a, b) => a.partition.localeCompare(b.partition, 'en', { numeric: true }));
}

export async function setConnectorState(
  api: ConnectApi,
  name: string,
  action: 'pause' | 'resume' | 'stop',
): Promise<void> {
  await api.send('PUT', `${connectorPath(name)}/${action}`);
}

/** Also restarts the tasks. */
export async function restartConnector(api: ConnectApi, name: string, onlyFailed: boolean): Promise<void> {
  await api.send('POST', `${connectorPath(name)}/restart?includeTasks=true&onlyFailed=${onlyFailed}`);
}

export async function restartTask(api: ConnectApi, name: string, task: number): Promise<void> {
  await api.send('POST', `${connectorPath(name)}/tasks/${task}/restart`);
}

export async function resetConnectorOffsets(api: ConnectApi, name: string): Promise<void> {
  await api.send('DELETE', `${connectorPath(name)}/offsets`);
}

export async function deleteConnector(api: ConnectApi, name: string): Promise<void> {
  await api.send('DELETE', connectorPath(name));
}
