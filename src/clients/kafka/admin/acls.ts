import { PATTERN_TYPES, PERMISSION_TYPES, RESOURCE_TYPES } from '../../../wire/kafka/acl.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { DescribeAclsRequest, DescribeAclsResponse } from '../../../wire/kafka/messages/29-describe-acls.ts';
import { CreateAclsRequest, CreateAclsResponse } from '../../../wire/kafka/messages/30-create-acls.ts';
import { DeleteAclsRequest, DeleteAclsResponse } from '../../../wire/kafka/messages/31-delete-acls.ts';
import type { Infer } from '../../../wire/kafka/schema/index.ts';
import { BrokerError, invalidArgument, type KafkaError, throwIfError } from '../common/kafka-error.ts';
import { checkNames } from '../common/option-words.ts';
import { type AdminCall, failureOf } from './admin-call.ts';
import type { ItemResults } from './item-results.ts';
import { type AclOperation, operationCode, operationOf } from './operations.ts';

export type AclResourceType = (typeof RESOURCE_TYPES)[number];
export type AclPatternType = (typeof PATTERN_TYPES)[number];
export type AclPermissionType = (typeof PERMISSION_TYPES)[number];

/** An ACL: allows or denies a principal an operation on a resource. */
export interface AclBinding {
  readonly resourceType: AclResourceType;
  /** `*` for all, `kafka-cluster` for the cluster. */
  readonly resourceName: string;
  /** LITERAL matches exactly this name; PREFIXED matches all names that start with it. */
  readonly patternType: AclPatternType;
  /** `User:alice`, `User:*`. */
  readonly principal: string;
  /** An address, or `*`. */
  readonly host: string;
  readonly operation: AclOperation;
  readonly permissionType: AclPermissionType;
}

/** Selects ACL bindings. An omitted field matches anything. */
export interface AclBindingFilter {
  readonly resourceType?: AclResourceType;
  readonly resourceName?: string;
  /** MATCH selects all patterns that apply to the resource name. Default ANY. */
  readonly patternType?: AclPatternType;
  readonly principal?: string;
  readonly host?: string;
  readonly operation?: AclOperation;
  readonly permissionType?: AclPermissionType;
}

const FILTER_FIELDS = [
  'resourceType',
  'resourceName',
  'patternType',
  'principal',
  'host',
  'operation',
  'permissionType',
] satisfies (keyof AclBindingFilter)[];
const ACL_PATTERN_VERSION = 1;

function wireFilter(filter: AclBindingFilter, version: number) {
  const { resourceType = 'ANY', patternType = 'ANY', operation = 'ANY', permissionType = 'ANY' } = filter;
  // Version 0 has only literal patterns, so ANY means LITERAL.
  const pattern = version < ACL_PATTERN_VERSION && patternType === 'ANY' ? 'LITERAL' : patternType;
  return {
    resourceTypeFilter: RESOURCE_TYPES.indexOf(resourceType),
    resourceNameFilter: filter.resourceName ?? null,
    patternTypeFilter: PATTERN_TYPES.indexOf(pattern),
    principalFilter: filter.principal ?? null,
    hostFilter: filter.host ?? null,
    operation: operationCode(operation),
    permissionType: PERMISSION_TYPES.indexOf(permissionType),
  };
}

type DeletedAcl = Infer<typeof DeleteAclsResponse>['filterResults'][number]['matchingAcls'][number];

function bindingOf(result: Omit<DeletedAcl, 'errorCode' | 'errorMessage'>): AclBinding {
  return {
    resourceType: RESOURCE_TYPES[result.resourceType] ?? 'UNKNOWN',
    resourceName: result.resourceName,
    patternType: PATTERN_TYPES[result.patternType] ?? 'UNKNOWN',
    principal: result.principal,
    host: result.host,
    operation: operationOf(result.operation),
    permissionType: PERMISSION_TYPES[result.permissionType] ?? 'UNKNOWN',
  };
}

/** @internal */
export function describeAcls(call: AdminCall, filter: AclBindingFilter): Promise<readonly AclBinding[]> {
  return call.withRetries(async () => {
    const response = await call.request(
      'any',
      { request: DescribeAclsRequest, response: DescribeAclsResponse },
      (version) => wireFilter(filter, version),
    );
    throwIfError(response.errorCode, 'ACLs', response.errorMessage);
    return response.resources.flatMap(({ acls, ...resource }) =>
      acls.map((acl) => bindingOf({ ...resource, ...acl })),
    );
  });
}

/** @internal */
export function createAcls(call: AdminCall, bindings: readonly AclBinding[]): ItemResults<number, undefined> {
  return call.toAny(new Map(bindings.entries()), async (target, open) => {
    const { results } = await call.request(
      target,
      { request: CreateAclsRequest, response: CreateAclsResponse },
      {
        creations: [...open.values()].map((binding) => ({
          resourceType: RESOURCE_TYPES.indexOf(binding.resourceType),
          resourceName: binding.resourceName,
          resourcePatternType: PATTERN_TYPES.indexOf(binding.patternType),
          principal: binding.principal,
          host: binding.host,
          operation: operationCode(binding.operation),
          permissionType: PERMISSION_TYPES.indexOf(binding.permissionType),
        })),
      },
    );
    return inOrder(open, results, ({ errorCode, errorMessage }, { resourceType, resourceName }) =>
      failureOf(errorCode, `ACL of ${resourceType} ${resourceName}`, errorMessage),
    );
  });
}

/** @internal */
export function deleteAcls(
  call: AdminCall,
  filters: readonly AclBindingFilter[],
): ItemResults<number, readonly AclBinding[]> {
  for (const filter of filters) checkFilter(filter);
  return call.toAny(new Map(filters.entries()), async (target, open) => {
    const { filterResults } = await call.request(
      target,
      { request: DeleteAclsRequest, response: DeleteAclsResponse },
      (version) => ({ filters: [...open.values()].map((filter) => wireFilter(filter, version)) }),
    );
    return inOrder(open, filterResults, (result): readonly AclBinding[] | KafkaError => {
      const { errorCode, errorMessage, matchingAcls } = result;
      if (errorCode !== ErrorCode.NONE) return new BrokerError(errorCode, 'ACLs', errorMessage);
      const failed = matchingAcls.find((acl) => acl.errorCode !== ErrorCode.NONE);
      if (failed === undefined) return matchingAcls.map(bindingOf);
      return new BrokerError(failed.errorCode, `ACL of ${failed.resourceName}`, failed.errorMessage);
    });
  });
}

/** A mistyped or undefined field would match every ACL. */
function checkFilter(filter: AclBindingFilter): void {
  checkNames('an ACL filter', filter, FILTER_FIELDS);
  const [name] = Object.entries(filter).find(([, value]) => value === undefined) ?? [];
  if (name !== undefined)
    throw invalidArgument(`${name} of an ACL filter is undefined: specify it, or omit it to match any`);
}

/** Pairs items with results that a response lists in request order. */
function inOrder<T, A, V>(
  items: ReadonlyMap<number, T>,
  responses: readonly A[],
  outcome: (result: A, item: T) => V | KafkaError,
): ReadonlyMap<number, V | KafkaError> {
  const outcomes = new Map<number, V | KafkaError>();
  for (const [index, [key, item]] of [...items].entries()) {
    const result = responses[index];
    if (result !== undefined) outcomes.set(key, outcome(result, item));
  }
  return outcomes;
}
