import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { createClientMetrics, createProducer } from '../../../src/clients/index.ts';
import { ClientMetrics } from '../../../src/clients/metrics/client-metrics.ts';
import { start } from '../../../src/embedded/start.ts';
import { startBroker } from '../../../src/kafka/server/broker.ts';
import { loadBrokerConfig } from '../../../src/kafka/server/config/broker-config.ts';
import { renderMetrics } from '../../../src/metrics/exposition.ts';
import {
  alertQueries,
  dashboardQueries,
  ownDashboards,
  publicDashboards,
  publicQueries,
  type Query,
  type Selector,
  selectorsOf,
} from '../../support/dashboards.ts';
import { MeasuredLoad, SHARE_SETTINGS } from '../../support/measured-load.ts';
import { ZkEnsemble } from '../../support/zk-ensemble.ts';

type Series = Readonly<Record<string, string>>;

/** What Prometheus adds by config/prometheus/prometheus.yml. */
const OF_SCRAPER = { job: 'kafka', instance: 'host:9404', cluster: 'local' };

function seriesOf(text: string): Series[] {
  return Array.from(text.matchAll(/^(\w+)(?:\{(.*)\})? \S+$/gm), ([, name, labels = '']) => ({
    ...Object.fromEntries(Array.from(labels.matchAll(/(\w+)="([^"]*)"/g), ([, key, value]) => [key, value])),
    ...OF_SCRAPER,
    __name__: name,
  }));
}

function matches({ name, matchers, groupedBy }: Selector, series: Series): boolean {
  return (
    (name === '' || series['__name__'] === name) &&
    groupedBy.every((label) => label in series) &&
    matchers.every(({ label, op, value }) => {
      const own = series[label];
      // `.*` would match a label that is not there, and a variable would choose nothing.
      if (own === undefined) return op === '=' && value === '';
      const isSame = op.endsWith('~') ? new RegExp(`^(?:${value})$`).test(own) : own === value;
      return isSame !== op.startsWith('!');
    })
  );
}

/** Three servers of ZooKeeper, two brokers and every kind of client, in virtual time. */
async function ofCluster(): Promise<string> {
  const ensemble = new ZkEnsemble();
  const { sim } = ensemble;
  let text = '';
  await sim.run(async () => {
    await ensemble.startAll();
    const connectString = 'zk1:2181,zk2:2181,zk3:2181';
    const all = Array.from(ensemble.servers.values(), ({ observed }) => observed);
    for (const id of [1, 2]) {
      const properties = {
        'broker.id': `${id}`,
        listeners: `PLAINTEXT://broker-${id}:9092`,
        'log.dirs': '/kafka',
        'zookeeper.connect': connectString,
        'offsets.topic.replication.factor': '2',
        'offsets.topic.num.partitions': '2',
        ...SHARE_SETTINGS,
      };
      const given = Object.entries(properties).map(([key, value]) => ({ key, value, where: 'the test' }));
      await startBroker(sim.host(`broker-${id}`).env, loadBrokerConfig(given).config, {
        onObserved: (broker) => all.push(broker),
      });
    }
    const { env } = ensemble.clientHost;
    const clients = new ClientMetrics(env);
    const load = await MeasuredLoad.start(env, clients, {
      bootstrapServers: 'broker-1:9092',
      connectString,
      replicas: 2,
    });
    await load.round();
    const sources = [...all.flatMap((server) => server.sources()), clients];
    text = Buffer.concat(await renderMetrics(env.timers, sources)).toString();
    for (const name of ['client', 'broker-1', 'broker-2', 'zk1', 'zk2', 'zk3']) sim.host(name).kill();
  });
  return text;
}

/** A real process, for what is told of one. */
async function ofStart(): Promise<string> {
  const clients = createClientMetrics();
  const ports = { zookeeper: { port: 0 }, kafka: { port: 0 } };
  await using servers = await start({ storage: 'memory', metrics: { port: 0, clients }, ...ports });
  await using producer = clients.add(createProducer({ bootstrapServers: servers.bootstrapServers }));
  await producer.send({ topic: 't', value: 'v' });
  return await (await fetch(servers.metricsUrl ?? '')).text();
}

describe('dashboards and alerts', () => {
  let embedded = '';
  let all: Series[] = [];
  before(async () => {
    // First: it loads the modules of metrics, for which simulated time would not wait.
    embedded = await ofStart();
    all = seriesOf(`${embedded}${await ofCluster()}up 1\n`);
  });

  const unresolved = (queries: readonly Query[]) =>
    queries.flatMap(({ where, expr }) => {
      const selectors = selectorsOf(expr);
      assert.ok(selectors.length > 0, expr);
      return selectors
        .filter((one) => !all.some((series) => matches(one, series)))
        .map(({ text }) => `${where}: ${text}`);
    });

  it('find broker, ZooKeeper and clients at the one endpoint of a start', () => {
    assert.match(embedded, /^kafka_server_replicamanager_leadercount 1$/m);
    assert.match(embedded, /^znode_count \d+$/m);
    assert.match(embedded, /^kafka_producer_producer_metrics_record_send_total\{client_id=".*"\} 1$/m);
  });

  it('are not resolved by a wrong name, label or value', () => {
    const wrong = [
      'znodes',
      'znode_count{topic=~".*"}',
      'fsynctime{quantile="0.7"}',
      'sum by (key) (znode_count)',
    ];
    assert.equal(unresolved(wrong.map((expr) => ({ where: '', expr }))).length, wrong.length);
    assert.throws(() => selectorsOf('sum(znode_count'), /no PromQL/);
  });

  for (const dashboard of ownDashboards()) {
    it(`${dashboard.uid} asks for what is there`, () => {
      assert.deepEqual(unresolved(dashboardQueries(dashboard)), []);
      assert.equal(new Set(dashboard.panels.map(({ id }) => id)).size, dashboard.panels.length);
    });
  }

  it('every alert asks for what is there', () => assert.deepEqual(unresolved(alertQueries()), []));

  for (const dashboard of publicDashboards()) {
    it(`${dashboard.title} finds what it needs`, () =>
      assert.deepEqual(unresolved(publicQueries(dashboard)), []));
  }
});
