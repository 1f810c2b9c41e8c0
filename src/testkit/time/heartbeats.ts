import { HeartbeatRequest, HeartbeatResponse } from '../../wire/kafka/messages/12-heartbeat.ts';
import {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
} from '../../wire/kafka/messages/68-consumer-group-heartbeat.ts';
import {
  ConsumerGroupDescribeRequest,
  ConsumerGroupDescribeResponse,
} from '../../wire/kafka/messages/69-consumer-group-describe.ts';
import {
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
} from '../../wire/kafka/messages/76-share-group-heartbeat.ts';
import {
  ShareGroupDescribeRequest,
  ShareGroupDescribeResponse,
} from '../../wire/kafka/messages/77-share-group-describe.ts';
import type { Infer } from '../../wire/kafka/schema/index.ts';
import { KIT_CLIENT_ID } from '../common/inspector.ts';
import type { StandInConnection } from './stand-in-connection.ts';

/** Goes under the member's own client id, so that a fault which silences the member silences this too. */
export type HeartbeatSender = (line: StandInConnection) => Promise<unknown>;

/** The first version that knows static members. */
const HEARTBEAT_VERSION = 3;
/** Of the four requests below, the one that every broker with such groups serves. */
const EPOCH_VERSION = 1;
const LEAVING_EPOCH = -1;

const EPOCH_PROTOCOLS = {
  consumer: {
    describe: [ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse],
    heartbeat: [ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse],
  },
  share: {
    describe: [ShareGroupDescribeRequest, ShareGroupDescribeResponse],
    heartbeat: [ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse],
  },
} as const;

/** Once the member has left or fallen behind, the broker refuses it as it would the client's. */
export function classicHeartbeat(
  clientId: string | null,
  { groupId, generationId, memberId, groupInstanceId }: Infer<typeof HeartbeatRequest>,
): HeartbeatSender {
  const heartbeat = { groupId, generationId, memberId, groupInstanceId };
  return (line) => line.ask([HeartbeatRequest, HeartbeatResponse], HEARTBEAT_VERSION, clientId, heartbeat);
}

/** Of a member of a group of KIP-848 or of a share group. */
export function epochHeartbeat(
  kind: keyof typeof EPOCH_PROTOCOLS,
  clientId: string | null,
  { groupId, memberId }: { readonly groupId: string; readonly memberId: string },
): HeartbeatSender {
  const { describe, heartbeat } = EPOCH_PROTOCOLS[kind];
  return async (line) => {
    // The client's last request has the epoch before the one that it was answered with.
    const asked = { groupIds: [groupId], includeAuthorizedOperations: false };
    const described = await line.ask(describe, EPOCH_VERSION, KIT_CLIENT_ID, asked);
    const memberEpoch = described?.groups[0]?.members.find((each) => each.memberId === memberId)?.memberEpoch;
    if (memberEpoch === undefined || memberEpoch <= 0) return;
    const response = await line.ask(heartbeat, EPOCH_VERSION, clientId, { groupId, memberId, memberEpoch });
    if (response === undefined || response.assignment === null) return;
    // A coordinator tells of new partitions once. The client hears of them when it joins again.
    await line.ask(heartbeat, EPOCH_VERSION, clientId, { groupId, memberId, memberEpoch: LEAVING_EPOCH });
  };
}
