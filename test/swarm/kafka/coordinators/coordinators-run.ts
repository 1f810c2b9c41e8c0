import { Admin } from '../../../../src/clients/kafka/admin/admin.ts';
import type { SimRandom } from '../../../../src/env/sim/sim-random.ts';
import type { Simulation } from '../../../../src/env/sim/simulation.ts';
import type { RequestInterceptor } from '../../../../src/kafka/network/request-dispatcher.ts';
import { History } from '../../invariant.ts';
import type { SimulatedSystem, SystemRun } from '../../system.ts';
import type { ClusterShape } from '../cluster/shape.ts';
import { ENTRIES, LEDGER } from '../movers/ledger.ts';
import { drawShape, LedgerCluster } from '../movers/ledger-cluster.ts';
import { Ambush } from './ambush.ts';
import { GroupPrograms } from './group-programs.ts';
import { AtomicVisibility, fencing, oneOwner } from './group-rules.ts';
import { SEAT_COUNT, SEATS } from './member.ts';
import type { Observation } from './observation.ts';
import type { Program, Stage } from './program.ts';
import { checkShareFairness } from './share-fairness.ts';
import { LOCK_MS, SharePrograms } from './share-programs.ts';
import { ShareTap } from './share-tap.ts';

const ENTRIES_AT_ONCE = 6;
const STEPS = 3000;

/** A cluster with transactions, a group with members of both protocols, and a share group. */
export function coordinators(): SimulatedSystem {
  return { name: 'kafka-coordinators', steps: STEPS, build: (sim) => new CoordinatorsRun(sim) };
}

/** Each run has some of the programs only, so that these get far. */
function drawCast(random: SimRandom) {
  const kind = random.below(10);
  const [hasGroup, hasShares] = [kind < 7, kind >= 4];
  const movers = !hasGroup || kind === 0 ? 0 : 1 + random.below(2);
  return {
    movers,
    sitters: !hasGroup || hasShares ? 0 : Math.max(1, 1 - movers + random.below(3)),
    workers: hasShares ? 2 + random.below(hasGroup ? 1 : 2) : 0,
  };
}

function drawSettings(random: SimRandom) {
  const sessionMs = String(1000 + random.below(1500));
  const times = ['consumer', 'share'].flatMap((kind) => [
    [`group.${kind}.min.heartbeat.interval.ms`, '1'],
    [`group.${kind}.heartbeat.interval.ms`, '200'],
    [`group.${kind}.min.session.timeout.ms`, '1'],
    [`group.${kind}.session.timeout.ms`, sessionMs],
  ]);
  return {
    ...(Object.fromEntries(times) as Record<string, string>),
    'streamkeeper.transactions.v2': random.chance(0.5) ? 'on' : 'off',
    'streamkeeper.share.auto.offset.reset': 'earliest',
    'group.share.min.record.lock.duration.ms': String(LOCK_MS),
    'group.share.record.lock.duration.ms': String(LOCK_MS),
    'offsets.topic.num.partitions': '1',
    'transaction.state.log.num.partitions': '1',
    'share.coordinator.state.topic.num.partitions': '1',
    'share.coordinator.snapshot.update.records.per.snapshot': String(random.below(20)),
    'share.coordinator.state.topic.prune.interval.ms': String(500 + random.below(5000)),
    'share.coordinator.write.timeout.ms': '2000',
    'offsets.commit.timeout.ms': String(500 + random.below(3000)),
  };
}

class CoordinatorsRun implements SystemRun {
  readonly description: string;
  readonly faults: SystemRun['faults'];
  private readonly cluster: LedgerCluster;
  private readonly shape: ClusterShape;
  private readonly stage: Stage;
  private readonly ambush: Ambush;
  private readonly history: History<Observation>;
  private readonly visibility = new AtomicVisibility();
  private readonly group: GroupPrograms | undefined;
  private readonly shares: SharePrograms | undefined;
  private readonly programs: readonly Program[];
  private readonly hasMovers: boolean;
  private readonly topicNames = new Map<string, string>();

