/** A session with every route of the REST API, which runs on our worker and on Apache's. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { callConnect } from '../../../tools/peers/connect.ts';
import { until } from '../../../tools/until.ts';
import type { Workspace } from '../../../tools/workspace.ts';
import { repositoryPath } from '../paths.ts';

export const SESSION_FILE = repositoryPath('test/golden/connect/rest-session.json');

/** By request: the status and the normalized body. */
export type Session = Record<string, [status: number, body: unknown]>;

const SOURCE = 'org.apache.kafka.connect.file.FileStreamSourceConnector';
const SINK = 'org.apache.kafka.connect.file.FileStreamSinkConnector';
/** Fields whose text differs between implementations or runs. */
const FREE_TEXT = /^(?:message|trace|worker_id|commit|kafka_cluster_id|file|filename)$/;
/** The field of a task's status that Apache's worker does not have. */
const ADDED_FIELD = 'progress';

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null;

function mapValues(value: object, map: (item: unknown, key: string) => unknown): Record<string, unknown> {
  const entries = Object.entries(value)
    .filter(([key]) => key !== ADDED_FIELD)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(entries.map(([key, item]) => [key, map(item, key)]));
}

/** Keeps all values except free text. Lists of names have no order. */
function values(json: unknown): unknown {
  if (Array.isArray(json))
    return json.every((item) => typeof item === 'string') ? json.toSorted() : json.map(values);
  return isObject(json)
    ? mapValues(json, (item, key) => (FREE_TEXT.test(key) ? typeof item : values(item)))
    : json;
}

/** Keeps field names and types. A list becomes its distinct element shapes, and null counts as a missing text. */
function shape(json: unknown): unknown {
  if (!Array.isArray(json))
    return isObject(json) ? mapValues(json, shape) : json === null ? 'string' : typeof json;
  const shapes = new Set(json.filter(isObject).map((item) => JSON.stringify(shape(item))));
  return [...shapes].sort().map((text) => JSON.parse(text));
}

/** The shape, and the keys that have errors. */
function validation(json: unknown): unknown {
  const { configs } = json as { configs: { value: { name: string; errors: string[] } | null }[] };
  const invalid = configs.flatMap(({ value }) => (value?.errors.length ? value.name : []));
  return { shape: shape(json), invalid: invalid.sort() };
}

/** The keys of a task's configuration depend on the plugin. */
const taskList = (json: unknown): unknown =>
  (json as { id: unknown; config: unknown }[]).map(({ id, config }) => ({
    id: values(id),
    config: typeof config,
  }));

interface Step {
  readonly body?: unknown;
  /** Repeats the request until its JSON text matches. */
  readonly until?: RegExp;
  readonly keep?: (json: unknown) => unknown;
}

