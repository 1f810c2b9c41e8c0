import { ErrorCode } from '../../../../wire/kafka/errors.ts';
import type { TopicIdPartitions } from '../state/partitions.ts';

/** Special member epochs in heartbeats. */
export const JOIN_EPOCH = 0;
export const LEAVE_EPOCH = -1;
/** A static member leaves temporarily, and its partitions stay reserved. */
export const AWAY_EPOCH = -2;

/** The error code and message of a rejected request. */
export class Refusal {
  readonly error: number;
  readonly message: string | null;

  constructor(error: number, message: string | null = null) {
    this.error = error;
    this.message = message;
  }
}

export type Respond<T> = (result: T | Refusal) => void;

export function notOfKind(groupId: string, kind: string, isThere: boolean): Refusal {
  const message = isThere ? `Group ${groupId} is not a ${kind} group.` : `Group ${groupId} not found.`;
  return new Refusal(ErrorCode.GROUP_ID_NOT_FOUND, message);
}

/** The error for a group id that is used by a group of another type. */
export function idTaken(groupId: string, kind: string): Refusal {
  const message = `Group ${groupId} is not a ${kind} group. Use another group id, or delete that group, which deletes its offsets.`;
  return new Refusal(ErrorCode.GROUP_ID_NOT_FOUND, message);
}

/** A null field is unchanged since the last heartbeat. */
export interface ShareHeartbeat {
  readonly groupId: string;
  readonly memberId: string;
  readonly memberEpoch: number;
  readonly clientId: string;
  readonly clientHost: string;
  readonly rackId: string | null;
  readonly subscribedTopicNames: readonly string[] | null;
}

/** The topics that a member is authorized to see. */
export interface TopicVisibility {
  /** Changes whenever the set of visible topics may have changed. */
  readonly revision: number;
  shows(topic: string): boolean;
}

export interface ConsumerHeartbeat extends ShareHeartbeat {
  /** If absent, the member may see all topics. */
  readonly sight?: TopicVisibility | undefined;
  /** In version 0, the coordinator generates an id for a member that joins without one. */
  readonly mayLackMemberId: boolean;
  readonly instanceId: string | null;
  /** -1 if unchanged. */
  readonly rebalanceTimeoutMs: number;
  readonly subscribedTopicRegex: string | null;
  readonly serverAssignor: string | null;
  readonly topicPartitions: readonly TopicIdPartitions[] | null;
}

export interface HeartbeatResult {
  readonly memberId: string;
  readonly memberEpoch: number;
  readonly heartbeatIntervalMs: number;
  /** Null if unchanged. */
  readonly assignment: readonly TopicIdPartitions[] | null;
}

/** Maximum size of a string in a record. Invalid UTF-8 grows when it is decoded. */
const MAX_TEXT_BYTES = 0x7fff;

/** The length of a UUID in its long form. */
const MAX_SHARE_MEMBER_ID_LENGTH = 36;

function firstViolation(
  rules: readonly (readonly [isBroken: boolean, mistake: string])[],
): Refusal | undefined {
  const broken = rules.find(([isBroken]) => isBroken);
  return broken === undefined ? undefined : new Refusal(ErrorCode.INVALID_REQUEST, broken[1]);
}

function isBlank(text: string | null): boolean {
  return text?.trim() === '';
}

export function isTooLong(text: string | null): boolean {
  return text !== null && text.length * 3 > MAX_TEXT_BYTES && Buffer.byteLength(text) > MAX_TEXT_BYTES;
}

function commonRules(request: ShareHeartbeat, needsMemberId: boolean) {
  const { groupId, memberId, clientId, rackId, subscribedTopicNames } = request;
  const texts = [groupId, memberId, clientId, rackId, ...(subscribedTopicNames ?? [])];
  return [
    [needsMemberId && isBlank(memberId), 'The member id is empty.'],
    [isBlank(groupId), 'The group id is empty.'],
    [isBlank(rackId), 'The rack is empty: specify a name, or null.'],
    [texts.some(isTooLong), `A name has more than ${MAX_TEXT_BYTES} bytes.`],
  ] as const;
}

export function validateShareHeartbeat(request: ShareHeartbeat): Refusal | undefined {
  const { memberId, memberEpoch, subscribedTopicNames } = request;
  // No error message, like Apache.
  if (memberId === '' || memberId.length > MAX_SHARE_MEMBER_ID_LENGTH)
    return new Refusal(ErrorCode.INVALID_REQUEST);
  return firstViolation([
    ...commonRules(request, true),
    [memberEpoch === JOIN_EPOCH && !subscribedTopicNames?.length, 'A joining member must list its topics.'],
    [memberEpoch < LEAVE_EPOCH, `Invalid member epoch ${memberEpoch}.`],
  ]);
}

export function validateConsumerHeartbeat(
  request: ConsumerHeartbeat,
  assignors: readonly string[],
): Refusal | undefined {
  const { memberEpoch, instanceId, serverAssignor, subscribedTopicRegex } = request;
  const joins = memberEpoch === JOIN_EPOCH;
  const mistake = firstViolation([
    ...commonRules(request, !request.mayLackMemberId || memberEpoch > 0 || memberEpoch === LEAVE_EPOCH),
    [isBlank(instanceId), 'The instance id is empty: specify a name, or null.'],
    [
      isTooLong(instanceId) || isTooLong(subscribedTopicRegex),
      `A name has more than ${MAX_TEXT_BYTES} bytes.`,
    ],
    [joins && request.rebalanceTimeoutMs === -1, 'A joining member must set its rebalance timeout.'],
    [
      joins && request.topicPartitions?.length !== 0,
      'A joining member must send an empty list of owned partitions.',
    ],
    [
      joins && request.subscribedTopicNames === null && subscribedTopicRegex === null,
      'A joining member must set topics or a regular expression.',
    ],
    [
      memberEpoch === AWAY_EPOCH && instanceId === null,
      'Only a member with an instance id can leave temporarily.',
    ],
    [memberEpoch < AWAY_EPOCH, `Invalid member epoch ${memberEpoch}.`],
  ]);
  if (mistake !== undefined || serverAssignor === null || assignors.includes(serverAssignor)) return mistake;
  const message = `There is no assignor ${serverAssignor.slice(0, 100)}; the broker has ${assignors.join(', ')}.`;
  return new Refusal(ErrorCode.UNSUPPORTED_ASSIGNOR, message);
}
