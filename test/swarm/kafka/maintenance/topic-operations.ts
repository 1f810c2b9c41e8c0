import { pick } from '../../clients/draw.ts';
import { IDS } from './cluster.ts';
import { CompactedTopic } from './compacted-topic.ts';
import { type Context, type Operation, reassign, stop, withConfigs } from './operations.ts';

/** A fetch returns only one such record, so a throttled move cannot complete. */
const BACKLOG_VALUE = 'x'.repeat(600_000);
const BROKER_CONFIGS = { 'follower.replication.throttled.rate': '1000', 'log.cleaner.backoff.ms': '300' };
const THROTTLED = { 'follower.replication.throttled.replicas': '*' };

/** Each operation creates a compacted topic, changes its replicas, and compares their values. */
export const TOPIC_OPERATIONS: Readonly<Record<string, Operation>> = {
  'move a topic with one replica': withBrokerConfigs((context) => moveSmallTopic(context, 1)),
  'move a topic with two replicas': withBrokerConfigs((context) => moveSmallTopic(context, 2)),
  'return a replica to a broker that missed its removal': withBrokerConfigs(returnReplica),
};

function withBrokerConfigs(operate: Operation): Operation {
  return (context) =>
    withConfigs(context.cluster, 'BROKER', IDS.map(String), BROKER_CONFIGS, () => operate(context));
}

function drawBrokers({ random }: Context): [number, number, number] {
  const start = random.below(IDS.length);
  return [...IDS.slice(start), ...IDS.slice(0, start)] as [number, number, number];
}

async function startMove(
  { cluster, note }: Context,
  { name }: CompactedTopic,
  replicas: number[] | null,
): Promise<void> {
  note(replicas === null ? `cancel the move of ${name}` : `move ${name} to ${replicas}`);
  await cluster.admin.alterPartitionReassignments([{ topic: name, partition: 0, replicas }]);
}

async function writeBacklog(topic: CompactedTopic): Promise<void> {
  for (const key of ['first', 'second', 'third']) await topic.commit(key, BACKLOG_VALUE);
}

async function moveSmallTopic(context: Context, factor: number): Promise<void> {
  const { cluster, random, note, observe } = context;
  const [first, second, added] = drawBrokers(context);
  const origin = [first, second].slice(0, factor);
  let target = pick(random, [[added], [first, added], [added, first, second]]);
  const event = pick(random, ['none', 'stop', 'replace', 'cancel']);
  await using topic = await CompactedTopic.create(context, 'settings', origin);
  await writeBacklog(topic);
  await topic.commit('deleted', 'value');
  await withConfigs(cluster, 'TOPIC', [topic.name], THROTTLED, async () => {
    await topic.abortAfter(() => observe().then(() => startMove(context, topic, target)));
    await topic.commit('deleted', null);
    if (event === 'stop') {
      note(`stop broker ${added}`);
      await stop(cluster.broker(added));
    } else if (event === 'replace') {
      target = [second];
      await startMove(context, topic, target);
    } else if (event === 'cancel') {
      target = origin;
      await startMove(context, topic, null);
    }
    await observe();
    await topic.update();
  });
  await cluster.startBrokers();
  await topic.checkReplicas(target);
}

async function returnReplica(context: Context): Promise<void> {
  const { cluster, random, note, observe } = context;
  const [first, second, away] = drawBrokers(context);
  const replacesMove = random.chance(0.5);
  const remaining = replacesMove ? [first] : [first, second];
  await using topic = await CompactedTopic.create(context, 'accounts', [first, second, away]);
  await topic.commit('deleted', 'value');
  note(`stop broker ${away}, and remove its replica`);
  await topic.abortAfter(() => stop(cluster.broker(away)));
  await reassign(cluster, [topic.name], () => remaining);
  await topic.commit('deleted', null);
  await cluster.until('the tombstone is removed', async () => !(await topic.read()).has('deleted'));
  // An abort marker expires one cleaning after its records.
  for (let left = 3; left > 0; left--) await cluster.sleep(600).then(() => topic.update());
  note(`start broker ${away}`);
  await cluster.startBrokers();
  const target = [away, ...remaining];
  if (replacesMove) {
    await writeBacklog(topic);
    await withConfigs(cluster, 'TOPIC', [topic.name], THROTTLED, async () => {
      await observe();
      await startMove(context, topic, [first, second]);
      await startMove(context, topic, target);
    });
  }
  await topic.checkReplicas(target);
}
