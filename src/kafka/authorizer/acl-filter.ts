import type {
  AclEntry,
  OPERATIONS,
  PATTERN_TYPES,
  PERMISSION_TYPES,
  RESOURCE_TYPES,
} from '../../wire/kafka/acl.ts';

/** Selects ACLs. Null and ANY match everything; UNKNOWN matches nothing. */
export interface AclFilter {
  readonly resourceType: (typeof RESOURCE_TYPES)[number];
  readonly resourceName: string | null;
  /** MATCH selects all patterns that apply to the name. */
  readonly patternType: (typeof PATTERN_TYPES)[number];
  readonly principal: string | null;
  readonly host: string | null;
  readonly operation: (typeof OPERATIONS)[number];
  readonly permissionType: (typeof PERMISSION_TYPES)[number];
}

/** Wildcards are compared literally: a filter for `User:ann` does not match `User:*`. */
export function matchesEntry(
  { principal, host, operation, permissionType }: AclFilter,
  entry: AclEntry,
): boolean {
  return (
    (principal === null || principal === entry.principal) &&
    (host === null || host === entry.host) &&
    (operation === 'ANY' || operation === entry.operation) &&
    (permissionType === 'ANY' || permissionType === entry.permissionType)
  );
}

export function matchesEveryEntry({ principal, host, operation, permissionType }: AclFilter): boolean {
  return principal === null && host === null && operation === 'ANY' && permissionType === 'ANY';
}
