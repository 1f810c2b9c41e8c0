/** Authorization checks for handlers. Without an authorizer, everything is allowed. */
import type { Operation, ResourceType } from '../../wire/kafka/acl.ts';
import { CLUSTER_NAME } from '../../wire/kafka/acl.ts';

/** The parts of a request that authorization needs. A handler's context satisfies this. */
export interface Requester {
  readonly apiKey: number;
  readonly connection: { readonly principal: string; readonly clientHost: string };
  readonly authorizer?: Authorizer | undefined;
}

/** Which outcomes are logged. A check that only filters a response is not an access attempt. */
export type Audit = 'both' | 'allowed' | 'none';

export interface Authorizer {
  /** Changes whenever a decision may have changed. */
  readonly revision: number;
  allows(requester: Requester, operation: Operation, type: ResourceType, name: string, audit: Audit): boolean;
  /** Whether the operation may be allowed on at least one resource of the type. */
  allowsSome(requester: Requester, operation: Operation, type: ResourceType): boolean;
}

export function may(
  requester: Requester,
  operation: Operation,
  type: ResourceType,
  name: string,
  audit: Audit = 'both',
): boolean {
  return (
    requester.authorizer === undefined || requester.authorizer.allows(requester, operation, type, name, audit)
  );
}

export function mayOnCluster(requester: Requester, operation: Operation, audit: Audit = 'both'): boolean {
  return may(requester, operation, 'CLUSTER', CLUSTER_NAME, audit);
}

export function mayOnSome(requester: Requester, operation: Operation, type: ResourceType): boolean {
  return requester.authorizer === undefined || requester.authorizer.allowsSome(requester, operation, type);
}

/** Splits items into allowed and denied, preserving their order. */
export function byAccess<T>(
  requester: Requester,
  [operation, type]: readonly [Operation, ResourceType],
  items: readonly T[],
  nameOf: (item: T) => string,
): { allowed: readonly T[]; denied: readonly T[] } {
  if (requester.authorizer === undefined) return { allowed: items, denied: [] };
  const [allowed, denied]: [T[], T[]] = [[], []];
  for (const item of items) (may(requester, operation, type, nameOf(item)) ? allowed : denied).push(item);
  return { allowed, denied };
}
