import { OPERATIONS } from '../../../wire/kafka/acl.ts';

/** What a principal may do to a resource. */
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

/** @internal The operations of a bit set (KIP-430); undefined where it was not asked for. */
export function authorizedOperations(bits: number | undefined): readonly AclOperation[] | undefined {
  if (bits === undefined || bits === NOT_REQUESTED) return undefined;
  return OPERATIONS.filter((_, code) => ((bits >>> code) & 1) === 1);
}
