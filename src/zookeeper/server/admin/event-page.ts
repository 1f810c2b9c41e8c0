import type { ClusterEvent } from '../../../events/event.ts';
import type { EventCursor } from '../../../events/history.ts';
import { PAGE_LIMIT, type TransferredPage } from '../../../events/transfer.ts';
import { Perms } from '../../../wire/zookeeper/op-codes.ts';
import { parentPath } from '../../tree/path.ts';
import { enforcedSchemes } from '../config/security-config.ts';
import type { ServerCore } from '../core/server-core.ts';

/**
 * The events after a cursor, for a client that has not authenticated. Roles and zxids are public, as in `srvr`.
 * Session ids and ephemeral paths are the content of `dump`. If that word is not allowed, ids are removed, and
 * so are the paths that an anonymous session cannot list.
 */
export function eventPage(server: ServerCore, after: EventCursor, allowsDump: boolean): TransferredPage {
  const page = server.events.read(after, PAGE_LIMIT);
  const redacted = (event: ClusterEvent): ClusterEvent =>
    event.type === 'session-expired'
      ? { ...event, sessionId: null, ephemerals: event.ephemerals.filter((path) => isListable(server, path)) }
      : event;
  return { ...page, events: allowsDump ? page.events : page.events.map(redacted), withheld: 0 };
}

function isListable({ role, config, tree, access }: ServerCore, path: string): boolean {
  // A server that is not serving may have outdated ACLs.
  if (role === undefined || enforcedSchemes(config).length > 0) return false;
  const parent = tree.get(parentPath(path) ?? '/');
  return parent !== undefined && access.permits(tree.aclOf(parent), Perms.READ, []);
}
