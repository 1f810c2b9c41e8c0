import type { CoordinatorResult } from '../../shard.ts';
import type { GroupRecord } from './records.ts';

export type GroupResult = CoordinatorResult<GroupRecord> | undefined;

/** Work on all groups, a portion a turn; what it returns is the last one. */
export type Sweep = Iterator<GroupResult, GroupResult>;

/** What the timers of a classic group say when they are due. */
export type ClassicTimer =
  | { readonly type: 'session'; readonly groupId: string; readonly memberId: string }
  | { readonly type: 'join'; readonly groupId: string }
  | {
      readonly type: 'initial-join';
      readonly groupId: string;
      readonly delayMs: number;
      /** How much longer the delay may be drawn out for members that come late. */
      readonly remainingMs: number;
    }
  | { readonly type: 'sync'; readonly groupId: string; readonly generation: number };

/** What a member of a group of epochs has to do in time: send a heartbeat, give partitions up, JoinGroup, SyncGroup. */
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

/** The length keeps apart what the slash alone would not: both parts are free text. */
export function memberTimerKey(what: Duty | 'session', groupId: string, memberId: string): string {
  return `${what}/${groupId.length}/${groupId}/${memberId}`;
}

export function timerKeyOf(event: ClassicTimer | DutyTimer): string {
  if (event.type === 'duty') return memberTimerKey(event.duty, event.groupId, event.memberId);
  if (event.type === 'session') return memberTimerKey('session', event.groupId, event.memberId);
  return event.type === 'sync' ? syncTimerKey(event.groupId) : joinTimerKey(event.groupId);
}
