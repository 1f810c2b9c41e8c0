import type { ClusterEvent } from '../../../events/event.ts';
import type { EventCursor, EventHistory } from '../../../events/history.ts';
import { topicsOf } from '../../../events/topics-of.ts';
import { PAGE_LIMIT, type TransferredPage } from '../../../events/transfer.ts';
import { may, mayOnCluster, type Requester } from '../../authorizer/access.ts';

/** The events after a cursor, without those that the requester may not describe. */
export function eventPage(history: EventHistory, after: EventCursor, requester: Requester): TransferredPage {
  const page = history.read(after, PAGE_LIMIT);
  const events = page.events.filter((event) => mayDescribe(requester, event));
  return { ...page, events, withheld: page.events.length - events.length };
}

/** As in ConsumerGroupDescribe, an event of a group also needs access to each topic that it names. */
function mayDescribe(requester: Requester, event: ClusterEvent): boolean {
  if (!('group' in event || 'topic' in event)) return mayOnCluster(requester, 'DESCRIBE', 'none');
  if ('group' in event && !may(requester, 'DESCRIBE', 'GROUP', event.group, 'none')) return false;
  return topicsOf(event).every((topic) => may(requester, 'DESCRIBE', 'TOPIC', topic, 'none'));
}
