import type { Api } from '../../wire/kafka/apis.ts';
import { type Fields, type Infer, type Message, ZERO_UUID } from '../../wire/kafka/schema/index.ts';
import { inVersions } from '../../wire/kafka/schema/version-range.ts';
import { type Level, type Names, type Role, requestField, responseField, shapeOf } from './shapes.ts';

/** A decoded request or response, or part of one. */
export type Struct = Readonly<Record<string, unknown>>;

/** The resources that one request item refers to, including those of its enclosing lists. */
export interface Subject {
  readonly topic?: string;
  readonly partition?: number;
  readonly group?: string;
  readonly transactionalId?: string;
  /** Roles for which the request asks for everything, such as all topics. */
  readonly open?: readonly Role[];
}

/** A request with the context needed to interpret it. */
export interface DecodedRequest {
  readonly api: Api;
  readonly version: number;
  readonly request: Struct;
  topicName(topicId: string): string | undefined;
}

export const TOPIC_RESOURCE = 2;
const GROUP_RESOURCE = 32;
const TRANSACTION_KEY = 1;

/** Casts a struct whose message type the caller knows. */
export const decodedAs = <M extends Message>(struct: Struct): Infer<M> => struct as Infer<M>;

export const fieldOf = (item: unknown, name: string): unknown =>
  name === '.' ? item : (item as Struct)[name];

export function itemsOf(parent: unknown, name: string): readonly unknown[] {
  const items = fieldOf(parent, name);
  return Array.isArray(items) ? items : [];
}

export function hasField(fields: Fields, name: string, version: number): boolean {
  const field = fields[name];
  return field !== undefined && inVersions(field.versions, version);
}

export function levelsOf({ api, version }: Pick<DecodedRequest, 'api' | 'version'>): readonly Level[] {
  return (shapeOf(api.name).levels ?? []).filter(({ asked }) => hasField(api.request.fields, asked, version));
}

/** Returns `outer` extended with the names in a request item or response entry. */
export function subjectOf(
  requested: DecodedRequest,
  outer: Subject,
  names: Names,
  item: unknown,
  at: typeof requestField = requestField,
): Subject {
  const subject: Record<string, unknown> = { ...outer };
  for (const [name, place] of Object.entries(names)) {
    const value = fieldOf(item, at(place));
    if (name === 'topic') {
      const id = typeof item === 'object' ? fieldOf(item, 'topicId') : undefined;
      const isNamed = typeof value === 'string' && value !== '' && value !== id;
      if (isNamed) subject.topic = value;
      else if (typeof id === 'string' && id !== ZERO_UUID) subject.topic = requested.topicName(id) ?? id;
    } else if (value === null || value === undefined || value === '' || name === 'user') {
      // A fault cannot select by this field.
    } else if (name === 'key') {
      subject[requested.request.keyType === TRANSACTION_KEY ? 'transactionalId' : 'group'] = value;
    } else if (name === 'resource') {
      const type = fieldOf(item, 'resourceType');
      if (type === TOPIC_RESOURCE) subject.topic = value;
      if (type === GROUP_RESOURCE) subject.group = value;
    } else subject[name] = value;
  }
  return subject;
}

/** Returns the subject given by the request's top-level fields. */
export function wholeSubjectOf(requested: DecodedRequest): Subject {
  const usual = subjectOf(
    requested,
    {},
    { group: 'groupId', transactionalId: 'transactionalId' },
    requested.request,
  );
  return subjectOf(requested, usual, shapeOf(requested.api.name).names ?? {}, requested.request);
}

/** Returns one subject per innermost item, or the top-level subject if there are no items. */
export function subjectsOf(requested: DecodedRequest): Subject[] {
  const { lists = false } = shapeOf(requested.api.name);
  const below = (level: Level, parent: unknown, outer: Subject): Subject[] => {
    const items = fieldOf(parent, level.asked);
    const isOpen = items === null || items === undefined || isAllOfFirstMetadata(requested);
    if (lists && isOpen) return [{ ...outer, open: rolesOf(level) }];
    return itemsOf(parent, level.asked).flatMap((item) => {
      const subject = subjectOf(requested, outer, level.names, item);
      const inner = level.inner === undefined ? [] : below(level.inner, item, subject);
      return inner.length > 0 ? inner : [subject];
    });
  };
  const whole = wholeSubjectOf(requested);
  const subjects = levelsOf(requested).flatMap((level) => below(level, requested.request, whole));
  return subjects.length > 0 ? subjects : [whole];
}

/**
 * Like {@link subjectsOf}, for a response. An incremental Fetch response has partitions that the request
 * omits.
 */
export function responseSubjectsOf(requested: DecodedRequest, response: Struct): Subject[] {
  const below = (level: Level, parent: unknown, outer: Subject): Subject[] =>
    itemsOf(parent, level.answered).flatMap((entry) => {
      const subject = subjectOf(requested, outer, level.names, entry, responseField);
      const inner = level.inner === undefined ? [] : below(level.inner, entry, subject);
      return inner.length > 0 ? inner : [subject];
    });
  return levelsOf(requested).flatMap((level) =>
    below(responseLevel(level), response, wholeSubjectOf(requested)),
  );
}

export function responseLevel(level: Level): Level {
  return level.answered === '' && level.inner !== undefined ? level.inner : level;
}

/** Version 0 has no null list, so an empty list means all topics. */
function isAllOfFirstMetadata({ api, version, request }: DecodedRequest): boolean {
  return api.name === 'Metadata' && version === 0 && itemsOf(request, 'topics').length === 0;
}

function rolesIn(names: Names): Role[] {
  return Object.keys(names).flatMap((name): Role[] => {
    if (name === 'key') return ['group', 'transactionalId'];
    if (name === 'resource') return ['topic', 'group'];
    return name === 'user' ? [] : [name as Role];
  });
}

/** Returns the roles of a level and its nested levels. */
export function rolesOf(level: Level | undefined): Role[] {
  return level === undefined ? [] : [...rolesIn(level.names), ...rolesOf(level.inner)];
}

/** Returns the roles by which an API's requests can be filtered, in any version. */
export function rolesOfApi({ name, request: { fields } }: Api): ReadonlySet<Role> {
  const { names = {}, levels = [] } = shapeOf(name);
  const roles = new Set([...rolesIn(names), ...levels.flatMap(rolesOf)]);
  if ('groupId' in fields) roles.add('group');
  if ('transactionalId' in fields) roles.add('transactionalId');
  return roles;
}
