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
