import { DataNode } from './data-node.ts';

/**
 * A node without children as one string of bytes. As objects it takes ten allocations and some 400 bytes beside its data, all of
 * which the collector visits, and its data keeps a whole slab of Node's buffer pool alive; packed it takes one and 89.
 */
export type PackedNode = string;

/** Larger data has memory of its own, and is not copied for each reader. */
const MAX_DATA_BYTES = 4096;

const At = {
  czxid: 0,
  mzxid: 8,
  pzxid: 16,
  ctime: 24,
  mtime: 32,
  ephemeralOwner: 40,
  acl: 48,
  version: 56,
  cversion: 60,
  aversion: 64,
  digest: 68,
  hasData: 72,
  data: 73,
} as const;

const scratch = Buffer.alloc(At.data + MAX_DATA_BYTES);
const view = new DataView(scratch.buffer, scratch.byteOffset);
const NO_BYTES = Buffer.alloc(0);

/** Undefined for a node that stays an object. */
export function pack({ data, acl, stat, digest, below }: DataNode): PackedNode | undefined {
  const dataBytes = data?.length ?? 0;
  if (below !== undefined || dataBytes > MAX_DATA_BYTES) return undefined;
  view.setFloat64(At.czxid, stat.czxid);
  view.setFloat64(At.mzxid, stat.mzxid);
  view.setFloat64(At.pzxid, stat.pzxid);
  view.setFloat64(At.ctime, stat.ctime);
  view.setFloat64(At.mtime, stat.mtime);
  view.setBigInt64(At.ephemeralOwner, stat.ephemeralOwner);
  view.setFloat64(At.acl, acl);
  view.setInt32(At.version, stat.version);
  view.setInt32(At.cversion, stat.cversion);
  view.setInt32(At.aversion, stat.aversion);
  view.setUint32(At.digest, digest);
  view.setUint8(At.hasData, data === null ? 0 : 1);
  if (data !== null) scratch.set(data, At.data);
  return scratch.toString('latin1', 0, At.data + dataBytes);
}

export function unpack(packed: PackedNode): DataNode {
  scratch.write(packed, 0, 'latin1');
  const data = packed.length === At.data ? NO_BYTES : Buffer.allocUnsafe(packed.length - At.data);
  scratch.copy(data, 0, At.data, packed.length);
  const node = new DataNode(view.getUint8(At.hasData) === 0 ? null : data, view.getFloat64(At.acl), {
    czxid: view.getFloat64(At.czxid),
    mzxid: view.getFloat64(At.mzxid),
    ctime: view.getFloat64(At.ctime),
    mtime: view.getFloat64(At.mtime),
    version: view.getInt32(At.version),
    cversion: view.getInt32(At.cversion),
    aversion: view.getInt32(At.aversion),
    ephemeralOwner: view.getBigInt64(At.ephemeralOwner),
    pzxid: view.getFloat64(At.pzxid),
  });
  node.digest = view.getUint32(At.digest);
  return node;
}
