import type { CoordinatorResult } from '../../shard.ts';
import type { GroupRecord } from './records.ts';

export type GroupResult = CoordinatorResult<GroupRecord> | undefined;

/** Work on all groups, one portion per turn. The return value is the last portion. */
export type Sweep = Iterator<GroupResult, GroupResult>;

/** The timer events of a classic group. */
export type ClassicTimer =
  | { readonly type: 'session'; readonly groupId: string; readonly memberId: string }
  | { readonly type: 'join'; readonly groupId: string }
  | {
      readonly type: 'initial-join';
      readonly groupId: string;
      readonly delayMs: number;
      /** How much longer the delay may be extended for late members. */
      readonly remainingMs: number;
    }
  | { readonly type: 'sync'; readonly groupId: string; readonly generation: number };

/**
 * What a member of a modern group must do in time: send a heartbeat, revoke partitions, send JoinGroup or
 * send SyncGroup.
 */
export type Duty = 'heartbeat' | 'revoke' | 'rejoin' | 'resync';

export interface DutyTimer {
  readonly type: 'duty';
  readonly groupId: string;
  readonly memberId: string;
  readonly duty: Duty;
}

export type GroupTimer =
  | ClassicTimer
  | DutyTimer
  | { readonly type: 'next-in-line'; readonly groupId: string }
  | { readonly type: 'expire-offsets' }
  | { readonly type: 'sweep'; readonly name: string; readonly sweep: Sweep };

export function joinTimerKey(groupId: string): string {
  return `join/${groupId}`;
}

export function syncTimerKey(groupId: string): string {
  return `sync/${groupId}`;
}

/** Both ids can contain slashes, so the length makes the key unambiguous. */
export function memberTimerKey(what: Duty | 'session', groupId: string, memberId: string): string {
  return `${what}/${groupId.length}/${groupId}/${memberId}`;
}

export function timerKeyOf(event: ClassicTimer | DutyTimer): string {
  if (event.type === 'duty') return memberTimerKey(event.duty, event.groupId, event.memberId);
  if (event.type === 'session') return memberTimerKey('session', event.groupId, event.memberId);
  return event.type === 'sync' ? syncTimerKey(event.groupId) : joinTimerKey(event.groupId);
}
