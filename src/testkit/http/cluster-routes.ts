import * as v from 'valibot';
import { describeEvent } from '../../events/describe.ts';
import type { TestBroker, TestZooKeeper } from '../servers.ts';
import type { Lease, RouteContext, Routes } from './cluster-pool.ts';
import { CLUSTER_REQUEST, planOf } from './cluster-request.ts';
import { duration, integer, type ObjectOf, route } from './route.ts';

const SERVER = {
  id: integer,
  address: v.string(),
  isRunning: v.boolean(),
  isPaused: v.boolean(),
  isIsolated: v.boolean(),
  isController: v.exactOptional(v.boolean()),
  isLeader: v.exactOptional(v.boolean()),
};

const NAMES = v.pipe(v.array(v.string()), v.readonly());

const CLUSTER = {
  id: v.string(),
  bootstrapServers: v.string(),
  zookeeperConnect: v.string(),
  schemaRegistryUrl: v.string(),
  consoleUrl: v.nullable(v.string()),
  brokers: v.array(v.object(SERVER)),
  zookeepers: v.array(v.object(SERVER)),
  topics: v.array(v.string()),
  now: integer,
  security: v.nullable(v.object({ protocol: v.string(), mechanisms: NAMES, users: NAMES, ca: v.string() })),
  containers: v.nullable(
    v.object({
      bootstrapServers: v.string(),
      zookeeperConnect: v.nullable(v.string()),
      schemaRegistryUrl: v.nullable(v.string()),
    }),
  ),
};

const EVENT = v.object({ type: v.string(), timeMs: v.number(), text: v.string() });

const SERVER_ACTIONS = [
  ['start', 'Start the server with the data that it had'],
  ['stop', 'Stop the server gracefully'],
  ['restart', 'Stop and start the server'],
  ['kill', 'Kill the server, like kill -9'],
  ['pause', 'Pause the server, like SIGSTOP'],
  ['resume', 'Resume a paused server'],
  ['isolate', 'Cut the server off from the other servers, but not from clients'],
  ['heal', "End the server's isolation"],
] as const;

function describeServer(server: TestBroker | TestZooKeeper): ObjectOf<typeof SERVER> {
  const { id, address, isRunning, isPaused, isIsolated } = server;
  const role = 'isLeader' in server ? { isLeader: server.isLeader } : { isController: server.isController };
  return { id, address, isRunning, isPaused, isIsolated, ...role };
}

function describeCluster({ id, cluster, plan: { options } }: Lease): ObjectOf<typeof CLUSTER> {
  const hasBrokers = options.brokers !== 0;
  const security = options.security ? cluster.security : null;
  return {
    id,
    bootstrapServers: hasBrokers ? cluster.bootstrapServers : '',
    zookeeperConnect: cluster.zookeeperConnect,
    schemaRegistryUrl: hasBrokers ? cluster.schemaRegistryUrl : '',
    consoleUrl: options.console ? cluster.consoleUrl : null,
    brokers: cluster.brokers.map(describeServer),
    zookeepers: cluster.zookeepers.map(describeServer),
    topics: Object.keys(options.topics ?? {}),
    now: Math.floor(cluster.now()),
    security: security && {
      protocol: security.protocol,
      mechanisms: security.mechanisms,
      users: security.users,
      ca: security.ca,
    },
    containers: options.containers ? cluster.containers : null,
  };
}

function serverId(name: string): number {
  if (/^\d+$/.test(name)) return Number(name);
  throw new TypeError(`a server's id is a whole number, not '${name}'`);
}

function serverRoutes(role: 'broker' | 'zookeeper'): Routes {
  const path = `/clusters/:cluster/${role}s/:id`;
  const actions = SERVER_ACTIONS.map(([action, summary]) => [
    `POST ${path}/${action}`,
    route({ summary, gives: SERVER }, async ({ cluster, name }: RouteContext) => {
      const server = cluster[role](serverId(name));
      await server[action]();
      return describeServer(server);
    }),
  ]);
  return {
    [`GET ${path}`]: route(
      { summary: 'Describe the server', gives: SERVER },
      ({ cluster, name }: RouteContext) => describeServer(cluster[role](serverId(name))),
    ),
    ...Object.fromEntries(actions),
  };
}

