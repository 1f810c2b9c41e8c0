import { pause } from '../../../../src/base/pause.ts';
import type { SimRandom } from '../../../../src/env/sim/sim-random.ts';
import type { Simulation } from '../../../../src/env/sim/simulation.ts';
import { ApiKey } from '../../../../src/wire/kafka/apis.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { CreateTopics } from '../../../support/kafka/pairs.ts';
import { pick } from '../../clients/draw.ts';
import { InvariantViolation } from '../../invariant.ts';
import type { SimulatedSystem, SystemRun } from '../../system.ts';
import { sessionCuts } from '../cluster/faults.ts';
import type { BrokerChanges } from '../cluster/servers.ts';
import { type ClusterShape, describeShape } from '../cluster/shape.ts';
import { Ambush } from '../coordinators/ambush.ts';
import { ENTRIES } from '../movers/ledger.ts';
import { drawShape, LedgerCluster } from '../movers/ledger-cluster.ts';
import { Application } from './application.ts';
import { CredentialGrant } from './credentials.ts';
import { ABSENT, AclGrant, type Grant } from './grants.ts';
import { Sessions } from './sessions.ts';
import {
  describeSecurity,
  drawSecurity,
  type SecurityShape,
  securedServers,
  storeFixedAccess,
  storeOldNotifications,
} from './setup.ts';

const CHANGES: ReadonlySet<number> = new Set([
  ApiKey.CreateAcls,
  ApiKey.DeleteAcls,
  ApiKey.AlterUserScramCredentials,
]);
const ENFORCED_WITHIN_MS = 30_000;
const RETRY_MS = 500;

/** Three brokers with secured listeners, whose ACLs and SCRAM credentials change during the faults. */
export function security(changes: Pick<BrokerChanges, 'settings'> = {}): SimulatedSystem {
  return { name: 'kafka-security', build: (sim) => new SecurityRun(sim, changes.settings) };
}

class SecurityRun implements SystemRun {
  readonly description: string;
  readonly faults: SystemRun['faults'];
  readonly sim: Simulation;
  isCalm = false;
  private readonly random: SimRandom;
  private readonly shape: ClusterShape;
  private readonly security: SecurityShape;
  private readonly cluster: LedgerCluster;
  private readonly application: Application;
  private readonly operator: Sessions;
  private readonly credentials: readonly CredentialGrant[];
  private readonly grants: readonly Grant[];
  private readonly ambush: Ambush;
  private readonly done = { changes: 0, probes: 0 };
  private changing: Promise<unknown> | undefined;

  constructor(sim: Simulation, settings: BrokerChanges['settings']) {
    this.sim = sim;
    const random = sim.random.fork();
    this.random = random;
    const drawn = drawShape(random);
    const topics = drawn.topics.slice(0, 1).map((topic) => ({ ...topic, partitions: 1 }));
    const zooKeepers = random.chance(0.3) ? 3 : 1;
    this.shape = { ...drawn, topics, zooKeepers, members: 0, sessionTimeoutMs: 1000 + random.below(2000) };
    const shape = drawSecurity(random);
    this.security = shape;
    const secured = securedServers(shape);
    this.cluster = new LedgerCluster(sim, random, this.shape, {
      ...secured,
      settings: { ...secured.settings, ...settings },
      listener:
        (broker) =>
        (_, { apiKey }, next) => {
          this.ambush.sawRequest(broker, apiKey);
          return next();
        },
    });
    this.ambush = new Ambush(this, this.cluster.brokers, CHANGES);
    this.application = new Application(sim.host('application').env, this.cluster.bootstrapServers, shape);
    this.operator = new Sessions(sim.host('operator').env, shape);
    const sessions = new Sessions(sim.host('users').env, shape);
    this.credentials = ['carol', 'dave'].map(
      (user) => new CredentialGrant({ sim, random, sessions, shape }, user),
    );
    this.grants = [
      ...this.credentials,
      // These two share their znode with the ACL of the application.
      new AclGrant(sessions, { operation: 'READ', topic: ENTRIES }),
      new AclGrant(sessions, { operation: 'WRITE', topic: ENTRIES }),
      new AclGrant(sessions, { operation: 'READ', topic: 'audit' }),
      new AclGrant(sessions, { operation: 'WRITE', topic: 'audit', prefix: 'au' }),
    ];
    this.faults = this.cluster.makeFaults();
    this.description = `${describeShape(this.shape)}; ${describeSecurity(shape)}`;
  }

  async start(): Promise<void> {
    const { cluster, application, random } = this;
    for (const server of cluster.zooKeepers.servers) server.bringUp();
    await cluster.waitFor('ZooKeeper serves', () => (cluster.zooKeepers.serve ? undefined : 'no quorum'));
    await storeFixedAccess(this.operator.env);
    if (this.sim.random.branch('long queues').chance(0.4)) await storeOldNotifications(this.operator.env);
    await cluster.bringUp();
    await this.createTopic();
    const producing = application.produce(random.fork());
    const operations = [this.operate(random.fork()), this.probe(random.fork()), this.expireSession()];
    for (const work of [producing, application.consume(producing), ...operations]) cluster.keepInMind(work);
    this.changing = Promise.allSettled(operations);
  }

