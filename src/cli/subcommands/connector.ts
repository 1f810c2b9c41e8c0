import { parseJson } from '../../base/json.ts';
import { storedConfig, validate } from '../../clients/connect/configs.ts';
import type { ConnectAddress } from '../../clients/connect/connect-address.ts';
import { ConnectApi, undefinedIfMissing } from '../../clients/connect/connect-api.ts';
import { ConnectApiError } from '../../clients/connect/connect-api-error.ts';
import { connectorPath, isAddressable } from '../../clients/connect/connector-path.ts';
import type { TaskDetails } from '../../clients/connect/connector-types.ts';
import {
  connectorOffsets,
  deleteConnector,
  describeConnector,
  listConnectors,
  resetConnectorOffsets,
  restartConnector,
  restartTask,
  setConnectorState,
} from '../../clients/connect/connectors.ts';
import { readConnectFiles, readTextFile } from '../../connect/rest/connector-files.ts';
import { connectAddressOf } from './console-connect.ts';
import { type CommonFlags, EXIT, type SubcommandContext, UsageError } from './subcommand.ts';

const DEFAULT_URL = 'http://127.0.0.1:8083';
const REMEDIES: Readonly<Record<string, string>> = {
  UNAVAILABLE: ' (see --connect-url and --tls-ca)',
  UNAUTHORIZED: ' in CONNECT_BASIC_AUTH_USER_INFO or CONNECT_BEARER_AUTH_TOKEN',
};

interface ConnectorFlags extends CommonFlags {
  readonly connectUrl?: string;
  readonly tlsCa?: string;
  readonly orUpdate?: boolean;
  readonly dryRun?: boolean;
  readonly onlyFailed?: boolean;
  readonly task?: number;
  readonly reset?: boolean;
}

interface Context extends SubcommandContext<ConnectorFlags> {
  readonly api: ConnectApi;
}

function checkedName(name: string | undefined): string {
  if (name && isAddressable(name)) return name;
  throw new UsageError(`"${name}" cannot be the name of a connector in a URL`);
}

async function list({ api, output }: Context): Promise<number> {
  const connectors = await listConnectors(api);
  output.result({ connectors }, () => {
    if (connectors.length === 0) return output.remark('there are no connectors');
    output.table(
      ['NAME', 'TYPE', 'STATE', 'TASKS', 'RUNNING', 'FAILED', 'CLASS', 'RETRYING'],
      connectors.map((row) => [
        row.name,
        row.type,
        row.state,
        row.tasks,
        row.runningTasks,
        row.failedTasks,
        row.class,
        row.retryingTasks,
      ]),
    );
  });
  return EXIT.ok;
}

function printProblem(output: Context['output'], part: string, text: string | null): void {
  // An error can quote records, which must not control the terminal.
  if (text) output.line(`\n${part}: ${text}`.replace(/[^\P{Cc}\n\t]/gu, ' '));
}

function printProgress(output: Context['output'], tasks: readonly TaskDetails[]): void {
  const rows = tasks.flatMap(({ id, trace, progress }) => progress.map((row) => ({ id, trace, ...row })));
  if (rows.length === 0) return;
  output.line('');
  output.table(
    ['TASK', 'RESOURCE', 'LAST SUCCESS', 'LAG', 'RETRIES', 'SKIPPED'],
    rows.map(({ id, resource, lastSuccess, lag, retries, skipped }) => [
      id,
      resource ?? '(whole task)',
      lastSuccess === null ? null : new Date(lastSuccess).toISOString(),
      lag,
      retries,
      skipped,
    ]),
  );
  for (const { id, omittedResources: omitted } of tasks)
    if (omitted > 0) output.remark(`task ${id} has ${omitted} more resources`);
  for (const { id, trace, resource, error, skipReason } of rows) {
    const part = resource === null ? `task ${id}` : `task ${id}, ${resource}`;
    if (error !== trace) printProblem(output, part, error);
    printProblem(output, `${part}, last skipped record`, skipReason);
  }
}

async function status({ api, output, args }: Context): Promise<number> {
  const name = checkedName(args[0]);
  const details = await describeConnector(api, name);
  const parts = [
    ['connector', details] as const,
    ...details.tasks.map((task) => [`task ${task.id}`, task] as const),
  ];
  output.result({ name, ...details, config: Object.fromEntries(details.config) }, () => {
    output.table(
      ['PART', 'STATE', 'WORKER'],
      parts.map(([part, { state, worker }]) => [part, state, worker]),
    );
    printProgress(output, details.tasks);
    for (const [part, { trace }] of parts) printProblem(output, part, trace);
    for (const warning of details.warnings) printProblem(output, 'warning', warning);
  });
  return parts.some(([, { state }]) => state === 'FAILED') ? EXIT.failed : EXIT.ok;
}

