import { getOrPut } from '../../base/collections.ts';
import { ConcurrencyLimiter, mapConcurrently } from '../../base/concurrency-limiter.ts';
import { shortened } from '../../base/text.ts';
import type { Env } from '../../env/env.ts';
import {
  type Acl,
  type AclEntry,
  CLUSTER_NAME,
  concrete,
  PATTERN_TYPES,
  RESOURCE_TYPES,
  type ResourcePattern,
} from '../../wire/kafka/acl.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import { type AclStore, type StoredAcls, TooManyAclsError } from '../zk/acl-store.ts';
import { LANES } from '../zk/change-follower.ts';
import { ZooKeeperError } from '../zk/port.ts';
import { aclPath } from '../zk/znodes/acl.ts';
import { type AclFilter, matchesEntry, matchesEveryEntry } from './acl-filter.ts';
import type { AclMirror } from './acl-mirror.ts';

/** The reason that an ACL change failed. */
export interface AclFailure {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string;
}

export interface DeletedAcl {
  readonly acl: Acl;
  readonly failure: AclFailure | undefined;
}

export interface AclAdminDependencies {
  readonly env: Pick<Env, 'timers' | 'random' | 'log'>;
  readonly store: AclStore;
  readonly mirror: AclMirror;
  /** Whether prefixed ACLs are allowed; brokers before 2.0 would not see them. */
  readonly takesPrefixes: boolean;
  /** As in Apache Kafka 4.3, a malformed principal fails only its own ACL, with INVALID_REQUEST. */
  readonly hasKafka4Rules?: boolean;
}

/** Computes a znode's new entries; undefined leaves it unchanged. */
type Change = (stored: StoredAcls) => readonly AclEntry[] | AclFailure | undefined;

/** Retries after a conflicting write by another broker, as in `AclAuthorizer.updateResourceAcls` (3.9). */
const MAX_RETRIES = 10;
const BACKOFF_MS = 100;
const JITTER_MS = 50;

const invalid = (errorMessage: string): AclFailure => ({
  errorCode: ErrorCode.INVALID_REQUEST,
  errorMessage,
});
/** Apache returns the same error code, without a message. */
const failed = (errorMessage: string): AclFailure => ({
  errorCode: ErrorCode.UNKNOWN_SERVER_ERROR,
  errorMessage,
});

/**
 * Lists, adds and removes ACLs. A change applies on this broker before the response, and on the others
 * shortly after.
 */
export class AclAdmin {
  readonly #parts: AclAdminDependencies;
  /** Serializes this broker's changes, so that they do not conflict with each other. */
  readonly #turn = new ConcurrencyLimiter(1);

  constructor(deps: AclAdminDependencies) {
    this.#parts = deps;
  }

