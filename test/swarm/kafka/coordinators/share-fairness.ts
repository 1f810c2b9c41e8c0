import { pause } from '../../../../src/base/pause.ts';
import { Admin } from '../../../../src/clients/kafka/admin/admin.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import { ShareConsumer } from '../../../../src/clients/kafka/share/share-consumer.ts';
import { InvariantViolation } from '../../invariant.ts';
import { eventually } from '../../liveness.ts';
import type { Stage } from './program.ts';

const TOPIC = 'backlog';
const GROUP = 'slow workers';
const WITHIN_MS = 120_000;

/**
 * A slow worker consumes a backlog in every partition of a new topic, and each partition must get its turn.
 * Runs after the faults, which would excuse any order.
 */
export async function checkShareFairness({ sim, bootstrapServers, fail }: Stage): Promise<void> {
  const random = sim.random.branch('share fairness');
  const { env } = sim.host('slow worker');
  const leaders = random.chance(0.7) ? 1 : 2;
  const partitions = leaders * (2 + random.below(2));
  const jobMs = random.between(800, 2000);
  // The first round is not checked, because the assignment may still be incomplete.
  const turns = 3 * partitions;
  await using admin = new Admin(env, { bootstrapServers });
  const assignments = Array.from({ length: partitions }, (_, index) => [index % leaders]);
  await admin.createTopics([{ name: TOPIC, assignments }]);
  const changes = [{ name: 'share.record.lock.duration.ms', value: '30000', operation: 'SET' }] as const;
  await admin.incrementalAlterConfigs([{ type: 'GROUP', name: GROUP, changes }]);
  await using producer = new Producer(env, { bootstrapServers });
  await producer.sendMany(
    Array.from({ length: partitions * 2 * turns }, (_, index) => ({
      topic: TOPIC,
      partition: index % partitions,
      value: 'job',
    })),
  );
  await using consumer = new ShareConsumer(env, {
    bootstrapServers,
    groupId: GROUP,
    acquireMode: 'record_limit',
    maxPollRecords: 1,
  });
  consumer.subscribe(TOPIC);
  const served: number[] = [];
  const work = async (): Promise<void> => {
    while (served.length < turns) {
      for (const { partition } of await consumer.poll()) {
        await pause(env.timers, jobMs);
        served.push(partition);
      }
    }
  };
  work().catch(fail);
  await eventually(sim, 'a slow worker gets its jobs', () => served.length >= turns, WITHIN_MS);
  if (new Set(served.slice(partitions)).size === partitions) return;
  throw new InvariantViolation(
    'share partitions take turns',
    `${partitions} partitions have a backlog, but jobs of ${Math.round(jobMs)} ms came from ${served.join(' ')}`,
  );
}
