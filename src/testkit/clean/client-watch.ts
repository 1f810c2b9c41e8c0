import { getOrPut } from '../../base/collections.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../clients/kafka/consumer/state/list-offsets.ts';
import type { ConnectionInfo, RequestContext } from '../../kafka/api/common/handler.ts';
import type { RequestInterceptor } from '../../kafka/network/request-dispatcher.ts';
import { ApiKey } from '../../wire/kafka/apis.ts';
import type { FetchRequest } from '../../wire/kafka/messages/01-fetch.ts';
import type { ListOffsetsRequest } from '../../wire/kafka/messages/02-list-offsets.ts';
import type { CreateTopicsRequest } from '../../wire/kafka/messages/19-create-topics.ts';
import type { Infer } from '../../wire/kafka/schema/index.ts';
import type { Sender } from '../requests/request-filter.ts';
import { DeletedTopics } from './deleted-topics.ts';

type Fetch = Infer<typeof FetchRequest>;
type FetchedTopic = { readonly topic: string; readonly topicId: string };

const SHORT_WAIT_MS = 20;

const MEMBER_APIS: ReadonlySet<number> = new Set([
  ApiKey.JoinGroup,
  ApiKey.SyncGroup,
  ApiKey.Heartbeat,
  ApiKey.ConsumerGroupHeartbeat,
  ApiKey.ShareGroupHeartbeat,
]);

/** What a user's client has done on one connection to a broker. */
export interface WatchedConnection {
  readonly broker: number;
  /** Whether it is a socket. The cluster's own clients use in-process links. */
  readonly isExternal: boolean;
  /** Whether it has fetched, or has acted for a group member. */
  isConsuming: boolean;
  /** Set for a member's connection when its broker starts again. That it is closed then says nothing about the client. */
  precedesRestart?: true;
  readonly fetchedTopics: Set<string>;
  /** The latest fetch offsets, by `logKey`. */
  readonly positions: Map<string, number>;
  readonly groupIds: Set<string>;
  readonly transactionalIds: Set<string>;
}

interface WatchHost {
  isExternal(clientPort: number): boolean;
  isRunning(broker: number): boolean;
}

/** What a broker's interceptor needs to interpret a request. */
export interface WatchedBroker {
  readonly id: number;
  senderOf(context: RequestContext): Sender;
  topicName(topicId: string): string | undefined;
  topicId(name: string): string | undefined;
}

/** Identifies a partition by topic id, because the offsets of a deleted topic do not apply to a new one of that name. */
export const logKey = (topicId: string, partition: number): string => `${topicId}:${partition}`;

const memberKey = (groupId: string, memberId: string): string => JSON.stringify([groupId, memberId]);

/** Tracks the connected clients, and hides a cleaning of the cluster from them. */
export class ClientWatch {
  /** By `logKey`, the offset below which a cleaning has deleted the records. */
  readonly cleanedOffsets = new Map<string, number>();
  readonly deletedTopics = new DeletedTopics();
  /** By topic, where external clients have asked to start. `earliest` wins, because lag checks ask for the latest. */
  readonly starts = new Map<string, 'earliest' | 'latest'>();
  /** The number of requests that have created topics. Auto-creation does not count. */
  topicCreations = 0;
  private readonly host: WatchHost;
  private readonly connections = new Map<ConnectionInfo, WatchedConnection>();
  /** The latest connection of each group member. */
  private readonly members = new Map<string, WatchedConnection>();
  private shortensFetches = false;
  private held: Promise<void> | undefined;
  /** The members of the previous servers, and who is notified if one of them is still running. */
  private former: { readonly members: ReadonlySet<string>; notify(groupId: string): void } | undefined;

  constructor(host: WatchHost) {
    this.host = host;
  }

  get open(): WatchedConnection[] {
    return [...this.connections.values()].filter(({ broker }) => this.host.isRunning(broker));
  }

  /** The open connections of clients that the cluster did not create. */
  get external(): WatchedConnection[] {
    return this.open.filter(({ isExternal }) => isExternal);
  }

  connectionOf(groupId: string, memberId: string): WatchedConnection | undefined {
    return this.members.get(memberKey(groupId, memberId));
  }

  /** Whether an external client has acted for a member of this group on a connection that is still open. */
  hasConnectedMember(groupId: string): boolean {
    return this.external.some(({ groupIds }) => groupIds.has(groupId));
  }

  /** Returns the interceptor for one incarnation of a broker. */
  interceptor(broker: WatchedBroker): RequestInterceptor {
    // A killed broker does not report its connections as closed.
    for (const [info, watched] of this.connections)
      if (watched.broker === broker.id) this.connections.delete(info);
    for (const watched of this.members.values())
      if (watched.broker === broker.id) watched.precedesRestart = true;
    return (request, context, next) => {
      const isClient = broker.senderOf(context) === 'clients';
      if (context.apiKey === ApiKey.CreateTopics) {
        const { topics } = request as Infer<typeof CreateTopicsRequest>;
        if (topics.some(({ name }) => broker.topicId(name) === undefined)) this.topicCreations++;
      }
      if (isClient) this.record(broker, request, context);
      const pass = () =>
        next(isClient && context.apiKey === ApiKey.Fetch ? this.adjust(broker, request as Fetch) : request);
      if (this.held === undefined) return pass();
      // The schema registry and the console have the kit's client id, and are held too.
      return isClient || this.host.isExternal(context.connection.clientPort) ? this.held.then(pass) : pass();
    };
  }

