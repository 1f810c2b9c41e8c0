/** Warm brokers with two log directories, which sync before they acknowledge unless a topic says otherwise. */
import { KafkaCluster } from '../../../tools/peers/kafka-cluster.ts';
import { produceJson } from '../applications/produce-json.ts';
import { Bed } from '../bed.ts';
import { type Brokers, brokerConfig, NEVER, newDirectory, startSingle } from '../brokers.ts';
import { produce } from '../java-loads.ts';
import { APACHE, killedLater, startEach } from '../makes.ts';
import { type Job, type Run, sized } from '../turns.ts';
import { slowFsyncEnv } from './disk.ts';
import { sizedByTime } from './loads.ts';

const SYNCED = { 'log.flush.interval.messages': '1' };

export const unsyncedName = (side: string): string => `${side} unsynced`;

/** The same brokers as another side, whose topics are not synced. */
export function unsynced(brokers: Brokers): Brokers {
  return { ...brokers, name: unsyncedName(brokers.name), topicConfig: { 'flush.messages': NEVER } };
}

const WARM_UP_LOADS = [
  produce('large batches', { records: 30_000 }),
  produceJson('small batches with live consumers', 12, 10_000, ['batch.size=1024'], {}, 'deliver'),
];

/** The first side runs so much longer, because the clients' JVMs compile too. */
const CLIENTS_WARM_UP_MS = 10_000;

/** Apache's brokers seem steady long before their code is compiled. Unsynced topics give them more requests. */
async function warmUp(job: Job, sides: readonly Brokers[], oursMs: number, apacheMs: number): Promise<void> {
  for (const brokers of sides) {
    console.log(`Warming up ${brokers.name}`);
    const runs: (Run | undefined)[] = [];
    for (const load of WARM_UP_LOADS)
      runs.push(
        await load.prepare(unsynced(brokers), job),
        await sizedByTime(load, 0.1).prepare(brokers, job),
      );
    const ms =
      (brokers.name === APACHE ? apacheMs : oursMs) + (brokers === sides[0] ? CLIENTS_WARM_UP_MS : 0);
    const untilMs = performance.now() + sized(job, ms);
    while (performance.now() < untilMs) for (const run of runs) await run?.turn();
    for (const run of runs) await run?.end?.();
  }
}

export const oneBroker = new Bed<Brokers>(async (job, defer) => {
  const env = await slowFsyncEnv(job);
  const sides = await startEach(job, async (make) => {
    const config = { ...SYNCED, 'log.dirs': `${newDirectory(job)},${newDirectory(job)}` };
    return killedLater(defer, await startSingle(make, job, config, env));
  });
  await warmUp(job, sides, 6000, 40_000);
  return sides;
});

export const syncedAndUnsynced = new Bed<Brokers>(async (job) =>
  (await oneBroker.get(job)).flatMap((brokers) => [brokers, unsynced(brokers)]),
);

/** Topics have three replicas and `min.insync.replicas=2`. */
export const threeBrokers = new Bed<Brokers>(async (job, defer) => {
  const sides = await startEach(job, async (make) => {
    const { kind } = make;
    const config = { ...brokerConfig, ...SYNCED };
    const options = { brokers: [kind, kind, kind], zookeeper: [kind], logDirs: 2, config };
    const { bootstrap, running } = killedLater(defer, await KafkaCluster.start(make, options));
    return { bootstrap, pids: running.flatMap(({ daemon }) => daemon?.pid ?? []) };
  });
  await warmUp(job, sides, 8000, 60_000);
  return sides;
});
