/** ACL enums. The protocol code of each value is its index in the list. */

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

/** The values valid in an ACL binding, as opposed to a filter or unvalidated input. */
type Concrete<Words extends readonly string[]> = Exclude<Words[number], 'UNKNOWN' | 'ANY' | 'MATCH'>;

export type ResourceType = Concrete<typeof RESOURCE_TYPES>;
export type PatternType = Concrete<typeof PATTERN_TYPES>;
export type Permission = Concrete<typeof PERMISSION_TYPES>;
export type Operation = Concrete<typeof OPERATIONS>;

/** The name of the one resource of type CLUSTER. */
export const CLUSTER_NAME = 'kafka-cluster';

/** The operations that apply to each resource type (`AclEntry.supportedOperations`, 3.9). */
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

/** The operations that an ACL can usefully have for a resource type, in any version of Kafka. */
export function effectiveOperations(resourceType: ResourceType): string[] {
  const usual = resourceType === 'GROUP' ? OPERATIONS_ON_NEW_GROUPS : OPERATIONS_ON[resourceType];
  return [...usual, ...(resourceType === 'TRANSACTIONAL_ID' ? ['TWO_PHASE_COMMIT'] : []), 'ALL'];
}

/** The target of an ACL: one resource, all of a type (the literal `*`), or all with a name prefix. */
export interface ResourcePattern {
  readonly resourceType: ResourceType;
  readonly resourceName: string;
  readonly patternType: PatternType;
}

/** Allows or denies an operation for a principal and host. */
export interface AclEntry {
  readonly principal: string;
  readonly host: string;
  readonly operation: Operation;
  readonly permissionType: Permission;
}

export type Acl = ResourcePattern & AclEntry;

/** Filters to the values valid in a binding on a 3.9 broker, which has no two-phase commit. */
export function concrete<Words extends readonly string[]>(words: Words): Concrete<Words>[] {
  const others = ['UNKNOWN', 'ANY', 'MATCH', 'TWO_PHASE_COMMIT'];
  return words.filter((word): word is Concrete<Words> => !others.includes(word));
}

/** Converts DESCRIBE_CONFIGS to `DescribeConfigs`, the spelling in znodes and command lines. */
export function pascalCase(word: string): string {
  return word.toLowerCase().replace(/(?:^|_)(.)/g, (_, first: string) => first.toUpperCase());
}

const OCTET = /(?:25[0-5]|(?:2[0-4]|1\d|[1-9])?\d)/.source;
const HEXTET = /(?:0|[1-9a-f][\da-f]{0,3})/.source;
/** Brokers compare a host as text with the client's address, in the form of Java's `getHostAddress`. No client's address is all zeros. */
export const EFFECTIVE_HOST = new RegExp(
  String.raw`^(?![0.:]+$)(?:\*|${OCTET}(?:\.${OCTET}){3}|${HEXTET}(?::${HEXTET}){7}(?:%\S+)?)$`,
);
