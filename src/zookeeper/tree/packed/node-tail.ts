import type { StatPersisted } from '../../../wire/zookeeper/data.ts';

/** Layout of the fields after a node's data in a snapshot: the ACL id and the stat. */
export const Tail = {
  acl: 0,
  czxid: 8,
  mzxid: 16,
  ctime: 24,
  mtime: 32,
  version: 40,
  cversion: 44,
  aversion: 48,
  ephemeralOwner: 52,
  pzxid: 60,
  bytes: 68,
} as const;

const TWO_POW_32 = 0x1_0000_0000;

export function writeTail(view: DataView, at: number, acl: number, stat: StatPersisted): void {
  writeLong(view, at + Tail.acl, acl);
  writeLong(view, at + Tail.czxid, stat.czxid);
  writeLong(view, at + Tail.mzxid, stat.mzxid);
  writeLong(view, at + Tail.ctime, stat.ctime);
  writeLong(view, at + Tail.mtime, stat.mtime);
  view.setInt32(at + Tail.version, stat.version);
  view.setInt32(at + Tail.cversion, stat.cversion);
  view.setInt32(at + Tail.aversion, stat.aversion);
  if (stat.ephemeralOwner === 0n) writeLong(view, at + Tail.ephemeralOwner, 0);
  else view.setBigInt64(at + Tail.ephemeralOwner, stat.ephemeralOwner);
  writeLong(view, at + Tail.pzxid, stat.pzxid);
}

export function readStat(view: DataView, at: number): StatPersisted {
  return {
    czxid: readLong(view, at + Tail.czxid),
    mzxid: readLong(view, at + Tail.mzxid),
    ctime: readLong(view, at + Tail.ctime),
    mtime: readLong(view, at + Tail.mtime),
    version: view.getInt32(at + Tail.version),
    cversion: view.getInt32(at + Tail.cversion),
    aversion: view.getInt32(at + Tail.aversion),
    ephemeralOwner: hasOwner(view, at) ? view.getBigInt64(at + Tail.ephemeralOwner) : 0n,
    pzxid: readLong(view, at + Tail.pzxid),
  };
}

export function hasOwner(view: DataView, at: number): boolean {
  return (view.getInt32(at + Tail.ephemeralOwner) | view.getInt32(at + Tail.ephemeralOwner + 4)) !== 0;
}

/** Whether the zxids and times are in the range [0, 2^53). */
export function isInRange(view: DataView, at: number): boolean {
  const zxids =
    view.getInt32(at + Tail.czxid) | view.getInt32(at + Tail.mzxid) | view.getInt32(at + Tail.pzxid);
  return (zxids | view.getInt32(at + Tail.ctime) | view.getInt32(at + Tail.mtime)) >>> 21 === 0;
}

export function readLong(view: DataView, at: number): number {
  return view.getInt32(at) * TWO_POW_32 + view.getUint32(at + 4);
}

function writeLong(view: DataView, at: number, value: number): void {
  view.setInt32(at, Math.floor(value / TWO_POW_32));
  view.setUint32(at + 4, value >>> 0);
}