  describe(filter: AclFilter): { pattern: ResourcePattern; entries: AclEntry[] }[] {
    return Array.from(this.#parts.mirror.table.matching(filter), ({ pattern, entries }) => ({
      pattern,
      entries: entries.filter((entry) => matchesEntry(filter, entry)),
    })).filter(({ entries }) => entries.length > 0);
  }

  /** Returns the failure, if any, for each ACL. The ACLs of one pattern succeed or fail together. */
  async create(acls: readonly Acl[]): Promise<(AclFailure | undefined)[]> {
    const failures = acls.map((acl) => this.#mistakeIn(acl));
    const byPath = new Map<string, { pattern: ResourcePattern; entries: AclEntry[]; places: number[] }>();
    for (const [place, { resourceType, resourceName, patternType, ...entry }] of acls.entries()) {
      if (failures[place] !== undefined) continue;
      const pattern = { resourceType, resourceName, patternType };
      const { entries, places } = getOrPut(byPath, aclPath(pattern), () => ({
        pattern,
        entries: [],
        places: [],
      }));
      entries.push(entry);
      places.push(place);
    }
    await this.#turn.run(() =>
      mapConcurrently([...byPath.values()], LANES, async ({ pattern, entries, places }) => {
        const failure = await this.#update(pattern, (stored) => withAdded(stored, entries));
        for (const place of places) failures[place] = failure;
      }),
    );
    return failures;
  }

  /** Returns the ACLs that each filter removed. An ACL that matches several filters counts for the first. */
  delete(filters: readonly AclFilter[]): Promise<DeletedAcl[][]> {
    return this.#turn.run(async () => {
      const byPath = new Map<string, { pattern: ResourcePattern; meant: Deletion[] }>();
      const deletions = filters.map((filter): Deletion => ({ filter, deleted: [] }));
      for (const deletion of deletions) {
        for (const pattern of this.#patternsOf(deletion.filter))
          getOrPut(byPath, aclPath(pattern), () => ({ pattern, meant: [] })).meant.push(deletion);
      }
      await mapConcurrently([...byPath.values()], LANES, ({ pattern, meant }) =>
        this.#deleteFrom(pattern, meant),
      );
      return deletions.map(({ deleted }) => deleted);
    });
  }

  async #deleteFrom(pattern: ResourcePattern, meant: readonly Deletion[]): Promise<void> {
    // Accumulated over all attempts: one whose response was lost may have taken effect.
    const gone = new Map<string, { entry: AclEntry; by: Deletion }>();
    const failure = await this.#update(pattern, ({ entries, damage }) => {
      if (damage !== undefined)
        return meant.some(({ filter }) => isAllOfOne(filter, pattern)) ? [] : undefined;
      const kept = entries.filter((entry) => {
        const by = meant.find(({ filter }) => matchesEntry(filter, entry));
        if (by !== undefined) gone.set(entryKey(entry), { entry, by });
        return by === undefined;
      });
      return kept.length < entries.length ? kept : undefined;
    });
    for (const { entry, by } of gone.values()) by.deleted.push({ acl: { ...pattern, ...entry }, failure });
  }

  /** A filter that names a pattern finds it even if it is not cached yet. */
  #patternsOf(filter: AclFilter): ResourcePattern[] {
    const { resourceName } = filter;
    const resourceType = concrete(RESOURCE_TYPES).find((type) => type === filter.resourceType);
    if (resourceType === undefined || resourceName === null || filter.patternType === 'MATCH')
      return Array.from(this.#parts.mirror.table.matching(filter), ({ pattern }) => pattern);
    return concrete(PATTERN_TYPES)
      .filter((patternType) => filter.patternType === 'ANY' || filter.patternType === patternType)
      .map((patternType) => ({ resourceType, resourceName, patternType }));
  }

  #mistakeIn({ resourceType, resourceName, patternType, principal }: Acl): AclFailure | undefined {
    if (this.#parts.hasKafka4Rules && !principal.includes(':')) return invalid(principalAdvice(principal));
    if (resourceType === 'CLUSTER' && resourceName !== CLUSTER_NAME)
      return invalid(`The only valid name for the CLUSTER resource is ${CLUSTER_NAME}`);
    if (resourceName === '') return invalid('Invalid empty resource name');
    if (resourceName.includes('/'))
      return invalid(
        'Failed to create ACL: a resource name cannot contain /, because it is used as the name of a znode',
      );
    if (patternType === 'PREFIXED' && !this.#parts.takesPrefixes)
      return invalid('Failed to create ACL: prefixes need an inter.broker.protocol.version of 2.0 or later');
    return undefined;
  }

  async #update(pattern: ResourcePattern, change: Change): Promise<AclFailure | undefined> {
    const { env, mirror } = this.#parts;
    try {
      for (let retries = 0; retries <= MAX_RETRIES; retries++) {
        const stored = await mirror.refresh(pattern);
        const wanted = change(stored);
        if (wanted !== undefined && 'errorCode' in wanted) return wanted;
        if (await this.#write(pattern, wanted, stored)) return undefined;
        const pauseMs = BACKOFF_MS + env.random.below(JITTER_MS);
        await new Promise<void>((resolve) => void env.timers.after(pauseMs, resolve));
      }
      return failed('The ACLs of this resource are being changed concurrently: try again.');
    } catch (error) {
      if (!(error instanceof ZooKeeperError || error instanceof TooManyAclsError)) throw error;
      return failed(shortened(error.message));
    }
  }

  /** Returns false on a version conflict. */
  async #write(
    pattern: ResourcePattern,
    entries: readonly AclEntry[] | undefined,
    { version, damage }: StoredAcls,
  ): Promise<boolean> {
    const { env, store, mirror } = this.#parts;
    if (entries === undefined) {
      if (version === undefined) return store.isAbsent(pattern);
      return damage !== undefined || store.isAt(pattern, version);
    }
    if (!(await store.write(pattern, entries, version))) return false;
    await mirror.refresh(pattern);
    env.log.info('changed ACLs', { znode: shortened(aclPath(pattern)), entries: entries.length });
    return true;
  }
}

interface Deletion {
  readonly filter: AclFilter;
  readonly deleted: DeletedAcl[];
}

function entryKey({ principal, host, operation, permissionType }: AclEntry): string {
  return JSON.stringify([principal, host, operation, permissionType]);
}

function principalAdvice(principal: string): string {
  return `A principal must be TYPE:NAME, such as User:${shortened(principal)}`;
}

function withAdded({ entries, damage }: StoredAcls, added: readonly AclEntry[]): ReturnType<Change> {
  if (damage !== undefined)
    return failed(
      `${shortened(damage)}. Remove all ACLs of this resource first. Until you add them again, other matching ACLs or allow.everyone.if.no.acl.found can grant access.`,
    );
  const odd = added.find(({ principal }) => !principal.includes(':'));
  if (odd !== undefined) return failed(principalAdvice(odd.principal));
  const all = new Map(entries.map((entry) => [entryKey(entry), entry]));
  const sizeBefore = all.size;
  for (const entry of added) all.set(entryKey(entry), entry);
  return all.size > sizeBefore ? [...all.values()] : undefined;
}

/**
 * Whether the filter matches all ACLs of exactly this resource, which is required to remove an unreadable
 * znode.
 */
function isAllOfOne(filter: AclFilter, { resourceName }: ResourcePattern): boolean {
  return filter.resourceName === resourceName && matchesEveryEntry(filter);
}
