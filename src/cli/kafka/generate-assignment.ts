import type { Admin } from '../../clients/kafka/admin/admin.ts';
import type { Env } from '../../env/env.ts';
import { assignReplicas, assignReplicasRackAware } from '../../kafka/controller/replica-assignment.ts';
import { JavaError, parseInteger } from '../java/java-error.ts';
import {
  commandFailed,
  duplicates,
  operationFailed,
  parseTopics,
  reassignmentJson,
  type TargetPartition,
} from './reassignment-json.ts';
import { assignmentOfTopics } from './verify-assignment.ts';
import { firstFuture } from './with-admin.ts';

interface GenerateOptions {
  /** The content of the topics JSON file. */
  readonly topics: string;
  /** `0,1,2` */
  readonly brokers: string;
  readonly isRackAware: boolean;
}

interface BrokerRack {
  readonly id: number;
  readonly rack: string | null;
}

/** Prints the current assignment and a proposed one for the given brokers. Throws JavaError. */
export async function generateAssignment(admin: Admin, env: Env, options: GenerateOptions): Promise<void> {
  const brokers = brokersOf(options.brokers);
  const topics = parseTopics(options.topics);
  const twice = duplicates(topics);
  if (twice.length > 0) {
    throw commandFailed(`List of topics to reassign contains duplicate entries: [${twice.join(', ')}]`);
  }
  const current = await assignmentOfTopics(admin, topics);
  const places = await brokerRacksOf(admin, brokers, options.isRackAware);
  const proposed = [...new Set(topics)].flatMap((topic) =>
    spread(
      env,
      places,
      current.filter((partition) => partition.topic === topic),
    ),
  );
  console.log(`Current partition replica assignment\n${reassignmentJson(current)}\n`);
  console.log(`Proposed partition reassignment configuration\n${reassignmentJson(proposed)}`);
}

function brokersOf(text: string): number[] {
  const ids = text.split(',').map(parseInteger);
  const twice = duplicates(ids);
  if (twice.length === 0) return ids;
  throw commandFailed(`Broker list contains duplicate entries: [${twice.join(', ')}]`);
}

async function brokerRacksOf(
  admin: Admin,
  ids: readonly number[],
  isRackAware: boolean,
): Promise<BrokerRack[]> {
  const { brokers } = await firstFuture('listNodes', () => admin.describeCluster());
  const places = brokers
    .filter(({ id }) => ids.includes(id))
    .map(({ id, rack }) => ({ id, rack: isRackAware ? rack : null }));
  const rackless = places.filter(({ rack }) => rack === null).length;
  if (isRackAware && rackless !== 0 && rackless !== places.length) {
    throw operationFailed(
      'Not all brokers have rack information. Set broker.rack on each, or ignore racks with --disable-rack-aware.',
    );
  }
  return places;
}

/** Assigns a topic's partitions as for a new topic, with the replication factor of its first partition. */
function spread(
  env: Env,
  places: readonly BrokerRack[],
  current: readonly TargetPartition[],
): TargetPartition[] {
  const topic = current[0]?.topic ?? '';
  const replicationFactor = current[0]?.replicas.length ?? 0;
  if (replicationFactor > places.length) {
    throw new JavaError(
      'org.apache.kafka.common.errors.InvalidReplicationFactorException',
      `Replication factor: ${replicationFactor} larger than available brokers: ${places.length}.`,
    );
  }
  const request = {
    partitions: current.length,
    replicationFactor,
    startIndex: env.random.below(places.length),
    firstShift: env.random.below(places.length),
    startPartition: 0,
  };
  const racks = new Map(places.flatMap(({ id, rack }) => (rack === null ? [] : [[id, rack] as const])));
  const ids = places.map(({ id }) => id);
  const assigned = racks.size === 0 ? assignReplicas(ids, request) : assignReplicasRackAware(racks, request);
  return [...assigned].map(([partition, replicas]) => ({ topic, partition, replicas }));
}
