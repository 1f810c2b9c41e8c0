import { parseJson } from '../../base/json.ts';
import { isErrorOf } from '../../base/realm.ts';
import type { Admin } from '../../clients/kafka/admin/admin.ts';
import type { TopicPartition } from '../../clients/kafka/cluster/cluster-metadata.ts';
import { isKafkaError, KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type {
  Assignor,
  GroupSubscription,
  MemberAssignment,
  MemberSubscription,
} from '../../clients/kafka/consumer/assignors/assignor.ts';
import { GROWN_INPUT_REMEDY, StreamsError } from '../core/errors.ts';
import { balance, type Candidate, type TaskToPlace } from './balance.ts';
import type { Layout } from './layout.ts';

export interface AssignedTask {
  /** `SUBTOPOLOGY_PARTITION`, as in Kafka Streams. */
  readonly id: string;
  readonly subtopology: number;
  readonly partition: number;
}

/** An instance of the application and its tasks. */
export interface InstanceTasks {
  /** The instance's `endpoint` option. */
  readonly endpoint: string | undefined;
  readonly active: readonly AssignedTask[];
  readonly standby: readonly AssignedTask[];
}

/** This instance's tasks. A task that is moving is active nowhere until the next rebalance. */
export interface TaskAssignment extends InstanceTasks {
  /** All instances, including this one, for finding the owner of a key. */
  readonly instances: readonly InstanceTasks[];
}

export interface AssignorOptions {
  readonly layout: Layout;
  /** The group leader's value applies. */
  readonly standbyReplicas: number;
  /** Where other instances reach this one, such as `host:port`. */
  readonly endpoint: string | undefined;
  /** For each task with local state (active, standby or on disk), the sum of its changelog offsets. */
  taskOffsets(): ReadonlyMap<string, number>;
  /** Called after each rebalance, before the consumer's `onRevoked` and `onAssigned`. */
  onAssignment(assignment: TaskAssignment): void;
}

/** The user data of a subscription, as JSON. Later versions may add fields. */
interface Joining {
  /** The topics of each sub-topology. Task ids mean the same only to members for which this is equal. */
  readonly topology: string;
  readonly endpoint?: string | undefined;
  readonly offsets: readonly (readonly [string, number])[];
}

/** The user data of an assignment, as JSON. */
type Assigned =
  | { readonly error: string }
  | {
      readonly self: number;
      readonly instances: readonly { endpoint?: string | undefined; active: string[]; standby: string[] }[];
    };

interface Member extends Candidate {
  readonly memberId: string;
  readonly endpoint: string | undefined;
}

interface PlannedTask extends TaskToPlace {
  readonly partitions: readonly TopicPartition[];
}

/** Kafka Streams' assignor is named `stream`, so the coordinator never admits both kinds to one group. */
const PROTOCOL = 'streamkeeper-streams';

/**
 * Assigns tasks, each with one partition of all its source topics, and their standbys. Subscribe to the `sources`
 * of the layout. If the topics or topologies no longer match, the consumer's read rejects with a StreamsError.
 */
export class TaskAssignor implements Assignor {
  readonly name = PROTOCOL;
  readonly protocols = ['cooperative'] as const;
  private readonly options: AssignorOptions;
  private readonly topology: string;

  constructor(options: AssignorOptions) {
    this.options = options;
    const { subtopologies } = options.layout;
    this.topology = subtopologies
      .map(({ id, sources, changelogs }) => `${id}: ${[...sources, ...changelogs].sort().join(' ')}`)
      .join('; ');
  }

  userData(): Buffer {
    const { endpoint } = this.options;
    return encode({ topology: this.topology, endpoint, offsets: [...this.options.taskOffsets()] });
  }

  assign(group: GroupSubscription): ReadonlyMap<string, MemberAssignment> {
    const result = new Map<string, MemberAssignment>();
    const change = this.partitionChange(group);
    const tasks = this.tasksOf(group);
    const owners = ownersOf(group.members, tasks);
    const members: Member[] = [];
    for (const { memberId, userData } of group.members.toSorted((a, b) =>
      a.memberId < b.memberId ? -1 : 1,
    )) {
      const joining = readJoining(userData);
      if (change === undefined && joining?.topology === this.topology) {
        const active = new Set(tasks.map(({ id }) => id).filter((id) => owners.get(id) === memberId));
        members.push({ memberId, endpoint: joining.endpoint, active, offsets: new Map(joining.offsets) });
        continue;
      }
      const error =
        change ??
        `other instances run a topology with different topics (${this.topology}): stop all instances before you start a changed topology`;
      result.set(memberId, { partitions: [], userData: encode({ error }) });
    }
    if (members.length === 0) return result;

    const placements = balance(tasks, members, this.options.standbyReplicas);
    for (const { candidate, active, standby } of placements) {
      for (const { id, hasChangelog } of tasks) {
        // The owner must commit and revoke the task first. Meanwhile its successor starts to restore.
        if ((owners.get(id) ?? candidate.memberId) === candidate.memberId) continue;
        if (active.delete(id) && hasChangelog) standby.add(id);
      }
    }
    const instances = placements.map(({ candidate, active, standby }) => ({
      endpoint: candidate.endpoint,
      active: [...active],
      standby: [...standby],
    }));
    for (const [self, { candidate, active }] of placements.entries()) {
      const partitions = tasks.flatMap((task) => (active.has(task.id) ? task.partitions : []));
      result.set(candidate.memberId, { partitions, userData: encode({ self, instances }) });
    }
    return result;
  }

  onAssignment({ userData }: MemberAssignment): void {
    // The coordinator sends an empty assignment to a member that the leader has not seen.
    const assigned: Assigned = userData?.length
      ? (parseJson(userData.toString()) as Assigned)
      : { self: 0, instances: [] };
    if ('error' in assigned) throw new StreamsError('INVALID_TOPOLOGY', assigned.error);
    const instances = assigned.instances.map(({ endpoint, active, standby }) => ({
      endpoint,
      active: active.map(parseTask),
      standby: standby.map(parseTask),
    }));
    const own = instances[assigned.self] ?? { endpoint: this.options.endpoint, active: [], standby: [] };
    this.options.onAssignment({ instances, ...own });
  }

  /** Describes new partitions that would separate keys from their state. */
  private partitionChange({ topics }: GroupSubscription): string | undefined {
    const { subtopologies, partitions } = this.options.layout;
    for (const topic of subtopologies.flatMap(({ isFixed, sources }) => (isFixed ? sources : []))) {
      const [before, now] = [partitions.get(topic) ?? 0, topics.get(topic)?.length ?? 0];
      if (now <= before) continue;
      return `topic ${topic} has grown from ${before} to ${now} partitions, so its keys no longer match the stores and joins. ${GROWN_INPUT_REMEDY}`;
    }
    return undefined;
  }

  private tasksOf({ topics }: GroupSubscription): PlannedTask[] {
    const { layout } = this.options;
    // The leader's metadata may lack a topic that was just created.
    const countOf = (topic: string): number =>
      Math.max(layout.partitions.get(topic) ?? 0, topics.get(topic)?.length ?? 0);
    return layout.subtopologies.flatMap(({ id, sources, changelogs }) =>
      Array.from({ length: Math.max(...sources.map(countOf)) }, (_, partition) => ({
        id: `${id}_${partition}`,
        subtopology: id,
        hasChangelog: changelogs.length > 0,
        partitions: sources
          .filter((topic) => partition < countOf(topic))
          .map((topic) => ({ topic, partition })),
      })),
    );
  }
}

/** Throws INCOMPATIBLE_GROUP if the group has members of another kind. Call it before `prepareTopics`. */
export async function checkGroup(admin: Admin, applicationId: string): Promise<void> {
  const [group] = (await admin.describeClassicGroups([applicationId]).settled()).values();
  // The group may be new or of another type. The join reports every error that matters.
  if (group === undefined || group instanceof KafkaError) return;
  if (group.members.length > 0 && group.protocol !== '' && group.protocol !== PROTOCOL)
    throw incompatibleGroup(applicationId, undefined);
}

/** Replaces the consumer's error for a group with members of another kind. Returns other errors unchanged. */
export function explainGroupError(error: unknown, applicationId: string): unknown {
  return isKafkaError(error, 'INCONSISTENT_GROUP_PROTOCOL') ? incompatibleGroup(applicationId, error) : error;
}

function incompatibleGroup(applicationId: string, cause: unknown): StreamsError {
  return new StreamsError(
    'INCOMPATIBLE_GROUP',
    `group ${applicationId} has running Kafka Streams (Java) instances or other consumers: stop all of them and wait until their sessions have expired, or use another applicationId`,
    cause === undefined ? undefined : { cause },
  );
}

/** The member id by task id. A claim from an earlier generation is outdated, and its member is fenced. */
function ownersOf(
  members: readonly MemberSubscription[],
  tasks: readonly PlannedTask[],
): Map<string, string> {
  const keyOf = ({ topic, partition }: TopicPartition): string => `${topic}-${partition}`;
  const taskOf = new Map(tasks.flatMap(({ id, partitions }) => partitions.map((one) => [keyOf(one), id])));
  const latest = Math.max(...members.map(({ generationId }) => generationId));
  const owners = new Map<string, string>();
  for (const { memberId, generationId, ownedPartitions } of members) {
    for (const partition of generationId === latest ? ownedPartitions : []) {
      const id = taskOf.get(keyOf(partition));
      if (id !== undefined) owners.set(id, memberId);
    }
  }
  return owners;
}

function parseTask(id: string): AssignedTask {
  const [subtopology = 0, partition = 0] = id.split('_').map(Number);
  return { id, subtopology, partition };
}

function encode(data: Joining | Assigned): Buffer {
  return Buffer.from(JSON.stringify(data));
}

/** Returns undefined for malformed data, so that only its sender is refused. */
function readJoining(userData: Buffer | null): Joining | undefined {
  try {
    const joining = parseJson(String(userData)) as Joining | null;
    return Array.isArray(joining?.offsets) && joining.offsets.every(Array.isArray) ? joining : undefined;
  } catch (error) {
    if (isErrorOf(error, SyntaxError)) return undefined;
    throw error;
  }
}
