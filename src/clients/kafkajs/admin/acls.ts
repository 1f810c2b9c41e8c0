import { DescribeAclsRequest, DescribeAclsResponse } from '../../../wire/kafka/messages/29-describe-acls.ts';
import { CreateAclsRequest, CreateAclsResponse } from '../../../wire/kafka/messages/30-create-acls.ts';
import { DeleteAclsRequest, DeleteAclsResponse } from '../../../wire/kafka/messages/31-delete-acls.ts';
import { throwIfCode } from '../common/error-types.ts';
import type { AclEntry, AclFilter, DeleteAclResponse, DescribeAclResponse } from '../types/admin.ts';
import {
  AclOperationTypes,
  AclPermissionTypes,
  AclResourceTypes,
  ResourcePatternTypes,
} from '../types/constants.ts';
import { type AdminCalls, check, checkEach } from './admin-calls.ts';

const TEXT_FIELDS = ['principal', 'host', 'resourceName'] as const;
const TYPE_FIELDS = [
  ['operation', AclOperationTypes, 'operation'],
  ['resourcePatternType', ResourcePatternTypes, 'resource pattern'],
  ['permissionType', AclPermissionTypes, 'permission'],
  ['resourceType', AclResourceTypes, 'resource'],
] as const;

export async function createAcls(calls: AdminCalls, { acl }: { acl: AclEntry[] }): Promise<boolean> {
  check(Array.isArray(acl), `Invalid ACL array ${acl}`);
  check(acl.length > 0, 'Empty ACL array');
  for (const field of TEXT_FIELDS) {
    check(
      acl.every((entry) => typeof entry[field] === 'string'),
      `Invalid ACL array, the ${field}s have to be a valid string`,
    );
  }
  checkTypes(acl);
  return calls.atController('create ACL', async () => {
    const { results } = await calls.cluster.request(
      'controller',
      { request: CreateAclsRequest, response: CreateAclsResponse },
      { creations: acl },
    );
    for (const { errorCode } of results) throwIfCode(errorCode);
    return true;
  });
}

export async function describeAcls(calls: AdminCalls, filter: AclFilter): Promise<DescribeAclResponse> {
  for (const field of TEXT_FIELDS) {
    check(isOptionalText(filter[field]), `Invalid ${field}, the ${field} have to be a valid string`);
  }
  for (const [field, types, what] of TYPE_FIELDS) {
    const name = field === 'resourcePatternType' ? `${what} filter` : what;
    check(isOneOf(types, filter[field]), `Invalid ${name} type ${filter[field]}`);
  }
  return calls.atController('describe ACL', async () => {
    const response = await calls.cluster.request(
      'controller',
      { request: DescribeAclsRequest, response: DescribeAclsResponse },
      filterOf(filter),
    );
    throwIfCode(response.errorCode);
    const resources = response.resources.map(({ resourceType, resourceName, patternType, acls }) => ({
      resourceType,
      resourceName,
      resourcePatternType: patternType,
      acls,
    }));
    return { resources } as unknown as DescribeAclResponse;
  });
}

export async function deleteAcls(
  calls: AdminCalls,
  { filters }: { filters: AclFilter[] },
): Promise<DeleteAclResponse> {
  check(Array.isArray(filters), `Invalid ACL Filter array ${filters}`);
  check(filters.length > 0, 'Empty ACL Filter array');
  for (const field of TEXT_FIELDS) {
    check(
      filters.every((filter) => isOptionalText(filter[field])),
      `Invalid ACL Filter array, the ${field}s have to be a valid string`,
    );
  }
  checkTypes(filters);
  return calls.atController('delete ACL', async () => {
    const { filterResults } = await calls.cluster.request(
      'controller',
      { request: DeleteAclsRequest, response: DeleteAclsResponse },
      { filters: filters.map(filterOf) },
    );
    const filterResponses = filterResults.map(({ errorCode, errorMessage, matchingAcls }) => {
      throwIfCode(errorCode);
      return {
        errorCode,
        errorMessage,
        matchingAcls: matchingAcls.map(({ patternType, ...acl }) => ({
          ...acl,
          resourcePatternType: patternType,
        })),
      };
    });
    return { filterResponses } as unknown as DeleteAclResponse;
  });
}

function filterOf(filter: AclFilter) {
  return {
    resourceTypeFilter: filter.resourceType,
    resourceNameFilter: filter.resourceName ?? null,
    patternTypeFilter: filter.resourcePatternType,
    principalFilter: filter.principal ?? null,
    hostFilter: filter.host ?? null,
    operation: filter.operation,
    permissionType: filter.permissionType,
  };
}

function isOptionalText(value: unknown): boolean {
  return value === undefined || typeof value === 'string';
}

function isOneOf(types: Readonly<Record<string, number>>, value: number): boolean {
  return Object.values(types).includes(value);
}

function checkTypes(entries: readonly AclFilter[]): void {
  for (const [field, types, what] of TYPE_FIELDS) {
    checkEach(
      entries,
      (entry) => isOneOf(types, entry[field]),
      (entry) => `Invalid ${what} type ${entry[field]}: ${JSON.stringify(entry)}`,
    );
  }
}
