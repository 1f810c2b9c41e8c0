/** Converts the options of `streamkeeper acl` to ACLs and filters. */
import type { AclBinding, AclBindingFilter, AclPatternType } from '../../clients/kafka/admin/acls.ts';
import {
  CLUSTER_NAME,
  effectiveOperations,
  OPERATIONS,
  type Operation,
  type ResourceType,
} from '../../wire/kafka/acl.ts';
import type { ConnectionFlags } from './connection.ts';
import { UsageError } from './subcommand.ts';

const RESOURCE_FLAGS = [
  ['topic', 'TOPIC'],
  ['group', 'GROUP'],
  ['transactionalId', 'TRANSACTIONAL_ID'],
  ['delegationToken', 'DELEGATION_TOKEN'],
  ['userPrincipal', 'USER'],
] as const;
const PATTERNS = { literal: 'LITERAL', prefixed: 'PREFIXED', match: 'MATCH', any: 'ANY' } as const;
const CONCRETE_OPERATIONS = OPERATIONS.filter((each) => each !== 'UNKNOWN' && each !== 'ANY');

type Repeatable = (typeof RESOURCE_FLAGS)[number][0] | 'principal' | 'operation' | 'host';

export interface AclFlags extends ConnectionFlags, Partial<Record<Repeatable, readonly string[]>> {
  readonly cluster?: boolean;
  readonly pattern?: keyof typeof PATTERNS;
  readonly allow?: boolean;
  readonly deny?: boolean;
  readonly dryRun?: boolean;
  readonly ifExists?: boolean;
}

interface Resource {
  readonly resourceType: ResourceType;
  readonly resourceName: string;
  readonly patternType: AclPatternType;
}

const spelled = (words: readonly string[]): string => words.join(', ').toLowerCase().replaceAll('_', '-');

function resourcesOf(flags: AclFlags, otherwise: AclPatternType): Resource[] {
  const patternType = flags.pattern === undefined ? otherwise : PATTERNS[flags.pattern];
  const named = RESOURCE_FLAGS.flatMap(([flag, resourceType]) =>
    (flags[flag] ?? []).map((resourceName): Resource => ({ resourceType, resourceName, patternType })),
  );
  if (named.some(({ resourceName }) => resourceName === ''))
    throw new UsageError('a resource name is empty: specify a name, or * for all');
  if (flags.cluster !== true) return named;
  return [...named, { resourceType: 'CLUSTER', resourceName: CLUSTER_NAME, patternType }];
}

function principalsOf({ principal: principals = [] }: AclFlags): readonly string[] {
  const invalid = principals.find((each) => !/^[^:]+:./.test(each));
  if (invalid === undefined) return principals;
  throw new UsageError(`"${invalid}" is not a principal: write it as TYPE:NAME, such as User:ann`);
}

function operationsOf({ operation: lists = [] }: AclFlags): Operation[] {
  const letters = (word: string): string => word.replace(/[-_ ]/g, '').toUpperCase();
  return lists
    .flatMap((list) => list.split(','))
    .map((word) => {
      const operation = CONCRETE_OPERATIONS.find((each) => letters(each) === letters(word));
      if (operation !== undefined) return operation;
      throw new UsageError(`"${word}" is not an operation: specify ${spelled(CONCRETE_OPERATIONS)}`);
    });
}

/** Refuses an ACL that a broker would store, but that would have no effect. */
function checkEffect({ resourceType, resourceName, patternType }: Resource, operation: Operation): void {
  const valid = effectiveOperations(resourceType);
  if (!valid.includes(operation)) {
    throw new UsageError(
      `${spelled([operation])} does not apply to a ${spelled([resourceType])}: specify ${spelled(valid)}`,
    );
  }
  if (
    resourceName.endsWith('*') &&
    (resourceName !== '*' || patternType === 'PREFIXED') &&
    resourceType === 'TOPIC'
  ) {
    throw new UsageError(
      `${resourceName} matches no topic: use * alone for all topics, or a prefix without * and --pattern prefixed`,
    );
  }
}

export function bindingsOf(flags: AclFlags): AclBinding[] {
  const resources = resourcesOf(flags, 'LITERAL');
  const [principals, operations] = [principalsOf(flags), operationsOf(flags)];
  if (principals.length === 0 || operations.length === 0 || resources.length === 0)
    throw new UsageError('specify --principal, --operation and a resource, such as --topic or --cluster');
  const permissionType = flags.deny === true ? 'DENY' : 'ALLOW';
  return resources.flatMap((resource) =>
    operations.flatMap((operation) => {
      checkEffect(resource, operation);
      return principals.flatMap((principal) =>
        (flags.host ?? ['*']).map(
          (host): AclBinding => ({ ...resource, principal, host, operation, permissionType }),
        ),
      );
    }),
  );
}

/** One filter for each combination of the options. `otherwise` is the pattern type of a named resource. */
export function filtersOf(flags: AclFlags, otherwise: AclPatternType): AclBindingFilter[] {
  const choices: AclBindingFilter[][] = [
    resourcesOf(flags, otherwise),
    principalsOf(flags).map((principal) => ({ principal })),
    operationsOf(flags).map((operation) => ({ operation })),
    (flags.host ?? []).map((host) => ({ host })),
  ];
  let filters: AclBindingFilter[] = [
    {
      patternType: PATTERNS[flags.pattern ?? 'any'],
      permissionType: flags.deny === true ? 'DENY' : flags.allow === true ? 'ALLOW' : 'ANY',
    },
  ];
  for (const parts of choices.filter(({ length }) => length > 0))
    filters = filters.flatMap((filter) => parts.map((part) => ({ ...filter, ...part })));
  return filters;
}
