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

/** The operations that mean something on each type of resource (`AclEntry.supportedOperations`, 3.9). */
export const OPERATIONS_ON: Readonly<Record<ResourceType, readonly Operation[]>> = {
  TOPIC: ['READ', 'WRITE', 'CREATE', 'DESCRIBE', 'DELETE', 'ALTER', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS'],
  GROUP: ['READ', 'DESCRIBE', 'DELETE'],
  CLUSTER: [
    'CREATE',
    'CLUSTER_ACTION',
    'DESCRIBE_CONFIGS',
    'ALTER_CONFIGS',
    'IDEMPOTENT_WRITE',
    'ALTER',
    'DESCRIBE',
  ],
  TRANSACTIONAL_ID: ['DESCRIBE', 'WRITE'],
  DELEGATION_TOKEN: ['DESCRIBE'],
  USER: ['CREATE_TOKENS', 'DESCRIBE_TOKENS'],
};

/** Since 4.0 groups have a configuration. */
export const OPERATIONS_ON_NEW_GROUPS: readonly Operation[] = [
  ...OPERATIONS_ON.GROUP,
  'DESCRIBE_CONFIGS',
  'ALTER_CONFIGS',
];

/** What ACLs are about: a resource, all of its type (the literal `*`), or all whose names have a prefix. */
export interface ResourcePattern {
  readonly resourceType: ResourceType;
  readonly resourceName: string;
  readonly patternType: PatternType;
}

/** Who may, or may not, do what from where. */
export interface AclEntry {
  readonly principal: string;
  readonly host: string;
  readonly operation: Operation;
  readonly permissionType: Permission;
}

export type Acl = ResourcePattern & AclEntry;

/** Those of the words that a binding can have on a broker of 3.9, which knows no two-phase commit. */
export function concrete<Words extends readonly string[]>(words: Words): Concrete<Words>[] {
  const others = ['UNKNOWN', 'ANY', 'MATCH', 'TWO_PHASE_COMMIT'];
  return words.filter((word): word is Concrete<Words> => !others.includes(word));
}

/** `DescribeConfigs` for DESCRIBE_CONFIGS: how znodes and command lines spell the words. */
export function pascalCase(word: string): string {
  return word.toLowerCase().replace(/(?:^|_)(.)/g, (_, first: string) => first.toUpperCase());
}
