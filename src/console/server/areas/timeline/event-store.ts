import type { ClusterEvent } from '../../../../events/event.ts';
import { mergeEvents } from '../../../../events/merge.ts';
import { type ReplayedCluster, replay } from '../../../../events/replay.ts';

/** In characters of JSON: about 50,000 partition changes. */
const MAX_SIZE = 16_000_000;
/** A group whose deletion was never read would otherwise stay forever. */
const MAX_EARLIER_GROUPS = 1000;

const sizeOf = (event: ClusterEvent): number => JSON.stringify(event).length;

/** The newest events of all servers, and the state before them. */
export class EventStore {
  /** Oldest first. */
  events: readonly ClusterEvent[] = [];
  evicted = 0;
  /** The result of the evicted events. */
  readonly earlier: ReplayedCluster = replay([]);
  private size = 0;

  add(added: readonly ClusterEvent[]): void {
    if (added.length === 0) return;
    const events = mergeEvents([this.events, added]);
    for (const event of added) this.size += sizeOf(event);
    let count = 0;
    for (const event of events) {
      if (this.size <= MAX_SIZE) break;
      this.size -= sizeOf(event);
      count += 1;
    }
    const { groups } = replay(events.splice(0, count), this.earlier);
    for (const id of groups.keys()) if (groups.size > MAX_EARLIER_GROUPS) groups.delete(id);
    this.evicted += count;
    this.events = events;
  }
}
