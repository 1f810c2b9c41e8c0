import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { LeaveGroupRequest, LeaveGroupResponse } from '../../../wire/kafka/messages/13-leave-group.ts';
import { ListGroupsRequest, ListGroupsResponse } from '../../../wire/kafka/messages/16-list-groups.ts';
import { DeleteGroupsRequest, DeleteGroupsResponse } from '../../../wire/kafka/messages/42-delete-groups.ts';
import { groupMetadataTopic } from '../../../wire/kafka/topic-name.ts';
import type { CallOptions } from '../common/call-options.ts';
import { BrokerError, isKafkaError, throwIfError } from '../common/kafka-error.ts';
import { type AdminCall, failureOf, keyed, type Outcomes, selfKeyed } from './admin-call.ts';
import { describeConsumerGroups } from './describe-groups.ts';
import type { GroupListing } from './group-description.ts';
import { type ItemResults, itemResults } from './item-results.ts';

export interface ListGroupsOptions extends CallOptions {
  /**
   * `Stable`, `Empty`, `Dead`, `PreparingRebalance`, ... Default: all. Brokers before 2.6 cannot filter by
   * state.
   */
  readonly states?: readonly string[];
  /** `Classic`, `Consumer`, `Share`, `Streams`. Default: all. Brokers before 3.8 have only classic groups. */
  readonly types?: readonly string[];
  /** `consumer`, `share`, ..., empty for groups that only keep offsets. Default: all. */
  readonly protocolTypes?: readonly string[];
}

/** Identifies a member by member id, or a static member by group instance id. */
export type MemberToRemove = { readonly memberId: string } | { readonly groupInstanceId: string };

export interface RemoveMembersOptions extends CallOptions {
  /** Default: all members. */
  readonly members?: readonly MemberToRemove[];
  /** The reason, which the broker logs. */
  readonly reason?: string;
}

const DEFAULT_REASON = 'member was removed by an admin';
const MAX_REASON_LENGTH = 255;

/** @internal */
export function listGroups(
  call: AdminCall,
  options: ListGroupsOptions,
): ItemResults<number, readonly GroupListing[], readonly GroupListing[]> {
  return call.toAllBrokers(
    (brokerId) =>
      listGroupsOf(call, brokerId, options).catch((error: unknown) => {
        // Not retried: this lasts until the partition has another leader.
        if (isKafkaError(error, 'NOT_COORDINATOR')) return error;
        throw error;
      }),
    (byBroker) => {
      // A group that is changing coordinator may be listed by both the old and the new one.
      const groups = keyed([...byBroker.values()].flat(), ({ groupId }) => groupId);
      return [...groups.values()];
    },
  );
}

/** @internal The groups that one broker coordinates. Not retried. */
export async function listGroupsOf(
  call: AdminCall,
  brokerId: number,
  options: ListGroupsOptions,
): Promise<readonly GroupListing[]> {
  const { states = [], types = [], protocolTypes } = options;
  const onlyClassic = types.length > 0 && types.every((type) => type.toLowerCase() === 'classic');
  const { response, version } = await call.ask(
    brokerId,
    { request: ListGroupsRequest, response: ListGroupsResponse },
    (version) => ({
      ...(states.length > 0 ? { statesFilter: [...states] } : {}),
      // A broker without the type filter has only classic groups.
      ...(types.length > 0 && !(onlyClassic && version < 5) ? { typesFilter: [...types] } : {}),
    }),
  );
  const what = `groups of broker ${brokerId}`;
  if (response.errorCode === ErrorCode.NOT_COORDINATOR) {
    const text = `broker ${brokerId} could not load a partition of ${groupMetadataTopic}: run streamkeeper doctor`;
    throw new BrokerError(response.errorCode, what, text);
  }
  throwIfError(response.errorCode, what);
  return response.groups
    .filter(({ protocolType }) => protocolTypes?.includes(protocolType) ?? true)
    .map(({ groupId, protocolType, groupState, groupType }) => ({
      groupId,
      protocolType,
      state: version >= 4 ? groupState : undefined,
      type: version >= 5 ? capitalised(groupType) : undefined,
    }));
}

/** Brokers return `classic`, while Java's client shows `Classic`. */
const capitalised = (name: string): string =>
  `${name.slice(0, 1).toUpperCase()}${name.slice(1).toLowerCase()}`;

/** @internal */
export function deleteGroups(call: AdminCall, groupIds: readonly string[]): ItemResults<string, undefined> {
  return call.toCoordinators('group', selfKeyed(groupIds), async (target, open) => {
    const { results } = await call.request(
      target,
      { request: DeleteGroupsRequest, response: DeleteGroupsResponse },
      { groupsNames: [...open.keys()] },
    );
    return new Map(
      results.map(({ groupId, errorCode }) => [groupId, failureOf(errorCode, `group ${groupId}`)]),
    );
  });
}

/** @internal */
export function removeMembers(
  call: AdminCall,
  groupId: string,
  options: RemoveMembersOptions,
): ItemResults<string, undefined> {
  const reason = (options.reason ?? DEFAULT_REASON).slice(0, MAX_REASON_LENGTH);
  const remove = async (): Promise<Outcomes<string, undefined>> => {
    const members = keyed(options.members ?? (await allMembers(call, groupId)), memberKey);

    return call
      .toGroup(groupId, members, async (target, open) => {
        const response = await call.request(
          target,
          { request: LeaveGroupRequest, response: LeaveGroupResponse },
          { groupId, members: [...open.values()].map((member) => ({ ...wireMember(member), reason })) },
          { min: 3 },
        );
        throwIfError(response.errorCode, `group ${groupId}`);
        return new Map(
          response.members.map(({ memberId, groupInstanceId, errorCode }) => {
            const key = groupInstanceId ?? memberId;
            return [key, failureOf(errorCode, `member ${key} of group ${groupId}`)];
          }),
        );
      })
      .settled();
  };
  return itemResults(remove());
}

async function allMembers(call: AdminCall, groupId: string): Promise<MemberToRemove[]> {
  const group = (await describeConsumerGroups(call, [groupId], {})).get(groupId);
  return (group?.members ?? []).map(({ memberId, groupInstanceId }) =>
    groupInstanceId === null ? { memberId } : { groupInstanceId },
  );
}

const memberKey = (member: MemberToRemove): string =>
  'memberId' in member ? member.memberId : member.groupInstanceId;

function wireMember(member: MemberToRemove): { memberId: string; groupInstanceId: string | null } {
  if ('memberId' in member) return { memberId: member.memberId, groupInstanceId: null };
  return { memberId: '', groupInstanceId: member.groupInstanceId };
}
