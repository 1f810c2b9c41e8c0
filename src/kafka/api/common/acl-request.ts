/** Helpers shared by the ACL handlers. */
import {
  type AclEntry,
  OPERATIONS,
  PATTERN_TYPES,
  PERMISSION_TYPES,
  RESOURCE_TYPES,
  type ResourcePattern,
} from '../../../wire/kafka/acl.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import type { DescribeAclsRequest } from '../../../wire/kafka/messages/29-describe-acls.ts';
import type { Infer } from '../../../wire/kafka/schema/index.ts';
import type { AclFilter } from '../../authorizer/acl-filter.ts';
import { apiError } from './api-error.ts';

type WireFilter = Infer<typeof DescribeAclsRequest>;

export const NO_AUTHORIZER = apiError(ErrorCode.SECURITY_DISABLED, 'No Authorizer is configured.');

/** Apache's broker treats a request that contains UNKNOWN as malformed and closes the connection. */
export const UNKNOWN_CODE = 0;

export function hasUnknown({
  resourceTypeFilter,
  patternTypeFilter,
  operation,
  permissionType,
}: WireFilter): boolean {
  return [resourceTypeFilter, patternTypeFilter, operation, permissionType].includes(UNKNOWN_CODE);
}

export function filterOf(filter: WireFilter): AclFilter {
  return {
    resourceType: RESOURCE_TYPES[filter.resourceTypeFilter] ?? 'UNKNOWN',
    resourceName: filter.resourceNameFilter,
    patternType: PATTERN_TYPES[filter.patternTypeFilter] ?? 'UNKNOWN',
    principal: filter.principalFilter,
    host: filter.hostFilter,
    operation: OPERATIONS[filter.operation] ?? 'UNKNOWN',
    permissionType: PERMISSION_TYPES[filter.permissionType] ?? 'UNKNOWN',
  };
}

export function patternFields({ resourceType, resourceName, patternType }: ResourcePattern) {
  return {
    resourceType: RESOURCE_TYPES.indexOf(resourceType),
    resourceName,
    patternType: PATTERN_TYPES.indexOf(patternType),
  };
}

export function entryFields({ principal, host, operation, permissionType }: AclEntry) {
  return {
    principal,
    host,
    operation: OPERATIONS.indexOf(operation),
    permissionType: PERMISSION_TYPES.indexOf(permissionType),
  };
}
