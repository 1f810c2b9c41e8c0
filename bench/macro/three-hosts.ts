/** Three brokers and three ZooKeeper servers, and the CPU time of all six. */
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { KafkaCluster } from '../../tools/peers/kafka-cluster.ts';
import { Bed, type Defer } from './bed.ts';
import { UNSYNCED } from './brokers.ts';
import type { Cluster } from './clusters.ts';
import { ensembleConfig, others } from './ensembles.ts';
import { javaTurn, throughputFigures } from './java-loads.ts';
import { killedLater, startEach, withApache } from './makes.ts';
import { javaCommand, Program } from './program.ts';
import { compared, type Section } from './section.ts';
import { createTopic, createTopics, deleteTopic } from './topics.ts';
import { type Job, type Load, type Plan, sized } from './turns.ts';
import { cpuMeter } from './usage.ts';

const PLAN: Plan = { warmUps: 20, turns: 11 };
const WARM_UP_RECORDS = 60_000;
const MOVED_RECORDS = 100_000;
const SESSIONS = 8;
const CALLS_PER_SESSION = 250;
/** The period of a broker's most frequent tasks, such as the checkpoint of the high watermarks. */
const IDLE_TURN_MS = 5000;

export interface Hosts extends Cluster {
  readonly clients: Program;
}

/** The measured loads send too few requests to make the brokers compile their request handling. */
export async function warmUp(job: Job, brokers: Cluster, records: number): Promise<void> {
  console.log(`Warming up the brokers of ${brokers.name}`);
  const topic = await createTopic(brokers, 12);
  const settings = ['batch.size=0', 'max.in.flight.requests.per.connection=1'];
  await javaTurn(job, brokers, ['produce', topic], { records, settings });
  await deleteTopic(brokers, topic);
}

/** Each implementation has its own defaults, apart from `settings`. */
export async function startHosts(
  job: Job,
  defer: Defer,
  warmUpRecords: number,
  settings: Readonly<Record<string, string>> = {},
): Promise<Hosts[]> {
  const sides = await startEach(job, async (make) => {
    const trio = [make.kind, make.kind, make.kind];
    // Frees the space of deleted replicas soon. Apache's broker polls at this interval, also when it is idle.
    const config = { 'log.segment.delete.delay.ms': '1000', 'log.initial.task.delay.ms': '0', ...settings };
    const options = { brokers: trio, zookeeper: trio, config, zookeeperConfig: ensembleConfig };
    const cluster = killedLater(defer, await KafkaCluster.start(make, options));
    const pids = [...cluster.brokers, ...cluster.ensemble.members].flatMap(({ daemon }) => daemon?.pid ?? []);
    return { cluster, bootstrap: cluster.bootstrap, pids };
  });
  for (const side of sides) await warmUp(job, side, warmUpRecords);
  const clients = new Program(await javaCommand(job, 'ClusterTurns', await job.toolbox.apache()));
  defer(() => clients.stop());
  return sides.map((side) => ({ ...side, clients }));
}

/** Resolves to the seconds of a turn of ClusterTurns.java, and the servers' seconds of CPU time. */
async function timed({ clients, pids }: Hosts, ...words: (string | number)[]): Promise<[number, number]> {
  const cpuSeconds = cpuMeter(pids);
  return [await clients.turn<number>(...words), cpuSeconds()];
}

export const reassignment: Load<Hosts> = {
  figures: throughputFigures('reassign the only replica of a 100 MB partition'),
  plan: PLAN,
  async prepare(hosts, job) {
    const { cluster, bootstrap } = hosts;
    const topic = await createTopic(hosts, 1, { 'min.insync.replicas': '1' });
    let { id } = await cluster.leader(topic, 0);
    await timed(hosts, 'reassign', bootstrap, topic, id);
    await javaTurn(job, hosts, ['produce', topic], { records: MOVED_RECORDS });
    const megabytes = sized(job, MOVED_RECORDS) / 1000;
    return {
      async turn() {
        id = (id + 1) % cluster.brokers.length;
        const [seconds, cpuSeconds] = await timed(hosts, 'reassign', bootstrap, topic, id);
        await cluster.zookeeper.sync('/');
        assert.deepEqual((await cluster.partitions(topic))[0]?.isr, [id]);
        return [megabytes / seconds, (cpuSeconds * 1000) / megabytes];
      },
      end: () => deleteTopic(hosts, topic),
    };
  },
};

const SET_DATA = '`setData` from eight sessions';

const setData: Load<Hosts> = {
  figures: [
    { name: SET_DATA, unit: 'op/s' },
    { name: `${SET_DATA}, server CPU`, unit: 'µs' },
  ],
  plan: PLAN,
  async prepare(hosts, job) {
    const { ensemble } = hosts.cluster;
    const [follower] = others(ensemble, await ensemble.serving());
    const calls = sized(job, CALLS_PER_SESSION);
    const words = ['setData', `127.0.0.1:${follower?.port}`, SESSIONS, calls];
    return {
      async turn() {
        const [seconds, cpuSeconds] = await timed(hosts, ...words);
        return [(SESSIONS * calls) / seconds, (cpuSeconds * 1e6) / (SESSIONS * calls)];
      },
    };
  },
};

/** A turn begins when the side's last turn ended, so all sides are measured at the same time. */
function idle(partitions: number): Load<Hosts> {
  return {
    figures: [
      { name: `idle with ${partitions.toLocaleString('en-US')} partitions, server CPU`, unit: '% of a core' },
    ],
    plan: { warmUps: 3, turns: 7 },
    async prepare(hosts: Hosts, job: Job) {
      await createTopics(hosts, sized(job, partitions) - (await hosts.cluster.partitions()).length);
      let fromMs = performance.now();
      let cpuSeconds = cpuMeter(hosts.pids);
      return {
        async turn() {
          await delay(Math.max(0, fromMs + sized(job, IDLE_TURN_MS) - performance.now()));
          const percent = (100 * cpuSeconds()) / ((performance.now() - fromMs) / 1000);
          fromMs = performance.now();
          cpuSeconds = cpuMeter(hosts.pids);
          return [percent];
        },
      };
    },
  };
}

export const threeHosts: Section = compared({
  marker: 'hosts',
  ...withApache,
  steps: new Bed((job, defer) => startHosts(job, defer, WARM_UP_RECORDS, UNSYNCED)).steps(
    setData,
    reassignment,
    // Last, because their topics stay.
    idle(150),
    idle(1500),
  ),
});
