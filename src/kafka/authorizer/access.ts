/** How a handler asks whether a request may do something. Without an authorizer everybody may do everything. */
import type { Operation, ResourceType } from '../../wire/kafka/acl.ts';
import { CLUSTER_NAME } from '../../wire/kafka/acl.ts';

/** A request, as far as it matters to what it may do. A handler's context is one. */
export interface Asker {
  readonly apiKey: number;
  readonly connection: { readonly principal: string; readonly clientHost: string };
  readonly authorizer?: Authorizer | undefined;
}

/** Which outcomes are written to the log. A question that only shapes an answer is no attempt at anything. */
export type Audit = 'both' | 'allowed' | 'none';

export interface Authorizer {
  /** Another one whenever it may have come to answer otherwise. */
  readonly revision: number;
  allows(asker: Asker, operation: Operation, type: ResourceType, name: string, audit: Audit): boolean;
  /** Whether there can be any resource of the type to which the asker may do this. */
  allowsSome(asker: Asker, operation: Operation, type: ResourceType): boolean;
}

export function may(
  asker: Asker,
  operation: Operation,
  type: ResourceType,
  name: string,
  audit: Audit = 'both',
): boolean {
  return asker.authorizer === undefined || asker.authorizer.allows(asker, operation, type, name, audit);
}

export function mayOnCluster(asker: Asker, operation: Operation, audit: Audit = 'both'): boolean {
  return may(asker, operation, 'CLUSTER', CLUSTER_NAME, audit);
}

export function mayOnSome(asker: Asker, operation: Operation, type: ResourceType): boolean {
  return asker.authorizer === undefined || asker.authorizer.allowsSome(asker, operation, type);
}

/** The items whose resources the asker may do this to, and the others; each in their order. */
export function byAccess<T>(
  asker: Asker,
  [operation, type]: readonly [Operation, ResourceType],
  items: readonly T[],
  nameOf: (item: T) => string,
): { allowed: readonly T[]; denied: readonly T[] } {
  if (asker.authorizer === undefined) return { allowed: items, denied: [] };
  const [allowed, denied]: [T[], T[]] = [[], []];
  for (const item of items) (may(asker, operation, type, nameOf(item)) ? allowed : denied).push(item);
  return { allowed, denied };
}