  judge(): void {
    this.cluster.judge();
  }

  async settle(): Promise<void> {
    const { cluster, application } = this;
    this.isCalm = true;
    await this.changing;
    await cluster.bringUp();
    for (const grant of this.grants) await this.enforcedByAll(grant);
    for (const credential of this.credentials)
      await credential.checkSessions(await this.enforcedForSessionLifetime(credential));
    const { acknowledged } = application;
    await cluster.waitFor('the producer makes progress', () =>
      application.acknowledged > acknowledged ? undefined : `it stays at ${acknowledged} records`,
    );
    application.isOver = true;
    await cluster.waitFor('every acknowledged record is read', () =>
      application.consumed < application.acknowledged
        ? `record ${application.consumed} is missing`
        : undefined,
    );
    await cluster.end();
  }

  counts(): Record<string, number> {
    const { cluster, application, done, ambush } = this;
    return { ...cluster.counts(), answers: application.acknowledged, ...done, ambushes: ambush.struck };
  }

  private pause(ms: number): Promise<void> {
    return pause(this.operator.env.timers, ms);
  }

  private async createTopic(): Promise<void> {
    const { cluster } = this;
    const hasController = (): string | undefined =>
      cluster.tap.controller === undefined ? 'none' : undefined;
    const topics = this.shape.topics.map(({ name, partitions, replicationFactor, minIsr }) => {
      const configs = [{ name: 'min.insync.replicas', value: String(minIsr) }];
      return { name, numPartitions: partitions, replicationFactor, assignments: [], configs };
    });
    await cluster.waitFor('a controller is elected', hasController);
    for (;;) {
      const connection = await this.operator.of('broker', cluster.tap.controller ?? 0);
      const response = await connection?.request(CreateTopics, 5, { topics, timeoutMs: 2000 });
      const errorCode = response?.topics[0]?.errorCode;
      if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) return;
      await this.pause(RETRY_MS);
    }
  }

  /** Changes one grant at a time, often the same one again: credentials at the controller, ACLs at any broker. */
  private async operate(random: SimRandom): Promise<void> {
    const meanPauseMs = 10 + random.below(120);
    let grant = pick(random, this.grants);
    while (!this.isCalm) {
      if (random.chance(0.7)) grant = pick(random, this.grants);
      const value = pick(
        random,
        [ABSENT, ...grant.values].filter((each) => each !== grant.acknowledged),
      );
      const controller = grant instanceof CredentialGrant ? this.cluster.tap.controller : undefined;
      const connection = await this.operator.of('broker', controller ?? random.below(this.shape.brokers));
      if (connection !== undefined && (await grant.change(connection, value))) this.done.changes++;
      if (random.chance(0.7)) await this.pause(random.between(0, 2 * meanPauseMs));
    }
  }

  /** In some runs a broker's ZooKeeper session expires during the changes. Most faults of the nemesis end too early for that. */
  private async expireSession(): Promise<void> {
    const { sim, cluster, shape } = this;
    const random = sim.random.branch('session expiry');
    if (!random.chance(0.25)) return;
    await this.pause(random.between(0, 300));
    const which = { name: 'session expiry', choose: () => pick(random, cluster.brokers.servers) };
    const zooKeepers = cluster.zooKeepers.servers.map(({ name }) => name);
    const reconnect = sessionCuts(sim, which, zooKeepers).strike(random);
    await this.pause(shape.sessionTimeoutMs + 1000);
    reconnect?.();
  }

  private async probe(random: SimRandom): Promise<void> {
    while (!this.isCalm) {
      const broker = random.below(this.shape.brokers);
      if ((await pick(random, this.grants).enforcedBy(broker)) !== undefined) this.done.probes++;
      if (random.chance(0.3)) await pick(random, this.credentials).checkSessions();
      await this.pause(random.between(0, 600));
    }
  }

  /** Waits again if a request that had no response takes effect meanwhile. */
  private async enforcedForSessionLifetime(grant: Grant): Promise<string> {
    for (;;) {
      const value = await this.enforcedByAll(grant);
      await this.pause(this.security.sessionLifetimeMs + 1);
      if ((await this.enforcedByAll(grant)) === value) return value;
    }
  }

  /** Waits until all brokers enforce the same value, and one that the grant may have. */
  private async enforcedByAll(grant: Grant): Promise<string> {
    const deadlineMs = this.sim.nowMs + ENFORCED_WITHIN_MS;
    for (;;) {
      const values: (string | undefined)[] = [];
      for (let broker = 0; broker < this.shape.brokers; broker++) values.push(await grant.enforcedBy(broker));
      const agreed = grant.expected.find((expected) => values.every((value) => value === expected));
      if (agreed !== undefined) return agreed;
      if (this.sim.nowMs > deadlineMs) {
        const seen = values.map((value) => value ?? 'no response').join(', ');
        const text = `${grant.name} is to be ${grant.expected.join(' or ')} on all brokers, which have: ${seen}`;
        throw new InvariantViolation('all brokers enforce the last change', text);
      }
      await this.pause(RETRY_MS);
    }
  }
}