  /** Delays clients' requests during `work`, so that no client finds a topic missing and auto-creates it. */
  async holding(work: () => Promise<void>): Promise<void> {
    let release = (): void => undefined;
    this.held = new Promise((resolve) => {
      release = resolve;
    });
    try {
      await work();
    } finally {
      this.held = undefined;
      release();
    }
  }

  /**
   * Limits the wait of fetches during `work`. A consumer has one fetch in flight per broker, so one from before it
   * got its partitions back would delay their records.
   */
  async withShortFetches(work: () => Promise<void>): Promise<void> {
    this.shortensFetches = true;
    try {
      await work();
    } finally {
      this.shortensFetches = false;
    }
  }

  /** Call when the servers are replaced. `notify` is called if an external member outlives them. */
  reset(notify?: (groupId: string) => void): void {
    const members = [...this.members].flatMap(([key, { isExternal }]) => (isExternal ? [key] : []));
    this.former = notify && { members: new Set([...(this.former?.members ?? []), ...members]), notify };
    this.connections.clear();
    this.members.clear();
    this.starts.clear();
    this.cleanedOffsets.clear();
    this.deletedTopics.clear();
  }

  private record(broker: WatchedBroker, request: unknown, { apiKey, connection }: RequestContext): void {
    const watched = getOrPut(this.connections, connection, (): WatchedConnection => {
      connection.closeListeners.add(() => this.connections.delete(connection));
      return {
        broker: broker.id,
        isExternal: this.host.isExternal(connection.clientPort),
        isConsuming: false,
        fetchedTopics: new Set(),
        positions: new Map(),
        groupIds: new Set(),
        transactionalIds: new Set(),
      };
    });
    const { groupId, memberId, transactionalId } = request as Record<string, unknown>;
    if (typeof transactionalId === 'string') watched.transactionalIds.add(transactionalId);
    if (apiKey === ApiKey.Fetch) recordFetch(watched, request as Fetch, broker);
    else if (apiKey === ApiKey.ListOffsets && watched.isExternal)
      this.recordStarts(request as Infer<typeof ListOffsetsRequest>);
    else if (MEMBER_APIS.has(apiKey) && typeof groupId === 'string' && typeof memberId === 'string') {
      const key = memberKey(groupId, memberId);
      watched.isConsuming = true;
      watched.groupIds.add(groupId);
      if (memberId !== '') this.members.set(key, watched);
      if (this.former?.members.has(key) === true) this.former.notify(groupId);
    }
  }

  private recordStarts({ topics }: Infer<typeof ListOffsetsRequest>): void {
    for (const { name, partitions } of topics) {
      const asksFor = (wanted: number) => partitions.some(({ timestamp }) => Number(timestamp) === wanted);
      if (asksFor(EARLIEST_TIMESTAMP)) this.starts.set(name, 'earliest');
      else if (asksFor(LATEST_TIMESTAMP) && !this.starts.has(name)) this.starts.set(name, 'latest');
    }
  }

  private adjust(broker: WatchedBroker, given: Fetch): Fetch {
    const fetch = this.cleanedOffsets.size === 0 ? given : this.skipCleaned(broker, given);
    return this.shortensFetches ? { ...fetch, maxWaitMs: Math.min(fetch.maxWaitMs, SHORT_WAIT_MS) } : fetch;
  }

  /**
   * Lets a consumer that is behind the deleted records continue after them. With OFFSET_OUT_OF_RANGE it could
   * reset to the latest offset, and miss the first records of the next test.
   */
  private skipCleaned(broker: WatchedBroker, fetch: Fetch): Fetch {
    const topics = fetch.topics.map((each) => {
      const topicId = idOf(each, broker);
      const partitions = each.partitions.map((one) => {
        const start = this.cleanedOffsets.get(logKey(topicId, one.partition)) ?? 0;
        return one.fetchOffset >= 0 && one.fetchOffset < start ? { ...one, fetchOffset: start } : one;
      });
      return { ...each, partitions };
    });
    return { ...fetch, topics };
  }
}

function nameOf({ topic, topicId }: FetchedTopic, broker: WatchedBroker): string {
  return topic || (broker.topicName(topicId) ?? topicId);
}

function idOf({ topic, topicId }: FetchedTopic, broker: WatchedBroker): string {
  return topic ? (broker.topicId(topic) ?? topic) : topicId;
}

function recordFetch(watched: WatchedConnection, fetch: Fetch, broker: WatchedBroker): void {
  const { positions } = watched;
  watched.isConsuming = true;
  // Only an incremental fetch omits the partitions whose position is unchanged.
  if (fetch.sessionEpoch <= 0) positions.clear();
  for (const each of fetch.forgottenTopicsData)
    for (const partition of each.partitions) positions.delete(logKey(idOf(each, broker), partition));
  for (const each of fetch.topics) {
    const topicId = idOf(each, broker);
    watched.fetchedTopics.add(nameOf(each, broker));
    for (const { partition, fetchOffset } of each.partitions)
      positions.set(logKey(topicId, partition), Number(fetchOffset));
  }
}
