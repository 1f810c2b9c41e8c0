/** The words of ACLs. The protocol's number of each is its place in its list. */

export const RESOURCE_TYPES = [
  'UNKNOWN',
  'ANY',
  'TOPIC',
  'GROUP',
  'CLUSTER',
  'TRANSACTIONAL_ID',
  'DELEGATION_TOKEN',
  'USER',
] as const;

export const PATTERN_TYPES = ['UNKNOWN', 'ANY', 'MATCH', 'LITERAL', 'PREFIXED'] as const;

export const PERMISSION_TYPES = ['UNKNOWN', 'ANY', 'DENY', 'ALLOW'] as const;

export const OPERATIONS = [
  'UNKNOWN',
  'ANY',
  'ALL',
  'READ',
  'WRITE',
  'CREATE',
  'DELETE',
  'ALTER',
  'DESCRIBE',
  'CLUSTER_ACTION',
  'DESCRIBE_CONFIGS',
  'ALTER_CONFIGS',
  'IDEMPOTENT_WRITE',
  'CREATE_TOKENS',
  'DESCRIBE_TOKENS',
  'TWO_PHASE_COMMIT',
] as const;

/** What a binding can have, as opposed to a filter or to bytes from anywhere. */
type Concrete<Words extends readonly string[]> = Exclude<Words[number], 'UNKNOWN' | 'ANY' | 'MATCH'>;

export type ResourceType = Concrete<typeof RESOURCE_TYPES>;
export type PatternType = Concrete<typeof PATTERN_TYPES>;
export type Permission = Concrete<typeof PERMISSION_TYPES>;
export type Operation = Concrete<typeof OPERATIONS>;

/** The name of the one resource of type CLUSTER. */
export const CLUSTER_NAME = 'kafka-cluster';
