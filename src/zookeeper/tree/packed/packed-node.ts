import { DataNode, newStat } from './data-node.ts';
import { hasOwner, readLong, readStat, Tail, writeTail } from './node-tail.ts';
import { Span } from './span.ts';

/**
 * A leaf node as bytes: its digest, then its body in snapshot format (data length, data, tail). Nodes that
 * were never modified, the majority, use a short tail.
 */

/** Larger data keeps its own buffer, so that it is not copied for each read. */
export const MAX_DATA_BYTES = 4096;

const DIGEST_BYTES = 4;
/** The short tail starts with the same fields as the full one. */
const ShortTail = { ctime: 16, bytes: 24 } as const;
const SAVED_BYTES = Tail.bytes - ShortTail.bytes;

const scratch = new Span(Buffer.alloc(4 + MAX_DATA_BYTES + Tail.bytes));
const part = new Span();
const NO_BYTES = Buffer.alloc(0);

/** The result is valid until the next call. Undefined for a node that is stored as an object. */
export function bodyOf({ data, acl, stat, below }: DataNode): Span | undefined {
  const dataBytes = data?.length ?? 0;
  if (below !== undefined || dataBytes > MAX_DATA_BYTES) return undefined;
  scratch.view.setInt32(0, data === null ? -1 : dataBytes);
  if (data !== null) scratch.buffer.set(data, 4);
  writeTail(scratch.view, 4 + dataBytes, acl, stat);
  return scratch.move(0, 4 + dataBytes + Tail.bytes);
}

export function packedBytes({ view, end, length }: Span): number {
  const tail = end - Tail.bytes;
  const changes =
    view.getInt32(tail + Tail.version) |
    view.getInt32(tail + Tail.cversion) |
    view.getInt32(tail + Tail.aversion) |
    differingBits(view, tail + Tail.czxid, tail + Tail.mzxid) |
    differingBits(view, tail + Tail.czxid, tail + Tail.pzxid) |
    differingBits(view, tail + Tail.ctime, tail + Tail.mtime);
  return DIGEST_BYTES + length - (changes === 0 && !hasOwner(view, tail) ? SAVED_BYTES : 0);
}

/** `packed` must have the length returned by {@link packedBytes}. */
export function pack(body: Span, digest: number, packed: Span): void {
  const length = packed.length - DIGEST_BYTES;
  packed.view.setUint32(packed.at, digest);
  const end = part.moveInto(body, body.at, length).copyTo(packed, packed.at + DIGEST_BYTES);
  if (length === body.length) return;
  copyLong(
    body.view,
    body.end - Tail.bytes + Tail.ctime,
    packed.view,
    end - ShortTail.bytes + ShortTail.ctime,
  );
}

/** The result shares no memory with `packed`. */
export function unpack({ buffer, view, at, end }: Span): DataNode {
  const dataBytes = view.getInt32(at + DIGEST_BYTES);
  const data = dataBytes > 0 ? Buffer.allocUnsafe(dataBytes) : NO_BYTES;
  const from = at + DIGEST_BYTES + 4;
  const tail = from + data.length;
  buffer.copy(data, 0, from, tail);
  const stat =
    end - tail === Tail.bytes
      ? readStat(view, tail)
      : newStat(readLong(view, tail + Tail.czxid), readLong(view, tail + ShortTail.ctime), 0n);
  const node = new DataNode(dataBytes === -1 ? null : data, readLong(view, tail + Tail.acl), stat);
  node.digest = view.getUint32(at);
  return node;
}

export function bodyBytes({ view, at }: Span): number {
  return 4 + Math.max(view.getInt32(at + DIGEST_BYTES), 0) + Tail.bytes;
}

/** Returns the end offset of the body. */
export function writeBody(packed: Span, target: Span, to: number): number {
  const end = to + bodyBytes(packed);
  part.moveInto(packed, packed.at + DIGEST_BYTES, packed.length - DIGEST_BYTES);
  if (part.copyTo(target, to) === end) return end;
  const { view } = target;
  const tail = end - Tail.bytes;
  copyLong(view, tail + ShortTail.ctime, view, tail + Tail.ctime);
  copyLong(view, tail + Tail.ctime, view, tail + Tail.mtime);
  copyLong(view, tail + Tail.czxid, view, tail + Tail.mzxid);
  copyLong(view, tail + Tail.czxid, view, tail + Tail.pzxid);
  for (let at = tail + Tail.version; at < tail + Tail.pzxid; at += 4) view.setInt32(at, 0);
  return end;
}

function differingBits(view: DataView, one: number, other: number): number {
  return (view.getInt32(one) ^ view.getInt32(other)) | (view.getInt32(one + 4) ^ view.getInt32(other + 4));
}

function copyLong(source: DataView, from: number, target: DataView, to: number): void {
  target.setInt32(to, source.getInt32(from));
  target.setInt32(to + 4, source.getInt32(from + 4));
}
