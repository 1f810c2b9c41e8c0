import type {
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
} from '../../../wire/kafka/messages/76-share-group-heartbeat.ts';
import type { Draft, Infer } from '../../../wire/kafka/schema/index.ts';
import type { KafkaError } from '../common/kafka-error.ts';
import type { AssignedPartitions, HeartbeatMember } from '../heartbeat/heartbeat-member.ts';

type Body = Draft<typeof ShareGroupHeartbeatRequest>;
type Result = Infer<typeof ShareGroupHeartbeatResponse>;

const JOIN_EPOCH = 0;
export const LEAVE_EPOCH = -1;
const NOTHING: AssignedPartitions = new Map();

export interface ShareMemberOptions {
  readonly groupId: string;
  readonly memberId: string;
  readonly rack: string | null;
}

/**
 * The state machine of a share group member (KIP-932, `ShareMembershipManager` in 4.3). Partitions are
 * shared, so an assignment applies immediately, without revocation.
 *
 *   out --subscribe--> joining --accepted--> in
 *   in --accepted--> in, perhaps with another assignment
 *   joining, in --fenced--> joining, nothing assigned
 *   in --expire--> stale, nothing assigned --polled--> joining
 *   joining, in, stale --leave--> out
 *   any --failed--> failed
 */
export class ShareMember implements HeartbeatMember<Body, Result> {
  /** The fatal error that ended the membership. */
  failure: KafkaError | undefined;
  /** An error that has not been reported to the application yet. */
  trouble: KafkaError | undefined;
  private readonly options: ShareMemberOptions;
  private state: 'out' | 'joining' | 'in' | 'stale' | 'failed' = 'out';
  private epoch = JOIN_EPOCH;
  private topics: readonly string[] = [];
  private assigned = NOTHING;
  /** The subscription last sent to the coordinator. */
  private sentTopics: readonly string[] | undefined;

  constructor(options: ShareMemberOptions) {
    this.options = options;
  }

  get id(): string {
    return this.options.memberId;
  }

  get assignment(): AssignedPartitions {
    return this.assigned;
  }

  get isMember(): boolean {
    return this.state === 'in' || this.state === 'joining';
  }

  get isJoining(): boolean {
    return this.state === 'joining';
  }

  get isUrgent(): boolean {
    return this.state === 'joining' || (this.state === 'in' && this.sentTopics !== this.topics);
  }

  subscribe(topics: readonly string[]): void {
    this.topics = topics;
    if (this.state === 'out') this.join();
  }

  heartbeat(): Body | undefined {
    if (!this.isMember) return undefined;
    const { groupId, memberId, rack } = this.options;
    const body = { groupId, memberId, memberEpoch: this.epoch };
    const isJoin = this.state === 'joining';
    const subscribed =
      isJoin || this.sentTopics !== this.topics ? { subscribedTopicNames: [...this.topics] } : {};
    this.sentTopics = this.topics;
    return { ...body, ...subscribed, ...(isJoin ? { rackId: rack } : {}) };
  }

  accepted({ memberEpoch, assignment }: Result): void {
    // Ignore the response to a heartbeat sent before the member left or was removed.
    if (!this.isMember || memberEpoch < 0) return;
    this.state = 'in';
    this.epoch = memberEpoch;
    if (assignment !== null) {
      this.assigned = new Map(
        assignment.topicPartitions.map(({ topicId, partitions }) => [
          topicId,
          partitions.toSorted((a, b) => a - b),
        ]),
      );
    }
  }

  fenced(): void {
    if (this.isMember) this.join();
  }

  resetSentFields(): void {
    this.sentTopics = undefined;
  }

  failed(error: KafkaError): void {
    this.state = 'failed';
    this.failure = error;
    this.assigned = NOTHING;
  }

  troubled(error: KafkaError): void {
    this.trouble = error;
  }

  expire(): Body {
    const body = this.leaveRequest();
    this.state = 'stale';
    this.assigned = NOTHING;
    return body;
  }

  polled(): void {
    if (this.state === 'stale') this.join();
  }

  /** Leaves the group. Returns the leave request, or undefined if it was not a member. */
  leave(): Body | undefined {
    const body = this.isMember ? this.leaveRequest() : undefined;
    if (this.state !== 'failed') this.state = 'out';
    this.topics = [];
    this.assigned = NOTHING;
    return body;
  }

  private leaveRequest(): Body {
    const { groupId, memberId } = this.options;
    return { groupId, memberId, memberEpoch: LEAVE_EPOCH };
  }

  private join(): void {
    this.state = 'joining';
    this.epoch = JOIN_EPOCH;
    this.assigned = NOTHING;
    this.sentTopics = undefined;
  }
}
