/**
 * How events leave a server. Both kinds of server take a cursor as an addition to an ordinary request, which
 * Apache's servers ignore, and respond with a page of JSON.
 */
import { isObject, parseJson } from '../base/json.ts';
import type { ClusterEvent } from './event.ts';
import type { EventCursor, EventPage } from './history.ts';

/** The tagged field of a DescribeCluster request and response. Apache numbers its tags from 0. */
export const EVENTS_TAG = 0x534b;

/** The byte between the four-letter word `srvr` and the cursor. */
export const EVENTS_MARKER = 0x01;

export const CURSOR_BYTES = 16;

/** The limit of one page, as for `EventHistory.read`. */
export const PAGE_LIMIT = 2000;

export interface TransferredPage extends EventPage {
  /** The number of events that were omitted because the client is not authorized to see them. */
  readonly withheld: number;
}

/** Null, which reads from the beginning, is sequence number 0. */
export function encodeCursor(cursor: EventCursor | null): Uint8Array {
  const view = new DataView(new ArrayBuffer(CURSOR_BYTES));
  view.setFloat64(0, cursor?.startId ?? 0);
  view.setFloat64(8, cursor?.sequence ?? 0);
  return new Uint8Array(view.buffer);
}

/** Returns undefined for an invalid cursor. */
export function decodeCursor(bytes: Uint8Array): EventCursor | undefined {
  if (bytes.length !== CURSOR_BYTES) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const cursor = { startId: view.getFloat64(0), sequence: view.getFloat64(8) };
  return isCursor(cursor) ? cursor : undefined;
}

/** Throws a SyntaxError if the text is not a page. Events of unknown types are kept. */
export function parsePage(text: string): TransferredPage {
  const page = parseJson(text);
  if (isPage(page)) return page;
  throw new SyntaxError('not a page of events');
}

function isPage(value: unknown): value is TransferredPage {
  if (!isObject(value)) return false;
  const { server, cursor, dropped, withheld, events, gaps } = value;
  return (
    isServer(server) &&
    isCursor(cursor) &&
    isCount(dropped) &&
    isCount(withheld) &&
    Array.isArray(events) &&
    events.every(isEvent) &&
    Array.isArray(gaps) &&
    gaps.every(isGap)
  );
}

function isGap(value: unknown): boolean {
  if (!isObject(value)) return false;
  const { cause, fromMs, toMs } = value;
  return typeof cause === 'string' && (fromMs === null || Number.isFinite(fromMs)) && Number.isFinite(toMs);
}

/** Checks only the fields that all types have. */
export function isEvent(value: unknown): value is ClusterEvent {
  if (!isObject(value) || !isCursor(value)) return false;
  return isServer(value['server']) && typeof value['type'] === 'string' && Number.isFinite(value['timeMs']);
}

function isServer(value: unknown): boolean {
  return isObject(value) && typeof value['kind'] === 'string' && typeof value['id'] === 'number';
}

function isCursor(value: unknown): boolean {
  return isObject(value) && Number.isFinite(value['startId']) && isCount(value['sequence']);
}

function isCount(value: unknown): boolean {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}
