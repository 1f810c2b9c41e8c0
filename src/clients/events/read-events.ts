import { errorMessage } from '../../base/error-message.ts';
import { pause } from '../../base/pause.ts';
import type { Env } from '../../env/env.ts';
import type { ClusterEvent, EventServer } from '../../events/event.ts';
import type { EventGap } from '../../events/gaps.ts';
import type { EventCursor } from '../../events/history.ts';
import { mergeEvents } from '../../events/merge.ts';
import { parsePage, type TransferredPage } from '../../events/transfer.ts';
import type { Cluster } from '../kafka/cluster/cluster.ts';
import type { ZooKeeperSecurity } from '../zookeeper/core/security.ts';
import { brokerSources } from './broker-sources.ts';
import { type Derived, deriveForBrokers, deriveForEnsemble } from './derived/derive-events.ts';
import type { EventSource, ReadFailure } from './event-source.ts';
import { zooKeeperSource } from './zookeeper-source.ts';

export interface EventServers {
  /** Reads all brokers in its metadata. Create it with `isImpatient`, so that `timeoutMs` covers connecting. */
  readonly kafka?: Cluster | undefined;
  readonly zookeeper?:
    | {
        readonly servers: readonly { readonly host: string; readonly port: number }[];
        readonly security?: ZooKeeperSecurity | undefined;
      }
    | undefined;
  /** The timeout of each request. Default 5000. */
  readonly timeoutMs?: number | undefined;
}

interface ServerName {
  readonly kind: EventServer['kind'];
  /** Null for a ZooKeeper server that has never sent events, and for bootstrap servers that do not respond. */
  readonly id: number | null;
  /** `host:port` */
  readonly address: string;
}

/** The position in each server's history. Plain JSON. */
export type EventCursors = Readonly<Record<string, ServerName & { readonly cursor: EventCursor | null }>>;

/** The outcome of one read for one server. A server that fails after its first page has events and an error. */
export interface ServerReport extends ServerName {
  readonly status: 'read' | ReadFailure['status'];
  /** Null if the status is `read`. */
  readonly error: string | null;
  /** The server has restarted since the last read, so its last events before the restart may be missing. */
  readonly restarted: boolean;
  /** The number of events that the server dropped before they were read. */
  readonly dropped: number;
  /** The number of events that the client is not authorized to see. */
  readonly withheld: number;
  /** The periods that the server's history does not cover. */
  readonly gaps: readonly EventGap[];
}

export interface EventBatch {
  /** Ordered by time. Each server's events keep their order. */
  readonly events: readonly ClusterEvent[];
  /** Pass them to the next read. */
  readonly cursors: EventCursors;
  readonly servers: readonly ServerReport[];
}

const DEFAULT_TIMEOUT_MS = 5000;
/** More than a full history has. It ends a read of a server that records faster than it is read. */
const MAX_PAGES = 100;
/** A server reads its event file just after it has started. */
const UNREAD_RETRIES = 10;
const UNREAD_RETRY_MS = 200;

/**
 * Reads the events of all servers after `cursors`, or their whole histories. A server that cannot be read is
 * reported in `servers` and keeps its cursor. For servers that keep no events, each call compares their state
 * with that of the last call with the same `env` and `kafka`.
 */
