/** How a handler asks whether a request may do something. Without an authorizer everybody may do everything. */
import type { Operation, ResourceType } from '../../wire/kafka/acl.ts';
import { CLUSTER_NAME } from '../../wire/kafka/acl.ts';

/** A request, as far as it matters to what it may do. A handler's context is one. */
export interface Requester {
  readonly apiKey: number;
  readonly connection: { readonly principal: string; readonly clientHost: string };
  readonly authorizer?: Authorizer | undefined;
}

/** Which outcomes are written to the log. A question that only shapes an answer is no attempt at anything. */
export type Audit = 'both' | 'allowed' | 'none';

export interface Authorizer {
  /** Another one whenever it may have come to answer otherwise. */
  readonly revision: number;
  allows(requester: Requester, operation: Operation, type: ResourceType, name: string, audit: Audit): boolean;
  /** Whether there can be any resource of the type to which the asker may do this. */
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

/** The items whose resources the asker may do this to, and the others; each in their order. */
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
