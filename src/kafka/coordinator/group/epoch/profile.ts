import { isDeepStrictEqual } from 'node:util';
import type { Draft } from './draft.ts';
import type { MemberProfile } from './records.ts';

/** Of a member that has not said anything yet. */
export const NO_PROFILE: MemberProfile = {
  clientId: '',
  clientHost: '',
  rackId: null,
  topicNames: [],
  pattern: '',
  instanceId: null,
  rebalanceTimeoutMs: -1,
  assignor: null,
  classic: null,
};

export function sortedNames(names: Iterable<string>): string[] {
  return [...new Set(names)].sort();
}

export function areSameNames(left: readonly string[], right: readonly string[]): boolean {
  return left === right || (left.length === right.length && left.every((name, i) => name === right[i]));
}

/** Writes what a member says of itself, if that is news. True when it wants other topics than before. */
export function updateProfile(draft: Draft, memberId: string, profile: MemberProfile): boolean {
  const known = draft.group.members.get(memberId);
  if (isDeepStrictEqual(known, profile)) return false;
  draft.write({ type: 'profile', memberId, value: profile });
  const { topicNames, pattern } = known ?? NO_PROFILE;
  return pattern !== profile.pattern || !areSameNames(topicNames, profile.topicNames);
}
