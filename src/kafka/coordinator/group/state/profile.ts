import type { MemberProfile } from './modern-records.ts';

/** The default metadata of a member that has not sent any. */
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
