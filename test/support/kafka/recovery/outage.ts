/** Runs one outage on all layouts, and checks safety and availability. */
import { Admin } from '../../../../src/clients/kafka/admin/admin.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import { ZooKeeperClient } from '../../../../src/clients/zookeeper/core/zookeeper-client.ts';
import { partitionStatePath } from '../../../../src/kafka/zk/znodes/partition-state.ts';
import { batchesIn } from '../../../../src/wire/kafka/records/batch.ts';
import { ClusterSimulation } from '../cluster-simulation.ts';
import { loseJournal, removeTree } from '../lose-log.ts';
import { BROKERS, type Fate, losesPower, restarts, TOPICS } from './cases.ts';
import { acknowledged, type Case, History, LAG_MS, PARTITIONS } from './history.ts';

const SESSION_MS = 2000;
const WAIT_MS = 6000;
const BETWEEN_STARTS_MS = 1500;

const SETTINGS = {
  'zookeeper.session.timeout.ms': String(SESSION_MS),
  'streamkeeper.replica.recovery.wait.ms': String(WAIT_MS),
  'replica.lag.time.max.ms': String(LAG_MS),
  'auto.leader.rebalance.enable': 'false',
  // A controlled shutdown leads to the role "outside with all acknowledged records".
  'controlled.shutdown.enable': 'false',
};

const segmentOf = ({ topic, partition }: Case) => `/kafka/${topic}-${partition}/00000000000000000000.log`;

const addresses = (brokers: readonly number[]) => brokers.map((id) => `broker-${id}:9092`).join();

/** The partitions that acknowledge a write with `acks=all` at the first attempt. */
async function acceptingWrites(
  { sim }: ClusterSimulation,
  brokers: number[],
  cases: Case[],
): Promise<Set<Case>> {
  await using producer = new Producer(sim.host('client').env, {
    bootstrapServers: addresses(brokers),
    acks: 'all',
    idempotence: false,
    retries: 0,
  });
  const results = await Promise.allSettled(
    cases.map(({ topic, partition }) => producer.send({ topic, partition, value: 'probe' })),
  );
  return new Set(cases.filter((_, index) => results[index]?.status === 'fulfilled'));
}

/** The acknowledged values on the disk of a broker whose host is up. */
function stored(cluster: ClusterSimulation, id: number, each: Case): string[] {
  const { disk } = cluster.host(id).env;
  if (disk.stat(segmentOf(each)) === undefined) return [];
  const bytes = disk.readFile(segmentOf(each));
  return acknowledged(each).filter((value) => bytes.includes(value));
}

/** Leaves the host of a broker that will restart up, without a broker on it. */
function fail(cluster: ClusterSimulation, id: number, fate: Fate): void {
  const host = cluster.host(id);
  const firstBatchBytes = PARTITIONS.map((each) => {
    const [first] = batchesIn(host.env.disk.readFile(segmentOf(each)));
    return first?.bytes().length ?? 0;
  });
  const restore = host.disk.remember('/kafka');
  if (fate !== 'killed') host.crash();
  cluster.kill(id);
  if (fate === 'gone for good') return;
  if (fate !== 'killed') removeTree(host.disk, '/kafka');
  if (fate === 'rebooted' || fate === 'without its unsynced tail') restore();
  if (fate === 'without its unsynced tail') {
    loseJournal(host.disk);
    for (const [index, each] of PARTITIONS.entries())
      host.disk.tree.file(segmentOf(each))?.truncate(firstBatchBytes[index] ?? 0);
  }
  host.restart();
}

/** In the order of `PARTITIONS`. */
async function statesOf(cluster: ClusterSimulation) {
  return (await Promise.all(TOPICS.map(({ topic }) => cluster.partitions(topic)))).flat();
}

