import * as v from 'valibot';
import { change, download, read, stream } from './call.ts';
import { whole } from './lists.ts';

/** Of a node's data no more is shown; servers take 1 MiB unless they are told otherwise. */
export const MAX_DATA_BYTES = 4 * 1024 * 1024;
export const MAX_WATCHED = 256;

/** ZooKeeper's own, with its 64-bit numbers in hexadecimal. */
export interface ZnodeStat {
  readonly czxid: string;
  readonly mzxid: string;
  readonly pzxid: string;
  readonly ctime: number;
  readonly mtime: number;
  readonly version: number;
  readonly cversion: number;
  readonly aversion: number;
  /** Null for a persistent node, and for a container or one with a TTL: servers do not tell those apart. */
  readonly ephemeralOwner: string | null;
  readonly dataLength: number;
  readonly numChildren: number;
}

export interface ZnodeAclEntry {
  readonly scheme: string;
  /** Of the scheme `digest`: `user:x`, without the hash. */
  readonly id: string;
  readonly perms: number;
}

export interface Stamped {
  /** Another one after every change of the node, of its ACL or of the set of its children. */
  readonly stamp: string;
}

export interface Znode extends Stamped {
  readonly exists: boolean;
  /** Null where the server does not give it away, as is `acl`. */
  readonly stat: ZnodeStat | null;
  readonly acl: readonly ZnodeAclEntry[] | null;
  /** In Base64. Null for a node without data, and when it is withheld. */
  readonly data: string | null;
  readonly withheld: 'denied' | 'secret' | null;
  /** Whose node it is; `path` is below that owner's root. */
  readonly owner:
    | { readonly name: 'kafka'; readonly path: string; readonly clusterId: string | null }
    | { readonly name: 'zookeeper'; readonly path: string }
    | null;
}

export interface ZnodeChild {
  readonly name: string;
  /** Null for one that may not be read. */
  readonly stat: ZnodeStat | null;
}

export interface FromListing extends Stamped {
  /** The listing of a large node is older than its last change: ask again soon. */
  readonly isBehind: boolean;
}

export interface ZnodeChildren extends FromListing {
  /** Of those that pass the filter. */
  readonly total: number;
  readonly children: readonly ZnodeChild[];
}

export interface Contender {
  readonly name: string;
  readonly wants: 'lock' | 'read' | 'write' | 'leadership' | 'permit';
  /** Null for permits behind the first: their number is known to the contenders alone. */
  readonly holds: boolean | null;
  /** The beginning of its data. */
  readonly identifier: string;
  readonly session: string | null;
  readonly sinceMs: number | null;
}

export interface Contest {
  readonly total: number;
  /** The first of them, in their order. */
  readonly contenders: readonly Contender[];
}

export type WatchState = 'live' | 'readOnly' | 'disconnected' | 'expired';

export interface ZnodeMark extends Stamped {
  readonly path: string;
  readonly numChildren: number;
}

export interface ZnodeHit {
  readonly path: string;
  /** Data around the match. */
  readonly excerpt?: string;
  readonly contest?: Contest;
}

export interface SearchProgress {
  /** Since the last item. */
  readonly hits: readonly ZnodeHit[];
  readonly visited: number;
  /** Nodes that could not be looked into: by their ACL, their secrets or the number of their children. */
  readonly skipped: number;
  readonly end: 'done' | 'limit' | null;
}

const text = (max: number) => v.pipe(v.string(), v.maxLength(max));
const path = text(8192);
const data = v.nullable(
  v.pipe(text(Math.ceil(MAX_DATA_BYTES / 3) * 4), v.regex(/^[A-Za-z0-9+/]*={0,2}$/, 'is no Base64')),
);
/** The node as it was seen: one that was deleted and made again begins at version 0 too. */
const seen = { path, czxid: text(18), version: whole(0, 2 ** 31 - 1) };
const perms = whole(0, 31);
const aclEntry = v.union([
  v.strictObject({ perms, kept: whole(0, 10_000) }),
  v.strictObject({ perms, scheme: text(100), id: text(2000), password: v.optional(text(1000)) }),
]);

export const znodeCalls = {
  znode: read(v.strictObject({ path })).gives<Znode>(),
  /** Changes nothing, but is not for those who may only look. */
  revealZnode: change(v.strictObject({ path })).gives<Znode>(),
  znodeChildren: read(
    v.strictObject({
      path,
      filter: v.optional(text(1000), ''),
      from: v.optional(whole(0, 2 ** 31), 0),
      size: v.optional(whole(1, 200), 100),
    }),
  ).gives<ZnodeChildren>(),
  znodeContest: read(v.strictObject({ path })).gives<Contest & FromListing>(),
  znodeDescendants: read(v.strictObject({ path })).gives<number>(),
  /** Of the brokers that the console looks at: an ensemble may hold the nodes of several clusters. */
  znodesClusterId: read(v.strictObject({})).gives<string | null>(),
  /** First the marks of all paths, then of those that have changed. */
  watchZnodes: stream(v.strictObject({ paths: v.pipe(v.array(path), v.maxLength(MAX_WATCHED)) })).gives<{
    readonly state: WatchState;
    readonly marks: readonly ZnodeMark[];
  }>(),
  searchZnodes: stream(
    v.strictObject({
      path,
      by: v.picklist(['name', 'data', 'contenders']),
      text: v.optional(text(1000), ''),
    }),
  ).gives<SearchProgress>(),
  exportZnodes: download(
    v.strictObject({
      path,
      format: v.picklist(['json', 'ndjson']),
      withSecrets: v.optional(v.boolean(), false),
    }),
  ),
  createZnode: change(
    v.strictObject({
      path,
      data,
      mode: v.picklist([
        'persistent',
        'persistentSequential',
        'container',
        'persistentWithTTL',
        'persistentSequentialWithTTL',
      ]),
      ttlMs: v.optional(whole(1, 2 ** 40 - 1)),
      acl: v.optional(v.picklist(['parent', 'open']), 'parent'),
    }),
  ).gives<{ readonly path: string }>(),
  setZnodeData: change(v.strictObject({ ...seen, data })).gives(),
  /** `version` is that of the ACL; `kept` is the position of an entry in it. */
  setZnodeAcl: change(
    v.strictObject({ ...seen, acl: v.pipe(v.array(aclEntry), v.minLength(1), v.maxLength(1000)) }),
  ).gives(),
  /** Refused when there are more nodes below it than `descendants`. */
  deleteZnode: change(v.strictObject({ ...seen, descendants: whole(0, 2 ** 31) })).gives<{
    readonly deleted: number;
  }>(),
};
