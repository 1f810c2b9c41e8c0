import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { isZooKeeperError } from '../../../../src/clients/zookeeper/core/zookeeper-error.ts';
import { createNodeEnv } from '../../../../src/env/node/create-node-env.ts';
import { SimRandom } from '../../../../src/env/sim/sim-random.ts';
import { MetadataRequest, MetadataResponse } from '../../../../src/wire/kafka/messages/03-metadata.ts';
import type { Kind, Member } from '../../../../tools/peers/ensemble.ts';
import { type Broker, KafkaCluster } from '../../../../tools/peers/kafka-cluster.ts';
import { until } from '../../../../tools/until.ts';
import { ConnectionLostError, RawKafkaClient } from '../../../support/kafka/raw-kafka-client.ts';
import { ClusterLoad } from '../../cluster-load.ts';
import { ClusterTools } from '../../cluster-tools.ts';
import { assertSameLogs } from '../../replica-logs.ts';
import { type Context, type Scenario, sessionTimeoutMs } from '../../scenario.ts';
import { type FaultTarget, Troubles } from '../../troubles.ts';

const topic = 'kills';

/** The bound for the time from the end of a dead leader's session to another leader. */
const LEADER_MOVED_MEDIAN_MS = 2000;

function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.floor(sorted.length / 2)] ?? Number.NaN;
}

/** Asks one broker for the topic's leaders, reconnecting if the connection was dropped. */
class Enquirer {
  private readonly port: number;
  private client: RawKafkaClient | undefined;

  constructor(port: number) {
    this.port = port;
  }

  /** Leaders by partition; none when the connection is lost meanwhile. */
  async leaders(): Promise<ReadonlyMap<number, number>> {
    const messages = { request: MetadataRequest, response: MetadataResponse };
    try {
      const { net } = createNodeEnv({ logLevel: 'silent' });
      this.client ??= await RawKafkaClient.connect(net, { host: '127.0.0.1', port: this.port });
      const answer = await this.client.call(messages, 12, { topics: [{ name: topic }] });
      const partitions = answer.topics[0]?.partitions ?? [];
      return new Map(partitions.map(({ partitionIndex, leaderId }) => [partitionIndex, leaderId]));
    } catch (error) {
      if (!(error instanceof ConnectionLostError)) throw error;
      this.close();
      return new Map();
    }
  }

  close(): void {
    this.client?.destroy();
    this.client = undefined;
  }
}

/**
 * Kills a broker. If it was a leader, returns the time from its session expiry until all other brokers report
 * new leaders.
 */
async function killBroker(cluster: KafkaCluster, victim: Broker): Promise<number | undefined> {
  const led = (await cluster.partitions(topic)).filter(({ leader }) => leader === victim.id);
  const others = cluster.brokers.filter((broker) => broker !== victim).map(({ port }) => new Enquirer(port));
  try {
    for (const other of others) await other.leaders();
    let watcher = (): void => undefined;
    const expired = new Promise<number>((resolve) => {
      watcher = () => resolve(performance.now());
    });
    // Before the kill, or the session may end first. One that has lost its session in a pause registers again.
    await until(`broker ${victim.id} is registered`, () =>
      cluster.zookeeper.getData(`/brokers/ids/${victim.id}`, watcher).catch((error: unknown) => {
        if (isZooKeeperError(error, 'CONNECTIONLOSS') || isZooKeeperError(error, 'NONODE')) return undefined;
        throw error;
      }),
    );
    await cluster.kill(victim);
    const expiredMs = await expired;
    if (led.length === 0) return undefined;
    const haveMoved = async () => {
      const told = await Promise.all(others.map((other) => other.leaders()));
      return told.every((leaders) =>
        led.every(({ partition }) => {
          const leader = leaders.get(partition) ?? -1;
          return leader >= 0 && leader !== victim.id;
        }),
      );
    };
    await until(`the partitions of broker ${victim.id} have other leaders`, haveMoved, { everyMs: 10 });
    return Math.round(performance.now() - expiredMs);
  } finally {
    for (const other of others) other.close();
  }
}

interface Findings {
  brokers: number;
  controllers: number;
  keepers: number;
  readonly movedMs: number[];
}

