import type {
  AclBinding,
  AclBindingFilter,
  AclPatternType,
  AclPermissionType,
  AclResourceType,
} from '../../clients/kafka/admin/acls.ts';
import type { AclOperation } from '../../clients/kafka/admin/operations.ts';
import { CLUSTER_NAME, OPERATIONS_ON, OPERATIONS_ON_NEW_GROUPS, pascalCase } from '../../wire/kafka/acl.ts';
import { OptionError } from '../jopt/option-error.ts';
import type { AclsOptions } from '../options/kafka-acls.ts';
import type { ToolExit } from '../tool/tool.ts';
import { principalOf } from './principal.ts';

export interface ResourceFilter {
  readonly resourceType: AclResourceType;
  readonly resourceName: string;
  readonly patternType: AclPatternType;
}

export interface AclEntry {
  readonly principal: string;
  readonly host: string;
  readonly operation: AclOperation;
  readonly permissionType: AclPermissionType;
}

/** Access to ACLs, through a broker or directly in ZooKeeper. */
export interface AclService {
  create(bindings: readonly AclBinding[]): Promise<unknown>;
  delete(filters: readonly AclBindingFilter[]): Promise<unknown>;
  describe(filter: AclBindingFilter): Promise<readonly AclBinding[]>;
}

/** The resources on a command line, each with its ACL entries. */
export type ResourceEntries = readonly (readonly [ResourceFilter, readonly AclEntry[]])[];

const CLUSTER: ResourceFilter = {
  resourceType: 'CLUSTER',
  resourceName: CLUSTER_NAME,
  patternType: 'LITERAL',
};

const OPERATIONS: readonly AclOperation[] = ['ANY', 'ALL', ...Object.values(OPERATIONS_ON).flat()];

/** Parses an operation such as `DescribeConfigs`, also in uppercase. */
function operationOf(text: string): AclOperation {
  const named = OPERATIONS.find((name) => [pascalCase(name), pascalCase(name).toUpperCase()].includes(text));
  return named ?? 'UNKNOWN';
}

/** Interprets the options of `kafka-acls`. Methods throw JavaError, OptionError and {@link ToolExit}. */
export class AclArguments {
  private readonly options: AclsOptions;
  private readonly usage: (message: string) => ToolExit;

  constructor(options: AclsOptions, usage: (message: string) => ToolExit) {
    this.options = options;
    this.usage = usage;
  }

  /** Returns the entries to add. The pattern type must not be ANY or MATCH. */
  toAdd(): ResourceEntries {
    const patternType = this.patternType();
    if (patternType === 'ANY' || patternType === 'MATCH') {
      const value = `The pattern type ${patternType}`;
      throw this.usage(`${value} is a filter: add ACLs with --resource-pattern-type literal or prefixed.`);
    }
    const entries = this.entries();
    if (entries.some(([, acls]) => acls.length === 0)) {
      throw this.usage('The ACL has no principal: add --allow-principal or --deny-principal.');
    }
    return entries;
  }

  entries(): ResourceEntries {
    const { options } = this;
    const byRole = options.has('producer') || options.has('consumer');
    const entries = new Map<string, readonly [ResourceFilter, readonly AclEntry[]]>();
    const add = (filter: ResourceFilter, acls: readonly AclEntry[]): void => {
      const key = JSON.stringify(filter);
      entries.set(key, [filter, unique([...acls, ...(entries.get(key)?.[1] ?? [])])]);
    };
    if (!byRole) {
      const acls = this.granted(options.all('operation').map((text) => operationOf(text.trim())));
      for (const filter of this.resources()) add(filter, acls);
    }
    if (options.has('producer')) this.addProducer(add);
    if (options.has('consumer')) this.addConsumer(add);
    for (const [filter, acls] of entries.values()) this.checkOperations(filter, acls);
    return [...entries.values()];
  }

