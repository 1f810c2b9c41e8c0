import type { Random } from '../../../env/random.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { assignReplicas, assignReplicasRackAware } from '../../controller/replica-assignment.ts';
import type { ClusterImage } from '../../metadata/cluster-image.ts';
import type { Broker } from '../../metadata/model.ts';
import { MAX_ZNODE_BYTES } from '../../zk/port.ts';
import { type ApiError, apiError } from '../common/api-error.ts';

/** Replicas by partition. */
export type Replicas = ReadonlyMap<number, readonly number[]>;

export interface AssignmentSpec {
  brokers: readonly Broker[];
  /** Get the replicas for which there are too few running brokers. */
  stoppedBrokers?: (() => readonly number[]) | undefined;
  partitions: number;
  replicationFactor: number;
  /** Index of the broker that gets the first replica; random by default. */
  startIndex?: number;
  startPartition?: number;
}

/** Estimates whether entries such as `"12345":[1,2],` fit in the topic's znode, before any are built. */
function fitsIntoZnode(partitions: number, replicationFactor: number): boolean {
  const digits = String(partitions).length;
  return partitions * (digits + 5 + 2 * replicationFactor) <= MAX_ZNODE_BYTES;
}

/** Spreads new partitions over brokers by Apache's rules; rack-aware when brokers have racks. */
export function planAssignment(spec: AssignmentSpec, random: Random): { replicas: Replicas } | ApiError {
  const { partitions, replicationFactor } = spec;
  const brokers = [...spec.brokers].sort((left, right) => left.id - right.id);
  if (partitions <= 0) {
    return apiError(ErrorCode.INVALID_PARTITIONS, 'Number of partitions must be larger than 0.');
  }
  if (replicationFactor <= 0) {
    return apiError(ErrorCode.INVALID_REPLICATION_FACTOR, 'Replication factor must be larger than 0.');
  }
  const missing = Math.max(0, replicationFactor - brokers.length);
  const stopped = missing > 0 && brokers.length > 0 ? (spec.stoppedBrokers?.() ?? []) : [];
  if (missing > stopped.length) {
    return apiError(
      ErrorCode.INVALID_REPLICATION_FACTOR,
      `Replication factor: ${replicationFactor} larger than available brokers: ${brokers.length}.`,
    );
  }
  if (!fitsIntoZnode((spec.startPartition ?? 0) + partitions, replicationFactor)) {
    return apiError(
      ErrorCode.INVALID_PARTITIONS,
      `An assignment of ${partitions} partitions does not fit into a znode: use fewer partitions per topic.`,
    );
  }
  const request = {
    partitions,
    replicationFactor: replicationFactor - missing,
    startIndex: spec.startIndex ?? random.below(brokers.length),
    firstShift: spec.startIndex ?? random.below(brokers.length),
    startPartition: spec.startPartition ?? 0,
  };
  const racks = new Map<number, string>();
  for (const { id, rack } of brokers) if (rack !== null) racks.set(id, rack);
  const ids = brokers.map((broker) => broker.id);
  if (racks.size > 0 && racks.size < brokers.length) {
    return apiError(
      ErrorCode.UNKNOWN_SERVER_ERROR,
      'Not all brokers have rack information for replica rack aware assignment.',
    );
  }
  const replicas = racks.size === 0 ? assignReplicas(ids, request) : assignReplicasRackAware(racks, request);
  if (missing === 0) return { replicas };
  const followersOf = (partition: number) =>
    stopped.filter((_, index) => (index + partition) % stopped.length < missing);
  return {
    replicas: new Map(
      [...replicas].map(([partition, list]) => [partition, [...list, ...followersOf(partition)]]),
    ),
  };
}

/** ZooKeeper keeps no registration of a stopped broker, so only those that have a replica are known. */
export function stoppedBrokers(image: ClusterImage): number[] {
  const stopped = new Set<number>();
  for (const { partitions } of image.topics())
    for (const { replicas } of partitions.values())
      for (const id of replicas) if (!image.brokers.has(id)) stopped.add(id);
  return [...stopped];
}

/** The brokers of an assignment that are not running, except stopped ones in a partition with a running replica. */
export function unusableBrokers(
  assignment: Iterable<readonly number[]>,
  image: ClusterImage,
  stopped: readonly number[],
): number[] {
  return [...assignment].flatMap((replicas) => {
    const absent = replicas.filter((id) => !image.brokers.has(id));
    return absent.length === replicas.length ? absent : absent.filter((id) => !stopped.includes(id));
  });
}

/** Validates a client's assignment for a new topic. Returns null if it is valid. */
export function newTopicAssignmentError(replicas: Replicas): ApiError | null {
  if (new Set([...replicas.values()].map((list) => list.length)).size !== 1) {
    return invalidAssignment('All partitions should have the same number of replicas');
  }
  for (const list of replicas.values()) {
    if (new Set(list).size !== list.length) {
      return invalidAssignment(`Duplicate replica assignment found: ${describe(replicas)}`);
    }
  }
  const partitions = [...replicas.keys()].sort((left, right) => left - right);
  if (partitions.some((partition, index) => partition !== index)) {
    return invalidAssignment('partitions should be a consecutive 0-based integer sequence');
  }
  return null;
}

/** Validates a client's assignment for added partitions. Returns null if it is valid. */
export function addedPartitionsError(
  added: Replicas,
  replicationFactor: number,
  brokerIds: ReadonlySet<number>,
): ApiError | null {
  for (const [partition, list] of added) {
    if (list.length === 0) {
      return invalidAssignment(`Cannot have replication factor of 0 for partition id ${partition}.`);
    }
    if (new Set(list).size !== list.length) {
      return invalidAssignment(
        `Duplicate brokers not allowed in replica assignment: ${list.join(', ')} for partition id ${partition}.`,
      );
    }
    if (list.some((id) => !brokerIds.has(id))) {
      return apiError(
        ErrorCode.BROKER_NOT_AVAILABLE,
        `Some brokers specified for partition id ${partition} are not available. ` +
          `Specified brokers: ${list.join(', ')}, available brokers: ${[...brokerIds].join(', ')}.`,
      );
    }
  }
  const odd = [...added].filter(([, list]) => list.length !== replicationFactor);
  if (odd.length === 0) return null;
  return invalidAssignment(
    `Inconsistent replication factor between partitions, partition 0 has ${replicationFactor} while partitions ` +
      `[${odd.map(([partition]) => partition).join(', ')}] have replication factors ` +
      `[${odd.map(([, list]) => list.length).join(', ')}], respectively.`,
  );
}

function describe(replicas: Replicas): string {
  return [...replicas].map(([partition, list]) => `${partition} -> [${list.join(', ')}]`).join(', ');
}

export function invalidAssignment(text: string): ApiError {
  return apiError(ErrorCode.INVALID_REPLICA_ASSIGNMENT, text);
}