async function killInTurn(
  context: Context,
  parts: { cluster: KafkaCluster; load: ClusterLoad; random: SimRandom; rounds: number; troubles: Troubles },
): Promise<Findings> {
  const { cluster, load, random, rounds, troubles } = parts;
  const { ensemble } = cluster;
  const findings: Findings = { brokers: 0, controllers: 0, keepers: 0, movedMs: [] };
  for (let round = 1; round <= rounds; round++) {
    await cluster.inSync();
    await load.progress();
    await delay(random.below(500));
    const controller = await cluster.controller();
    const keeper = ensemble.members[random.below(ensemble.members.length)];
    const chosen = cluster.brokers[random.below(cluster.brokers.length)];
    assert.ok(keeper !== undefined && chosen !== undefined);
    let said: string;
    // Not in the first round, so that every run measures one undisturbed failover.
    const trouble = round === 1 ? undefined : troubles.strike(sufferersOf(cluster));
    await delay(random.below(500));
    // The first victim is the controller, so that every run measures at least one controller failover.
    if (round > 1 && random.chance(0.4)) {
      const mode = await ensemble.mode(keeper);
      await ensemble.kill(keeper);
      await delay(random.below(1500));
      await ensemble.boot(keeper);
      await ensemble.serving();
      findings.keepers++;
      said = `ZooKeeper server ${keeper.id}, ${mode}`;
    } else {
      const victim = round === 1 && controller !== undefined ? controller : chosen;
      if (victim === controller) findings.controllers++;
      const movedMs = await killBroker(cluster, victim);
      if (movedMs !== undefined && trouble === undefined) findings.movedMs.push(movedMs);
      await delay(random.below(500));
      await cluster.boot(victim);
      findings.brokers++;
      const moved = movedMs === undefined ? 'led nothing' : `leaders moved after ${movedMs} ms`;
      said = `broker ${victim.id}${victim === controller ? ', the controller' : ''}, ${moved}`;
    }
    await trouble?.over;
    if (trouble !== undefined) said += `; ${trouble.name} beside it`;
    if (round % 5 === 0 || round === 1 || round === rounds)
      context.say(`kill ${round} of ${rounds}: ${said}; ${load.counts.acknowledged} records so far`);
  }
  await cluster.inSync();
  return findings;
}

function sufferersOf({ brokers, ensemble }: KafkaCluster): FaultTarget[] {
  const diskOf = ({ kind, disk }: Broker | Member) => (kind === 'ours' ? disk : undefined);
  return [
    ...brokers.map((broker) => ({ daemon: broker.daemon, ports: [broker.port], disk: diskOf(broker) })),
    ...ensemble.members.map((member) => {
      const { daemon, port, quorumPort, electionPort } = member;
      return { daemon, ports: [port, quorumPort, electionPort], disk: diskOf(member) };
    }),
  ];
}

async function story(
  context: Context,
  kinds: { readonly brokers: readonly Kind[]; readonly zookeeper: readonly Kind[] },
): Promise<string> {
  const isOurs = [...kinds.brokers, ...kinds.zookeeper].every((kind) => kind === 'ours');
  const seed = Date.now() % 1_000_000;
  context.say(`seed ${seed}`);
  const cluster = await KafkaCluster.start(context, {
    ...kinds,
    stallableDisks: true,
    config: {
      'log.segment.bytes': '1048576',
      'zookeeper.session.timeout.ms': isOurs ? sessionTimeoutMs(context) : '10000',
      // So that those that come back lead again, and die as leaders.
      'leader.imbalance.check.interval.seconds': '5',
    },
  });
  let load: ClusterLoad | undefined;
  try {
    await new ClusterTools(context, cluster).createTopic(topic, 6);
    // While batches are in flight at a paused leader, Java's producer sends later ones to the new leader. Apache's
    // broker remembers five, and then rejects the retries of the earlier ones until they expire.
    const inFlight = kinds.brokers.includes('apache') ? 1 : 5;
    const file = cluster.workspace.file(
      'load.properties',
      `max.in.flight.requests.per.connection=${inFlight}\n`,
    );
    const access = { bootstrap: cluster.bootstrap, file };
    load = await ClusterLoad.start(context, cluster, { topic, perSecond: 500, access });
    const rounds = context.quick ? 5 : 100;
    const random = new SimRandom(seed);
    const troubles = new Troubles(random.fork());
    const findings = await killInTurn(context, { cluster, load, random, rounds, troubles });
    const seen = await load.finish();
    const same = await assertSameLogs(cluster);
    const movedMs = median(findings.movedMs);
    if (isOurs) {
      const all = findings.movedMs.join(', ');
      assert.ok(movedMs <= LEADER_MOVED_MEDIAN_MS, `leaders moved after ${movedMs} ms (${all})`);
    }
    const { brokers, controllers, keepers } = findings;
    const killed = `${brokers} brokers (${controllers} controllers) and ${keepers} ZooKeeper servers killed`;
    return `${killed}; leaders moved ${movedMs} ms after session expiry in the median; ${troubles.said}; ${seen}; ${same}`;
  } catch (error) {
    // A failure may not recur, and only the logs show which broker caused it.
    cluster.workspace.isKept = true;
    throw error;
  } finally {
    await load?.abort();
    await cluster.stop();
  }
}

export const kafkaKillsScenarios: readonly Scenario[] = [
  {
    name: 'Kafka cluster, 100 kills',
    plan: { minutes: 17 },
    shows:
      'kill -9 of a random broker or ZooKeeper server under load, with pauses, dropped connections and slow disks: exactly once, in order',
    fullOnly: true,
    run: (context) => {
      const kind = context.which;
      return story(context, { brokers: [kind, kind, kind], zookeeper: [kind, kind, kind] });
    },
  },
  {
    name: 'Kafka cluster with Apache, 100 kills',
    plan: { minutes: 23, isHeavy: true },
    shows: "the same with one of Apache's brokers and one of its ZooKeeper servers",
    fullOnly: true,
    run: (context) => {
      const kinds: Kind[] = ['apache', context.which, context.which];
      return story(context, { brokers: kinds, zookeeper: kinds });
    },
  },
];