  /** Returns the resources on the command line. At least one is required unless `isOptional` is set. */
  resources(isOptional = false): readonly ResourceFilter[] {
    const { options } = this;
    const patternType = this.patternType();
    const named = (
      name: 'topic' | 'group' | 'transactional-id' | 'delegation-token' | 'user-principal',
      resourceType: AclResourceType,
    ): ResourceFilter[] =>
      options.all(name).map((text) => {
        const resourceName = name === 'transactional-id' ? text : text.trim();
        return { resourceType, resourceName, patternType };
      });
    const isCluster = options.has('cluster') || options.has('idempotent');
    const filters = [
      ...named('topic', 'TOPIC'),
      ...(patternType === 'LITERAL' && isCluster ? [CLUSTER] : []),
      ...named('group', 'GROUP'),
      ...named('transactional-id', 'TRANSACTIONAL_ID'),
      ...named('delegation-token', 'DELEGATION_TOKEN'),
      ...named('user-principal', 'USER'),
    ];
    if (filters.length === 0 && !isOptional) {
      throw this.usage('The ACL has no resource: name one, for example with --topic, --group or --cluster.');
    }
    return unique(filters);
  }

  principals(name: 'principal' | 'allow-principal' | 'deny-principal'): readonly string[] {
    return unique(this.options.all(name).map((text) => principalOf(text.trim())));
  }

  private addProducer(add: (filter: ResourceFilter, acls: readonly AclEntry[]) => void): void {
    for (const filter of this.resources()) {
      if (filter.resourceType === 'TOPIC') add(filter, this.granted(['WRITE', 'DESCRIBE', 'CREATE']));
      if (filter.resourceType === 'TRANSACTIONAL_ID') add(filter, this.granted(['WRITE', 'DESCRIBE']));
    }
    if (this.options.has('idempotent')) add(CLUSTER, this.granted(['IDEMPOTENT_WRITE']));
  }

  private addConsumer(add: (filter: ResourceFilter, acls: readonly AclEntry[]) => void): void {
    for (const filter of this.resources()) {
      if (filter.resourceType === 'TOPIC') add(filter, this.granted(['READ', 'DESCRIBE']));
      if (filter.resourceType === 'GROUP') add(filter, this.granted(['READ']));
    }
  }

  /** Builds the entries for the allowed and the denied principals and hosts. */
  private granted(operations: readonly AclOperation[]): readonly AclEntry[] {
    const entries = (permissionType: 'ALLOW' | 'DENY', role: 'allow' | 'deny'): AclEntry[] =>
      this.principals(`${role}-principal`).flatMap((principal) =>
        unique(operations).flatMap((operation) =>
          this.hosts(role).map((host) => ({ principal, host, operation, permissionType })),
        ),
      );
    return [...entries('ALLOW', 'allow'), ...entries('DENY', 'deny')];
  }

  private hosts(role: 'allow' | 'deny'): readonly string[] {
    const given = this.options.all(`${role}-host`);
    return given.length > 0 ? unique(given.map((host) => host.trim())) : ['*'];
  }

  private patternType(): AclPatternType {
    const text = this.options.required('resource-pattern-type');
    const types = ['ANY', 'MATCH', 'LITERAL', 'PREFIXED'] as const;
    const type = types.find((name) => name === text.toUpperCase());
    if (type === undefined) throw OptionError.notOneOf('resource-pattern-type', text, types.join('|'));
    return type;
  }

  private checkOperations({ resourceType }: ResourceFilter, acls: readonly AclEntry[]): void {
    const supported: Partial<Record<AclResourceType, readonly AclOperation[]>> = OPERATIONS_ON;
    const valid = [...(supported[resourceType] ?? []), 'ALL' as const];
    // Config operations on groups are accepted, but omitted from the message because the 3.9 tool lacks them.
    const taken = resourceType === 'GROUP' ? [...valid, ...OPERATIONS_ON_NEW_GROUPS] : valid;
    if (acls.every(({ operation }) => taken.includes(operation))) return;
    const names = valid.map(pascalCase).join(', ');
    throw this.usage(`ResourceType ${resourceType} only supports operations ${names}`);
  }
}

/** Removes duplicates. */
function unique<T>(items: readonly T[]): readonly T[] {
  return [...new Map(items.map((item) => [JSON.stringify(item), item])).values()];
}
