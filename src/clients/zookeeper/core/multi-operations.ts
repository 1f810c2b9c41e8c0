import { type OptionNames, warnOfUnknown } from '../../../base/unknown-options.ts';
import type { Log } from '../../../env/log.ts';
import type { ACL, Stat } from '../../../wire/zookeeper/data.ts';
import { ErrorCode } from '../../../wire/zookeeper/errors.ts';
import type { MultiOp, MultiResult } from '../../../wire/zookeeper/multi.ts';
import { CreateMode, OpCode } from '../../../wire/zookeeper/op-codes.ts';
import { checkInt32, choose, type DataInput, toAcl, toBytes } from './arguments.ts';
import { type Chroot, checkPath, checkSequentialPath } from './path.ts';
import { ZooKeeperError } from './zookeeper-error.ts';

export type CreateModeName = keyof typeof CreateMode;

export interface CreateOptions {
  /** Default `persistent`. */
  mode?: CreateModeName;
  /** Default: all permissions for everyone. */
  acl?: readonly ACL[];
  /** For the two TTL modes: the node is deleted after this long without changes, if it has no children. */
  ttlMs?: number;
}

export const CREATE_OPTIONS: OptionNames<CreateOptions> = { mode: true, acl: true, ttlMs: true };

/** One operation of a multi. An omitted version matches any version. */
export type MultiOperation =
  | ({ op: 'create'; path: string; data?: DataInput } & CreateOptions)
  | { op: 'delete'; path: string; version?: number }
  | { op: 'setData'; path: string; data: DataInput; version?: number }
  | { op: 'check'; path: string; version?: number };

const CREATE_FIELDS = { op: true, path: true, data: true, ...CREATE_OPTIONS } as const;
const CHANGE_FIELDS = { op: true, path: true, data: true, version: true } as const;

/** The result of one operation of a multi. */
export type MultiOperationResult =
  | { op: 'create'; path: string; stat?: Stat }
  | { op: 'delete' }
  | { op: 'setData'; stat: Stat }
  | { op: 'check' };

export type MultiReadOperation = { op: 'getData'; path: string } | { op: 'getChildren'; path: string };

/** The result of one operation of a multiRead. A failed operation does not affect the others. */
export type MultiReadResult =
  | { op: 'getData'; data: Buffer | null; stat: Stat }
  | { op: 'getChildren'; children: string[] }
  | { op: 'error'; error: ZooKeeperError };

/** Converts a vector of names from the wire format, which allows nulls. */
export function namesOf(vector: readonly (string | null)[] | null): string[] {
  return (vector ?? []).map((name) => name ?? '');
}

/** All permissions for everyone (`ZooDefs.Ids.OPEN_ACL_UNSAFE`). */
export const OPEN_ACL: readonly ACL[] = [{ perms: 31, id: { scheme: 'world', id: 'anyone' } }];

const SEQUENTIAL: ReadonlySet<CreateModeName> = new Set([
  'persistentSequential',
  'ephemeralSequential',
  'persistentSequentialWithTTL',
]);

/**
 * Builds the create request for a mode. `withStat` selects the variant that returns the stat, if the mode has
 * both.
 */
export function createOp(
  chroot: Chroot,
  path: string,
  data: DataInput,
  options: CreateOptions & { withStat: boolean },
): Extract<MultiOp, { type: 1 | 15 | 19 | 21 }> {
  const mode = options.mode ?? 'persistent';
  const flags = choose(path, 'mode', CreateMode, mode);
  if (SEQUENTIAL.has(mode)) checkSequentialPath(path);
  else checkPath(path);
  const hasTtl = mode === 'persistentWithTTL' || mode === 'persistentSequentialWithTTL';
  if (hasTtl !== (options.ttlMs !== undefined)) {
    const text = hasTtl ? `mode ${mode} needs ttlMs` : `mode ${mode} takes no ttlMs`;
    throw new ZooKeeperError('BADARGUMENTS', path, { text });
  }
  const request = {
    path: chroot.toServer(path),
    data: toBytes(path, data),
    acl: toAcl(path, options.acl ?? OPEN_ACL),
    flags,
  };
  if (options.ttlMs !== undefined)
    return { type: OpCode.createTTL, request: { ...request, ttl: options.ttlMs } };
  if (mode === 'container') return { type: OpCode.createContainer, request };
  return { type: options.withStat ? OpCode.create2 : OpCode.create, request };
}

export function toMultiOp(chroot: Chroot, operation: MultiOperation, log: Log): MultiOp {
  // A misspelled version would make the change unconditional.
  warnOfUnknown(
    log,
    'an operation of multi',
    operation,
    operation.op === 'create' ? CREATE_FIELDS : CHANGE_FIELDS,
  );
  if (operation.op === 'create') {
    return createOp(chroot, operation.path, operation.data ?? null, { ...operation, withStat: true });
  }
  checkPath(operation.path);
  const version = checkInt32(operation.path, 'version', operation.version ?? -1);
  const target = { path: chroot.toServer(operation.path), version };
  if (operation.op === 'delete') return { type: OpCode.delete, request: target };
  if (operation.op === 'check') return { type: OpCode.check, request: target };
  if (operation.op !== 'setData') {
    const { op } = operation as { readonly op: unknown };
    throw new ZooKeeperError('BADARGUMENTS', '', { text: `unknown multi operation ${String(op)}` });
  }
  return { type: OpCode.setData, request: { ...target, data: toBytes(operation.path, operation.data) } };
}

export function toMultiReadOp(chroot: Chroot, operation: MultiReadOperation): MultiOp {
  checkPath(operation.path);
  const request = { path: chroot.toServer(operation.path), watch: false };
  return operation.op === 'getData'
    ? { type: OpCode.getData, request }
    : { type: OpCode.getChildren, request };
}

/** Converts the results of a multi. Throws the error of the first failed operation. */
export function fromMultiResults(
  chroot: Chroot,
  operations: readonly MultiOperation[],
  results: readonly MultiResult[],
): MultiOperationResult[] {
  const refused = results.findIndex(
    (result) => result.type === OpCode.error && result.response.err !== ErrorCode.OK,
  );
  const cause = results[refused];
  if (cause?.type === OpCode.error) {
    throw chroot.errorOf(cause.response.err, operations[refused]?.path ?? '', refused);
  }
  return results.map((result, index): MultiOperationResult => {
    switch (result.type) {
      case OpCode.create:
        return { op: 'create', path: chroot.toClient(result.response.path ?? '') };
      case OpCode.create2:
        return {
          op: 'create',
          path: chroot.toClient(result.response.path ?? ''),
          stat: result.response.stat,
        };
      case OpCode.setData:
        return { op: 'setData', stat: result.response.stat };
      case OpCode.delete:
        return { op: 'delete' };
      case OpCode.check:
        return { op: 'check' };
      default:
        throw new ZooKeeperError('DATAINCONSISTENCY', operations[index]?.path ?? '', {
          text: `unexpected result of type ${result.type} for an operation of a multi`,
        });
    }
  });
}

export function fromMultiReadResults(
  operations: readonly MultiReadOperation[],
  results: readonly MultiResult[],
): MultiReadResult[] {
  return results.map((result, index): MultiReadResult => {
    const path = operations[index]?.path ?? '';
    if (result.type === OpCode.getData) return { op: 'getData', ...result.response };
    if (result.type === OpCode.getChildren) {
      return { op: 'getChildren', children: namesOf(result.response.children) };
    }
    const code = result.type === OpCode.error ? result.response.err : ErrorCode.DATAINCONSISTENCY;
    return { op: 'error', error: ZooKeeperError.of(code, path) };
  });
}
