import { OPERATIONS } from '../../../wire/kafka/acl.ts';

/** An operation that an ACL allows or denies. */
export type AclOperation = (typeof OPERATIONS)[number];

const NOT_REQUESTED = -0x8000_0000;

/** @internal */
export function operationCode(operation: AclOperation): number {
  return OPERATIONS.indexOf(operation);
}

/** @internal */
export function operationOf(code: number): AclOperation {
  return OPERATIONS[code] ?? 'UNKNOWN';
}

/** @internal Decodes a bit set of operations (KIP-430). Returns undefined if they were not requested. */
export function authorizedOperations(bits: number | undefined): readonly AclOperation[] | undefined {
  if (bits === undefined || bits === NOT_REQUESTED) return undefined;
  return OPERATIONS.filter((_, code) => ((bits >>> code) & 1) === 1);
}