/** Returns the violations, each of which starts with the name of its rule. */
export function runOutage(fates: readonly Fate[], seed: number): Promise<string[]> {
  const history = new History();
  const cluster = new ClusterSimulation(seed, SETTINGS);
  cluster.interceptors.push(history.interceptor);
  const having = (test: (fate: Fate) => boolean) => BROKERS.filter((id) => test(fates[id - 1] ?? 'running'));
  const survivors = having((fate) => fate !== 'gone for good');
  const violations: string[] = [];
  const report = (rule: string, { topic, partition, layout }: Case, what: string) =>
    violations.push(`${rule}: ${topic}-${partition} (${layout.join('; ')}) ${what}`);

  return cluster.run(0, async () => {
    // The first broker to start is the controller.
    for (const id of BROKERS) await cluster.startBroker(((id + seed) % BROKERS.length) + 1);
    await history.play(cluster);
    for (const [index, fate] of fates.entries())
      if (fate !== 'running' && fate !== 'stopped') fail(cluster, index + 1, fate);
    const stopped = having((fate) => fate === 'stopped');
    await Promise.all(stopped.map((id) => cluster.stop(id)));
    for (const id of stopped) cluster.host(id).restart();
    const before = PARTITIONS.map(
      (each) => new Map(survivors.map((id) => [id, stored(cluster, id, each).length])),
    );
    history.isBlocked = () => false;
    await cluster.sim.advance(SESSION_MS + 1500);
    const isrs = await storedIsrs(cluster);

    const deadlineMs = cluster.sim.nowMs + WAIT_MS + BROKERS.length * BETWEEN_STARTS_MS;
    for (const id of having(restarts)) {
      await cluster.startBroker(id);
      await cluster.sim.advance(BETWEEN_STARTS_MS);
    }
    await cluster.sim.advance(deadlineMs - cluster.sim.nowMs);

    const states = await statesOf(cluster);
    const waiting = PARTITIONS.filter((_, index) => !survivors.includes(states[index]?.leader ?? -1));
    const led = PARTITIONS.filter((each) => !waiting.includes(each));
    const writable = await acceptingWrites(cluster, survivors, led);
    for (const [index, each] of PARTITIONS.entries()) {
      const isComplete = (id: number) => before[index]?.get(id) === acknowledged(each).length;
      // This includes every case in which Apache's rule, that any live ISR member leads, loses nothing.
      const complete = isrs[index]?.filter(isComplete) ?? [];
      if (complete.length > 0 && survivors.length >= each.minIsr && !writable.has(each))
        report('availability', each, 'accepts no write, although an ISR member has all acknowledged records');
      if (waiting.includes(each) && complete.some((id) => !losesPower(fates[id - 1] ?? 'running')))
        report('availability', each, 'has no leader, although an ISR member is known to be complete');
      if (waiting.includes(each)) continue;
      const leader = states[index]?.leader ?? -1;
      const kept = stored(cluster, leader, each).length;
      if (fates[leader - 1] === 'emptied' && kept === 0 && fates.some((fate) => fate !== 'emptied'))
        report('safety', each, 'is led by an emptied replica');
      if (kept < acknowledged(each).length && !writable.has(each))
        report('gain', each, `accepts no write, and its leader ${leader} lacks acknowledged records`);
    }

    if (waiting.length > 0) {
      await using admin = new Admin(cluster.sim.host('client').env, {
        bootstrapServers: addresses(survivors),
      });
      await admin.electLeaders('UNCLEAN', { partitions: waiting }).settled();
      await cluster.sim.advance(BETWEEN_STARTS_MS);
    }
    const finalStates = await statesOf(cluster);
    for (const [index, each] of PARTITIONS.entries()) {
      const { leader = -1, isr = [] } = finalStates[index] ?? {};
      const expected = Math.max(...(before[index]?.values() ?? []));
      if (!survivors.includes(leader) || isr.length !== survivors.length)
        report('operator', each, `has leader ${leader} and ISR ${isr} after the election command`);
      else if (survivors.some((id) => stored(cluster, id, each).length < expected))
        report('safety', each, `has lost acknowledged records under leader ${leader}`);
    }
    return violations;
  });
}

/** The ISRs in ZooKeeper, in the order of `PARTITIONS`. */
async function storedIsrs({ sim }: ClusterSimulation): Promise<number[][]> {
  const client = await ZooKeeperClient.connect(sim.host('client').env, {
    connectString: 'zk:2181',
    sessionTimeoutMs: SESSION_MS,
  });
  const nodes = await Promise.all(
    PARTITIONS.map(({ topic, partition }) => client.getData(partitionStatePath(topic, partition))),
  );
  await client.close();
  return nodes.map(({ data }) => JSON.parse(String(data)).isr);
}