export const CLUSTER_ROUTES: Routes = {
  'POST /clusters': route(
    {
      summary: 'Start a cluster',
      takes: CLUSTER_REQUEST,
      gives: CLUSTER,
    },
    async ({ pool }, request) => describeCluster(await pool.acquire(planOf(request))),
  ),
  'GET /clusters/:cluster': route({ summary: 'Describe the cluster', gives: CLUSTER }, ({ lease }) =>
    describeCluster(lease),
  ),
  'DELETE /clusters/:cluster': route({ summary: 'Stop the cluster and free its ports' }, ({ pool, lease }) =>
    pool.delete(lease),
  ),
  'POST /clusters/:cluster/release': route(
    { summary: 'The same as deleting the cluster' },
    ({ pool, lease }) => pool.delete(lease),
  ),
  'POST /clusters/:cluster/reset': route(
    { summary: 'Start new, empty servers at the same addresses' },
    ({ cluster }) => cluster.reset(),
  ),
  'POST /clusters/:cluster/clean': route(
    { summary: 'Return to the baseline while clients stay connected' },
    ({ cluster }) => cluster.clean(),
  ),
  'POST /clusters/:cluster/set-baseline': route(
    { summary: 'Make the current data the state that clean returns to' },
    ({ lease }) => lease.baselines.set(),
  ),
  'POST /clusters/:cluster/begin-test': route(
    {
      summary: 'Limit the events in failures to those from now on',
      takes: {
        clean: v.exactOptional(
          v.pipe(v.boolean(), v.description('Cleans first, or sets the baseline if the class has none yet')),
        ),
      },
    },
    async ({ lease, cluster }, { clean }) => {
      if (clean) await lease.baselines.beginTest();
      cluster.history.beginTest();
    },
  ),
  'POST /clusters/:cluster/begin-class': route(
    {
      summary:
        "Set or return to the baseline before a test class's setup. Its first test sets its own baseline",
      takes: {
        shareSetup: v.exactOptional(
          v.pipe(
            v.boolean(),
            v.description(
              "Later classes inherit the baseline of the cluster's first test, or of set-baseline",
            ),
          ),
        ),
      },
    },
    ({ lease }, { shareSetup = false }) => lease.baselines.beginClass(shareSetup),
  ),
  'POST /clusters/:cluster/end-class': route(
    { summary: "Replace the class's baseline with the enclosing one" },
    ({ lease }) => lease.baselines.endClass(),
  ),
  'POST /clusters/:cluster/advance': route(
    { summary: "Advance the cluster's clock", takes: { duration }, gives: { now: integer } },
    async ({ cluster }, body) => {
      await cluster.advance(body.duration);
      return { now: Math.floor(cluster.now()) };
    },
  ),
  'GET /clusters/:cluster/events': route(
    {
      summary: 'List the events since the last reset',
      gives: { events: v.array(EVENT), recent: v.string() },
    },
    ({ cluster }) => ({
      events: cluster.events().map((event) => ({ ...event, text: describeEvent(event) })),
      recent: cluster.history.recent().join('\n'),
    }),
  ),
  'GET /clusters/:cluster/schema-registry': route(
    { summary: 'Describe the schema registry', gives: { isRunning: v.boolean() } },
    ({ cluster }) => ({ isRunning: cluster.schemaRegistry.isRunning }),
  ),
  'POST /clusters/:cluster/schema-registry/stop': route(
    { summary: 'Stop the schema registry until start, clean or reset' },
    ({ cluster }) => cluster.schemaRegistry.stop(),
  ),
  'POST /clusters/:cluster/schema-registry/start': route(
    { summary: 'Start the schema registry at the same URL, with the schemas that it had' },
    ({ cluster }) => cluster.schemaRegistry.start(),
  ),
  ...serverRoutes('zookeeper'),
  ...serverRoutes('broker'),
  'POST /clusters/:cluster/brokers/:id/kill': route(
    {
      summary: 'Kill the broker. With noticed: false, the cluster detects that only by the session timeout',
      takes: { noticed: v.exactOptional(v.boolean()) },
      gives: SERVER,
    },
    async ({ cluster, name }, options) => {
      const broker = cluster.broker(serverId(name));
      await broker.kill(options);
      return describeServer(broker);
    },
  ),
};
