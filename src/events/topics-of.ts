import type { ClusterEvent } from './event.ts';

/** The topics that an event names, including those in a group's assignments. */
export function topicsOf(event: ClusterEvent): string[] {
  const named = [
    ...('topic' in event ? [event] : []),
    ...('moved' in event ? event.moved : []),
    ...('members' in event ? event.members.flatMap(({ assignment }) => assignment) : []),
  ];
  return [...new Set(named.map(({ topic }) => topic))];
}