/** Runs the session on a worker without connectors, which may use the workspace. */
export async function runRestSession(
  url: string,
  workspace: Workspace,
  { isApache = false } = {},
): Promise<Session> {
  const session: Session = {};
  const step = async (request: string, { body, until: wanted, keep = values }: Step = {}): Promise<void> => {
    const [method = '', path = ''] = request.split(' ');
    const response = await until(
      `${request} with ${wanted}`,
      async () => {
        const got = await callConnect(url, method, path, body);
        // Apache's worker refuses requests during a rebalance.
        const isRebalancing = got.status >= 409 && /rebalance|stale/i.test(JSON.stringify(got.body));
        return !isRebalancing && (wanted?.test(JSON.stringify(got.body)) ?? true) && got;
      },
      { everyMs: 50 },
    );
    let name = request;
    for (let count = 2; name in session; count++) name = `${request} #${count}`;
    session[name] = [response.status, (response.status < 300 ? keep : values)(response.body) ?? null];
  };
  const state = (name: string, wanted: string): Promise<void> =>
    step(`GET /connectors/${name}/status`, { until: new RegExp(`"${wanted}".*"${wanted}"`) });
  const source = { 'connector.class': SOURCE, file: workspace.file('in.txt', 'a\nb\n'), topic: 'lines' };
  const sink = { 'connector.class': SINK, file: join(workspace.path, 'out.txt'), topics: 'lines' };

  await step('GET /');
  await step('GET /health');
  await step('GET /connectors');
  await step('GET /nothing');
  await step('DELETE /connectors');
  for (const part of [
    '',
    '/config',
    '/status',
    '/tasks',
    '/tasks-config',
    '/tasks/0/status',
    '/topics',
    '/offsets',
  ])
    await step(`GET /connectors/none${part}`);
  for (const part of ['pause', 'resume', 'stop', 'topics/reset']) await step(`PUT /connectors/none/${part}`);
  for (const part of ['restart', 'restart?includeTasks=true', 'tasks/0/restart'])
    await step(`POST /connectors/none/${part}`);
  for (const part of ['', '/offsets']) await step(`DELETE /connectors/none${part}`);
  await step('PATCH /connectors/none/config', { body: { topic: 'x' } });

  await step('GET /connector-plugins', { keep: shape });
  await step('GET /connector-plugins?connectorsOnly=false', { keep: shape });
  for (const name of [SOURCE, 'FileStreamSink', 'JsonConverter', 'None'])
    await step(`GET /connector-plugins/${name}/config`, { keep: shape });
  const validate = (note: string, plugin: string, body: object): Promise<void> =>
    step(`PUT /connector-plugins/${plugin}/config/validate (${note})`, { body, keep: validation });
  const router = { transforms: 'r', 'transforms.r.type': 'org.apache.kafka.connect.transforms.RegexRouter' };
  await validate('valid', 'FileStreamSourceConnector', { name: 'v', ...source });
  await validate('no name', SOURCE, source);
  await validate('no topic', 'FileStreamSource', { name: 'v', ...source, topic: undefined });
  await validate('bad values', SOURCE, {
    name: 'v',
    ...source,
    'tasks.max': 'x',
    'errors.tolerance': 'some',
  });
  await validate('transform', SOURCE, { name: 'v', ...source, ...router, 'transforms.r.regex': '.*' });
  await validate('two subscriptions', SINK, { name: 'v', ...sink, 'topics.regex': 'l.*' });
  await validate('other plugin', SINK, source);
  await validate('unknown plugin', 'None', { 'connector.class': 'None' });
  await validate('no class', SOURCE, {});

  const create = (note: string, body: unknown): Promise<void> => step(`POST /connectors (${note})`, { body });
  await create('no name', { config: source });
  await create('two names', { name: 'in', config: { ...source, name: 'other' } });
  await create('no class', { name: 'in', config: { topic: 'lines' } });
  await create('unknown class', { name: 'in', config: { 'connector.class': 'None' } });
  await create('no topic', { name: 'in', config: { ...source, topic: undefined } });
  await create('bad state', { name: 'in', config: source, initial_state: 'ASLEEP' });
  await create('malformed', '{"name":');
  await create('valid', { name: 'in', config: { ...source, 'tasks.max': 1 } });
  await state('in', 'RUNNING');
  await create('again', { name: 'in', config: source });
  await step('PUT /connectors/out/config (other name)', { body: { ...sink, name: 'other' } });
  await step('PUT /connectors/out/config (new)', { body: sink });
  await state('out', 'RUNNING');
  await step('GET /connectors');
  await step('GET /connectors?expand=status&expand=info');
  await step('GET /connectors/in/');
  await step('GET /connectors/in/config');
  await step('GET /connectors/in/tasks', { keep: taskList });
  await step('GET /connectors/in/tasks-config', { keep: (json) => Object.keys(Object(json)) });
  for (const task of ['0', '7', 'x']) await step(`GET /connectors/in/tasks/${task}/status`);
  // Our file source adds checksums to its offsets, to detect a replaced file.
  const withoutChecksum = (json: unknown): unknown =>
    values(
      JSON.parse(
        JSON.stringify(json, (key, value) => (/^(?:checksum|crc|verified)$/.test(key) ? undefined : value)),
      ),
    );
  await step('GET /connectors/in/offsets', { until: /"position":4/, keep: withoutChecksum });
  await step('GET /connectors/out/offsets', { until: /"kafka_offset":[2-9]/, keep: shape });
  for (const name of ['in', 'out']) await step(`GET /connectors/${name}/topics`, { until: /lines/ });
  await step('PUT /connectors/in/topics/reset');
  await step('GET /connectors/in/topics', { until: /\[\]/ });

  await step('PUT /connectors/in/config (changed)', { body: { ...source, 'batch.size': '10' } });
  await step('PATCH /connectors/in/config', { body: { 'batch.size': null, 'errors.tolerance': 'all' } });
  await step('PATCH /connectors/in/config (invalid)', { body: { topic: null } });
  await state('in', 'RUNNING');
  await step('PUT /connectors/out/pause');
  await state('out', 'PAUSED');
  await step('PUT /connectors/out/resume');
  await state('out', 'RUNNING');
  for (const part of [
    'restart?onlyFailed=true',
    'restart?includeTasks=true',
    'restart',
    'tasks/0/restart',
    'tasks/7/restart',
  ]) {
    await step(`POST /connectors/out/${part}`);
    await state('out', 'RUNNING');
  }

  const offsets = (partition: object, offset: object | null): Step => ({
    body: { offsets: [{ partition, offset }] },
  });
  const inFile = { filename: source.file };
  const inTopic = { kafka_topic: 'lines', kafka_partition: 0 };
  await step('PATCH /connectors/in/offsets (running)', offsets(inFile, { position: 2 }));
  await step('DELETE /connectors/in/offsets (running)');
  for (const name of ['in', 'out']) {
    await step(`PUT /connectors/${name}/stop`);
    await step(`GET /connectors/${name}/status`, { until: /"STOPPED".*"tasks":\[\]/ });
    await step(`GET /connectors/${name}/tasks`);
  }
  await step('PATCH /connectors/in/offsets (none)', { body: { offsets: [] } });
  await step('PATCH /connectors/in/offsets (invalid)', offsets(inFile, { position: 'x' }));
  await step(
    'PATCH /connectors/out/offsets (invalid)',
    offsets({ kafka_topic: 'lines' }, { kafka_offset: 1 }),
  );
  await step('PATCH /connectors/in/offsets', offsets(inFile, { position: 2 }));
  await step('PATCH /connectors/out/offsets', offsets(inTopic, { kafka_offset: 1 }));
  for (const name of ['in', 'out']) {
    await step(`GET /connectors/${name}/offsets`);
    await step(`DELETE /connectors/${name}/offsets`);
    // Apache's worker lists a source's partitions before it reads the offsets topic to the end, so a deleted
    // partition can appear once more, with a null offset.
    await step(`GET /connectors/${name}/offsets`, isApache ? { until: /^(?!.*"offset":null)/ } : {});
  }

  await create('stopped', { name: 'a b/ü', config: source, initial_state: 'STOPPED' });
  await step('GET /connectors/a%20b%2F%C3%BC/status', { until: /STOPPED/ });
  const cast = { transforms: 'c', 'transforms.c.type': 'org.apache.kafka.connect.transforms.Cast$Value' };
  await create('failing', { name: 'bad', config: { ...source, ...cast, 'transforms.c.spec': 'int32' } });
  await step('GET /connectors/bad/status', { until: /FAILED/ });
  await step('POST /connectors/bad/restart?includeTasks=true&onlyFailed=true');
  for (const name of ['in', 'out', 'bad', 'a%20b%2F%C3%BC']) await step(`DELETE /connectors/${name}`);
  await step('GET /connectors', { until: /\[\]/ });
  return session;
}

export function recordedSession(): Session {
  return JSON.parse(readFileSync(SESSION_FILE, 'utf8'));
}

/** One line for each request whose response differs from Apache's. */
export function differences(ours: Session, apache: Session): string[] {
  return Object.keys({ ...apache, ...ours })
    .filter((request) => !isDeepStrictEqual(ours[request], apache[request]))
    .map(
      (request) =>
        `${request}: ${JSON.stringify(ours[request])}, expected ${JSON.stringify(apache[request])}`,
    );
}