export async function readEvents(
  env: Env,
  { kafka, zookeeper, timeoutMs = DEFAULT_TIMEOUT_MS }: EventServers,
  cursors: EventCursors = {},
): Promise<EventBatch> {
  const readAll = async (sources: readonly EventSource[]): Promise<EventBatch> =>
    merged(await Promise.all(sources.map((source) => readServer(env, source, cursors[source.key]))));
  const seenBrokers = Object.values(cursors).filter(({ kind }) => kind === 'broker');
  const readEnsemble = async (ensemble: NonNullable<typeof zookeeper>): Promise<EventBatch> => {
    const batch = await readAll(
      ensemble.servers.map((each) => zooKeeperSource(env, each, ensemble.security, timeoutMs)),
    );
    return withDerived(batch, await deriveForEnsemble(env, ensemble, batch.servers, timeoutMs), cursors);
  };
  const readBrokers = async (cluster: Cluster): Promise<EventBatch> => {
    const batch = await readAll(await brokerSources(cluster, seenBrokers, timeoutMs));
    return withDerived(batch, await deriveForBrokers(cluster, batch.servers, timeoutMs), cursors);
  };
  return merged(
    await Promise.all([
      ...(zookeeper === undefined ? [] : [readEnsemble(zookeeper)]),
      ...(kafka === undefined ? [] : [readBrokers(kafka)]),
    ]),
  );
}

function merged(batches: readonly EventBatch[]): EventBatch {
  return {
    events: mergeEvents(batches.map(({ events }) => events)),
    cursors: Object.fromEntries(batches.flatMap(({ cursors }) => Object.entries(cursors))),
    servers: batches.flatMap(({ servers }) => servers),
  };
}

/** Adds the derived events. What is missing from them is reported with the first server that keeps no events. */
function withDerived(batch: EventBatch, derived: Derived | undefined, cursors: EventCursors): EventBatch {
  const first = batch.servers.find(({ status }) => status === 'unsupported') ?? batch.servers[0];
  if (derived === undefined || first === undefined) return batch;
  const { kind, address } = first;
  const key = `derived ${kind}`;
  const { events, cursor, dropped } = derived.history.read(cursors[key]?.cursor);
  const error =
    derived.problem === undefined
      ? first.error
      : `${first.error}. The last observation failed: ${derived.problem}`;
  const report = { ...first, error, dropped: first.dropped + dropped };
  const servers = batch.servers.map((each) => (each === first ? report : each));
  return merged([
    { ...batch, servers },
    { events, cursors: { [key]: { kind, id: null, address, cursor } }, servers: [] },
  ]);
}

async function readServer(
  env: Env,
  source: EventSource,
  before: EventCursors[string] | undefined,
): Promise<EventBatch> {
  const pages: TransferredPage[] = [];
  let cursor = before?.cursor ?? null;
  let failure: ReadFailure | undefined;
  let retries = 0;
  while (pages.length < MAX_PAGES) {
    const page = await readPage(source, cursor);
    if ('status' in page) {
      failure = page;
      break;
    }
    // This page's cursor would skip the stored events.
    const isEarly =
      page.cursor.startId !== cursor?.startId && page.gaps.some(({ cause }) => cause === 'unread');
    if (isEarly && retries++ < UNREAD_RETRIES) {
      await pause(env.timers, UNREAD_RETRY_MS);
      continue;
    }
    pages.push(page);
    cursor = page.cursor;
    if (!page.more) break;
  }
  const startIdBefore = before?.cursor?.startId;
  const { key, kind, address } = source;
  const name = { kind, id: source.id ?? pages.at(-1)?.server.id ?? before?.id ?? null, address };
  return {
    cursors: { [key]: { ...name, cursor } },
    events: pages.flatMap(({ events }) => events),
    servers: [
      {
        ...name,
        status: failure?.status ?? 'read',
        error: failure?.error ?? null,
        restarted: startIdBefore !== undefined && startIdBefore !== cursor?.startId,
        dropped: pages.reduce((sum, { dropped }) => sum + dropped, 0),
        withheld: pages.reduce((sum, { withheld }) => sum + withheld, 0),
        gaps: pages.at(-1)?.gaps ?? [],
      },
    ],
  };
}

async function readPage(
  source: EventSource,
  cursor: EventCursor | null,
): Promise<TransferredPage | ReadFailure> {
  const response = await source.request(cursor);
  if (typeof response !== 'string') return response;
  try {
    return parsePage(response);
  } catch (error) {
    return { status: 'unreachable', error: `its response is incomplete or invalid: ${errorMessage(error)}` };
  }
}
