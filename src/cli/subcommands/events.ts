import { pause } from '../../base/pause.ts';
import {
  type EventCursors,
  type EventServers,
  readEvents,
  type ServerReport,
} from '../../clients/events/read-events.ts';
import { Cluster } from '../../clients/kafka/cluster/cluster.ts';
import { parseConnectString } from '../../clients/zookeeper/core/connect-string.ts';
import { endWhenUnread } from '../../env/node/standard-output.ts';
import { describeEvent } from '../../events/describe.ts';
import type { ClusterEvent } from '../../events/event.ts';
import { securityOfSubcommand } from '../common/zookeeper-access.ts';
import { adminOptions, type ConnectionFlags } from './connection.ts';
import { type EventFilterFlags, eventFilter, isKnownType } from './event-filter.ts';
import { jsonText, type Output } from './output.ts';
import { EXIT, type SubcommandContext } from './subcommand.ts';

interface EventsFlags extends ConnectionFlags, EventFilterFlags {
  readonly zookeeper?: string;
  readonly zookeeperConfig?: string;
  readonly follow?: boolean;
}

type Context = SubcommandContext<EventsFlags>;
type Filter = (event: ClusterEvent) => boolean;

const DEFAULT_ZOOKEEPER = '127.0.0.1:2181';
const DEFAULT_TIMEOUT_MS = 5000;
const FOLLOW_INTERVAL_MS = 1000;

/** The `events` subcommand. */
export async function showEvents(context: Context): Promise<number> {
  const matches = eventFilter(context.flags, context.env.clock.nowMs());
  if (context.flags.follow === true) endWhenUnread();
  const servers = await serversOf(context);
  try {
    return await (context.flags.follow === true ? follow : printOnce)(context, servers, matches);
  } finally {
    servers.kafka?.close();
  }
}

/** Reads the kinds of server that are named, or both at their default addresses. */
async function serversOf(context: Context): Promise<EventServers> {
  const { env, flags, output } = context;
  const { bootstrapServer, commandConfig, set, timeout: timeoutMs = DEFAULT_TIMEOUT_MS } = flags;
  const namesBrokers = Boolean(
    bootstrapServer ?? commandConfig ?? set ?? process.env['KAFKA_BOOTSTRAP_SERVERS'],
  );
  const named = flags.zookeeper ?? (process.env['ZOOKEEPER_CONNECT'] || undefined);
  const connectString = named ?? (namesBrokers ? undefined : DEFAULT_ZOOKEEPER);
  const zookeeper =
    connectString === undefined
      ? undefined
      : {
          servers: parseConnectString(connectString).servers,
          security: await securityOfSubcommand(env, flags.zookeeperConfig),
        };
  if (zookeeper === undefined) {
    output.remark("add --zookeeper for ZooKeeper's events");
    output.warnOfUnused('brokers only', { '--zookeeper-config': flags.zookeeperConfig });
  }
  if (named !== undefined && !namesBrokers) {
    output.remark("add --bootstrap-server for the brokers' events");
    return { zookeeper, timeoutMs };
  }
  const timeouts = { requestTimeoutMs: timeoutMs, connectTimeoutMs: timeoutMs };
  const kafka = new Cluster(env, { ...adminOptions(context), ...timeouts, isImpatient: true });
  return { kafka, zookeeper, timeoutMs };
}

async function printOnce({ env, output }: Context, servers: EventServers, matches: Filter): Promise<number> {
  const batch = await readEvents(env, servers);
  const events = batch.events.filter(matches);
  output.result({ events, servers: batch.servers }, () => {
    for (const event of events) printEvent(output, event);
    for (const report of batch.servers) printNotices(output, report);
    if (events.length === 0 && batch.events.length > 0) output.remark('no event matches');
  });
  return batch.servers.every(({ status }) => status === 'read') ? EXIT.ok : EXIT.failed;
}

async function follow(
  { env, output, signal }: Context,
  servers: EventServers,
  matches: Filter,
): Promise<number> {
  const lastReports = new Map<string, ServerReport>();
  let cursors: EventCursors = {};
  while (!signal.aborted) {
    const batch = await readEvents(env, servers, cursors);
    cursors = batch.cursors;
    for (const event of batch.events.filter(matches)) printEvent(output, event);
    for (const report of batch.servers) {
      const key = `${report.kind} ${report.address}`;
      printNotices(output, report, lastReports.get(key));
      lastReports.set(key, report);
    }
    try {
      await pause(env.timers, FOLLOW_INTERVAL_MS, signal);
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }
  return EXIT.ok;
}

function printEvent(output: Output, event: ClusterEvent): void {
  if (output.json) {
    output.line(jsonText(event));
    return;
  }
  const { timeMs, server, type } = event;
  const time = output.style('dim', new Date(timeMs).toISOString());
  const text = isKnownType(type) ? describeEvent(event) : jsonText(event);
  output.line(`${time}  ${`${server.kind} ${server.id < 0 ? '?' : server.id}`.padEnd(11)}  ${text}`);
}

/** Warns of missing events, and of a status that differs from the last one. */
function printNotices(output: Output, report: ServerReport, last?: ServerReport): void {
  const { kind, id, address, status, error, restarted, dropped, withheld } = report;
  const name = `${kind === 'broker' ? 'broker' : 'ZooKeeper server'} ${id === null ? '' : `${id} `}at ${address}`;
  if (status !== (last?.status ?? 'read') || (status === 'unsupported' && error !== last?.error)) {
    if (status === 'read') output.remark(`${name} responds again`);
    else output.warn(`cannot read the events of ${name}: ${error}`);
  }
  if (restarted) output.warn(`${name} has restarted: its last events before the restart may be missing`);
  if (dropped > 0) output.warn(`${name} has dropped ${dropped} of its events, because its history is full`);
  if (withheld > 0)
    output.warn(`${name} withheld ${withheld} of its events: they need the Describe permission`);
}