async function save(context: Context, verb: 'create' | 'update'): Promise<number> {
  const { env, api, output, flags, args } = context;
  const [definition, ...others] = readConnectFiles(env.disk, args).connectors;
  if (definition === undefined || others.length > 0)
    throw new UsageError(`${args[0]} must describe one connector, with its name and connector.class`);
  const { config, initial_state: state } = definition;
  const name = checkedName(definition.name);
  const exists = (await storedConfig(api, name).catch(undefinedIfMissing)) !== undefined;
  if (exists && verb === 'create' && flags.orUpdate !== true)
    throw new ConnectApiError(
      'CONFLICT',
      `the connector ${name} exists: add --or-update to replace its configuration`,
    );
  if (!exists && verb === 'update')
    throw new ConnectApiError('NOT_FOUND', `there is no connector ${name}: use connector create`);
  const { errors: invalid, warnings } = await validate(api, config);
  for (const warning of warnings) output.warn(warning);
  const errors = invalid.map(
    ({ key, message }) => `\n  ${message.startsWith(`${key}: `) ? '' : `${key}: `}${message}`,
  );
  if (errors.length > 0)
    throw new ConnectApiError('INVALID_CONFIG', `the configuration of ${name} is invalid:${errors.join('')}`);
  // Workers before 3.7 reject initial_state.
  const initial = state === 'RUNNING' ? undefined : { initial_state: state };
  if (exists && initial !== undefined) output.warn('initial_state does not apply to an existing connector');
  const dryRun = flags.dryRun === true;
  if (!dryRun && exists) await api.send('PUT', `${connectorPath(name)}/config`, config);
  else if (!dryRun) await api.send('POST', '/connectors', { name, config, ...initial });
  const done = exists ? 'updated' : 'created';
  output.result({ name, action: exists ? 'update' : 'create', dryRun, warnings }, () =>
    output.line(dryRun ? `connector ${name} can be ${done} (dry run)` : `${done} connector ${name}`),
  );
  return EXIT.ok;
}

async function setState(
  { api, output, args }: Context,
  action: 'pause' | 'resume' | 'stop',
): Promise<number> {
  const name = checkedName(args[0]);
  await setConnectorState(api, name, action);
  output.result({ name, action }, () => output.line(`requested to ${action} connector ${name}`));
  return EXIT.ok;
}

async function restart({ api, output, flags, args }: Context): Promise<number> {
  const name = checkedName(args[0]);
  const { task, onlyFailed = false } = flags;
  if (task === undefined) await restartConnector(api, name, onlyFailed);
  else await restartTask(api, name, task);
  const part = task !== undefined ? `task ${task} of ` : onlyFailed ? 'the failed parts of ' : '';
  output.result({ name, action: 'restart' }, () =>
    output.line(`requested to restart ${part}connector ${name}`),
  );
  return EXIT.ok;
}

async function remove({ api, output, args }: Context): Promise<number> {
  const name = checkedName(args[0]);
  await deleteConnector(api, name);
  output.result({ name, action: 'delete' }, () => output.line(`deleted connector ${name}`));
  return EXIT.ok;
}

/** Keeps JSON text as it is, so that large numbers stay exact. Quotes it if hiding a secret has made it invalid. */
function embedded(json: string): string {
  try {
    parseJson(json);
    return json;
  } catch {
    return JSON.stringify(json);
  }
}

async function offsets({ api, output, flags, args }: Context): Promise<number> {
  const name = checkedName(args[0]);
  const reset = flags.reset === true;
  const found = await connectorOffsets(api, name);
  if (reset) await resetConnectorOffsets(api, name);
  if (output.json) {
    const items = found.map(
      ({ partition, offset }) => `{"partition":${embedded(partition)},"offset":${embedded(offset)}}`,
    );
    output.line(`{"name":${JSON.stringify(name)},"reset":${reset},"offsets":[${items.join(',')}]}`);
  } else if (found.length > 0) {
    output.table(
      ['PARTITION', reset ? 'OLD OFFSET' : 'OFFSET'],
      found.map(({ partition, offset }) => [partition, offset]),
    );
  }
  if (reset) output.remark(`reset the offsets of connector ${name}`);
  else if (found.length === 0) output.remark(`connector ${name} has no offsets`);
  return EXIT.ok;
}

const SUBCOMMANDS = {
  list,
  status,
  create: (context: Context) => save(context, 'create'),
  update: (context: Context) => save(context, 'update'),
  pause: (context: Context) => setState(context, 'pause'),
  resume: (context: Context) => setState(context, 'resume'),
  stop: (context: Context) => setState(context, 'stop'),
  restart,
  delete: remove,
  offsets,
};

export type ConnectorSubcommand = keyof typeof SUBCOMMANDS;

async function addressOf({ env, flags }: SubcommandContext<ConnectorFlags>): Promise<ConnectAddress> {
  const url = flags.connectUrl ?? (process.env['CONNECT_URL'] || DEFAULT_URL);
  const address = await connectAddressOf(env, url);
  if (flags.tlsCa === undefined) return address;
  if (!/^https:/i.test(url)) throw new UsageError('--tls-ca needs an https URL: set --connect-url');
  return { ...address, connectSsl: { ca: readTextFile(env.disk, flags.tlsCa) } };
}

export function connectorSubcommand(
  name: ConnectorSubcommand,
): (context: SubcommandContext<ConnectorFlags>) => Promise<number> {
  return async (context) => {
    const { output, signal } = context;
    const env = { ...context.env, waitLog: output };
    const options = await addressOf(context);
    const api = new ConnectApi(env, options, signal);
    try {
      return await SUBCOMMANDS[name]({ api, ...context });
    } catch (error) {
      if (!(error instanceof ConnectApiError)) throw error;
      output.error(error.code, error.message + (REMEDIES[error.code] ?? ''));
      return EXIT.failed;
    } finally {
      api.close();
    }
  };
}