  constructor(sim: Simulation) {
    const random = sim.random.fork();
    const { movers, sitters, workers } = drawCast(random);
    const drawn = drawShape(random);
    const read = drawn.topics.slice(0, movers > 0 ? 2 : 1);
    const seats = {
      name: SEATS,
      partitions: SEAT_COUNT,
      replicationFactor: 1,
      minIsr: 1,
      unclean: false,
      keys: undefined,
    };
    this.shape = {
      ...drawn,
      zooKeepers: random.chance(0.2) ? 3 : 1,
      topics: movers + sitters > 0 ? [...read, seats] : read,
    };
    const settings = drawSettings(random);
    const listener = (broker: number, life: number) => this.listenTo(broker, life);
    const cluster = new LedgerCluster(sim, random, this.shape, { settings, listener });
    this.cluster = cluster;
    this.stage = {
      sim,
      bootstrapServers: cluster.bootstrapServers,
      tell: (observation) => this.history.record(observation),
      fail: (error) => cluster.fail(error),
      isCalm: false,
    };
    this.ambush = new Ambush(this.stage, cluster.brokers);
    this.hasMovers = movers > 0;
    this.group = movers + sitters > 0 ? new GroupPrograms(this.stage, movers, sitters) : undefined;
    this.shares = workers > 0 ? new SharePrograms(this.stage, workers, read) : undefined;
    this.programs = [...(this.group?.programs ?? []), ...(this.shares?.programs ?? [])];
    this.history = new History([oneOwner(), fencing(), this.visibility, ...(this.shares?.rules ?? [])]);
    this.faults = cluster.makeFaults();
    const protocol = settings['streamkeeper.transactions.v2'] === 'on' ? 2 : 1;
    const brokers = `3 brokers (${drawn.durability}), transaction protocol ${protocol}`;
    this.description = [
      brokers,
      ...[this.group, this.shares].flatMap((each) => each?.description ?? []),
    ].join('; ');
  }

  async start(): Promise<void> {
    const { cluster, shares, stage } = this;
    await cluster.bringUp();
    await cluster.createTopics();
    await this.learnTopics();
    await shares?.configure();
    if (this.hasMovers || shares !== undefined) {
      const written = (partition: number, end: number): void =>
        stage.tell({ kind: 'written', partition: `${ENTRIES}-${partition}`, end });
      cluster.keepInMind(cluster.feed(ENTRIES_AT_ONCE, written));
    }
    if (this.hasMovers) {
      cluster.keepInMind(
        cluster.read('read_committed', ({ transaction, ledgerPartition }, offset) =>
          stage.tell({ kind: 'seen', transaction, partition: `${LEDGER}-${ledgerPartition}`, offset }),
        ),
      );
    }
    for (const program of this.programs) program.start();
    shares?.operate().catch(stage.fail);
    // Under faults, the coordinators' topics may not be created before the run ends.
    if (stage.sim.random.chance(0.8)) await stage.sim.advance(500);
  }

  judge(): void {
    this.history.judge();
    this.cluster.judge();
  }

  async settle(): Promise<void> {
    const { cluster, group, shares } = this;
    this.stage.isCalm = true;
    cluster.isFed = true;
    await cluster.bringUp();
    await cluster.waitFor('all entries are written', () =>
      cluster.isFeeding ? 'some are under way' : undefined,
    );
    await cluster.waitFor('the group has divided its partitions', () => group?.unsettled());
    if (this.hasMovers) await cluster.waitFor('every entry is moved', () => cluster.unmoved());
    shares?.follow().catch(this.stage.fail);
    await cluster.waitFor('the share group is done with every record', () => shares?.unfinished());
    this.history.judgeEnd();
    cluster.judgeEnd();
    if (shares === undefined) return;
    for (const program of this.programs) program.stop('killed');
    await checkShareFairness(this.stage);
  }

  counts(): Record<string, number> {
    const commits = this.history.observations.filter(({ kind }) => kind === 'owned').length;
    const { handed = 0, resets = 0 } = this.shares ?? {};
    const programs = this.programs.reduce((sum, { lives }) => sum + lives, 0);
    const { answers: entries = 0, lives = 0 } = this.cluster.counts();
    return {
      answers: entries + commits + handed,
      lives,
      transactions: this.visibility.committed,
      commits,
      handed,
      resets,
      programs,
      ambushes: this.ambush.struck,
    };
  }

  private async learnTopics(): Promise<void> {
    const { sim, bootstrapServers } = this.stage;
    // Until all brokers know the topics.
    await sim.advance(200);
    await using admin = new Admin(sim.host('feeder').env, { bootstrapServers });
    const topics = await admin.describeTopics(this.shape.topics.map(({ name }) => name));
    for (const [name, { topicId }] of topics) this.topicNames.set(String(topicId), name);
  }

  private listenTo(broker: number, life: number): RequestInterceptor {
    const { brokers } = this.cluster;
    const server = brokers.servers[broker];
    const tap = new ShareTap({
      sim: this.stage.sim,
      tell: this.stage.tell,
      broker: `broker${broker}.${life}`,
      isAlive: () => server?.life === life && server.host.isUp,
      topicName: (topicId) => this.topicNames.get(topicId) ?? topicId,
      leaderEpochOf: (partition) => brokers.sightOf(broker, partition)?.leaderEpoch ?? -1,
    });
    return (request, context, next) => {
      this.ambush.sawRequest(broker, context.apiKey);
      return tap.intercept(request, context, next);
    };
  }
}
