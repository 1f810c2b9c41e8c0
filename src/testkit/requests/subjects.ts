import type { Api } from '../../wire/kafka/apis.ts';
import { type Fields, type Infer, type Message, ZERO_UUID } from '../../wire/kafka/schema/index.ts';
import { inVersions } from '../../wire/kafka/schema/version-range.ts';
import { type Level, type Names, type Role, requestField, responseField, shapeOf } from './shapes.ts';

/** A decoded request or answer, or a part of one. */
export type Struct = Readonly<Record<string, unknown>>;

/** What one item of a request is about, with all that the lists around it say. */
export interface Subject {
  readonly topic?: string;
  readonly partition?: number;
  readonly group?: string;
  readonly transactionalId?: string;
  /** Roles of which the request asks for all there are. */
  readonly open?: readonly Role[];
}

/** A request with what it takes to read it. */
export interface DecodedRequest {
  readonly api: Api;
  readonly version: number;
  readonly request: Struct;
  topicName(topicId: string): string | undefined;
}

export const TOPIC_RESOURCE = 2;
const GROUP_RESOURCE = 32;
const TRANSACTION_KEY = 1;

/** For who knows of which message it is. */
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

/** `outer` with what an item of a request, or an entry of an answer, adds. */
export function subjectOf(
  asked: DecodedRequest,
  outer: Subject,
  names: Names,
  item: unknown,
  at = requestField,
): Subject {
  const subject: Record<string, unknown> = { ...outer };
  for (const [name, place] of Object.entries(names)) {
    const value = fieldOf(item, at(place));
    if (name === 'topic') {
      const id = typeof item === 'object' ? fieldOf(item, 'topicId') : undefined;
      const isNamed = typeof value === 'string' && value !== '' && value !== id;
      if (isNamed) subject.topic = value;
      else if (typeof id === 'string' && id !== ZERO_UUID) subject.topic = asked.topicName(id) ?? id;
    } else if (value === null || value === undefined || value === '' || name === 'user') {
      // Nothing that a fault could choose.
    } else if (name === 'key') {
      subject[asked.request.keyType === TRANSACTION_KEY ? 'transactionalId' : 'group'] = value;
    } else if (name === 'resource') {
      const type = fieldOf(item, 'resourceType');
      if (type === TOPIC_RESOURCE) subject.topic = value;
      if (type === GROUP_RESOURCE) subject.group = value;
    } else subject[name] = value;
  }
  return subject;
}

/** What the request says outside of its lists. */
export function wholeSubjectOf(asked: DecodedRequest): Subject {
  const usual = subjectOf(asked, {}, { group: 'groupId', transactionalId: 'transactionalId' }, asked.request);
  return subjectOf(asked, usual, shapeOf(asked.api.name).names ?? {}, asked.request);
}

/** One for each innermost item; one for the whole where there is none. */
export function subjectsOf(asked: DecodedRequest): Subject[] {
  const { lists = false } = shapeOf(asked.api.name);
  const below = (level: Level, parent: unknown, outer: Subject): Subject[] => {
    const items = fieldOf(parent, level.asked);
    const isOpen = items === null || items === undefined || isAllOfFirstMetadata(asked);
    if (lists && isOpen) return [{ ...outer, open: rolesOf(level) }];
    return itemsOf(parent, level.asked).flatMap((item) => {
      const subject = subjectOf(asked, outer, level.names, item);
      const inner = level.inner === undefined ? [] : below(level.inner, item, subject);
      return inner.length > 0 ? inner : [subject];
    });
  };
  const whole = wholeSubjectOf(asked);
  const subjects = levelsOf(asked).flatMap((level) => below(level, asked.request, whole));
  return subjects.length > 0 ? subjects : [whole];
}

/** Likewise of an answer: that to a Fetch within a session has partitions that the request does not name. */
export function responseSubjectsOf(asked: DecodedRequest, response: Struct): Subject[] {
  const below = (level: Level, parent: unknown, outer: Subject): Subject[] =>
    itemsOf(parent, level.answered).flatMap((entry) => {
      const subject = subjectOf(asked, outer, level.names, entry, responseField);
      const inner = level.inner === undefined ? [] : below(level.inner, entry, subject);
      return inner.length > 0 ? inner : [subject];
    });
  return levelsOf(asked).flatMap((level) => below(responseLevel(level), response, wholeSubjectOf(asked)));
}

export function responseLevel(level: Level): Level {
  return level.answered === '' && level.inner !== undefined ? level.inner : level;
}

/** Version 0 cannot say null. */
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

/** What a level and those within it tell apart. */
export function rolesOf(level: Level | undefined): Role[] {
  return level === undefined ? [] : [...rolesIn(level.names), ...rolesOf(level.inner)];
}

/** What requests of an API can be chosen by, in any version. */
export function rolesOfApi({ name, request: { fields } }: Api): ReadonlySet<Role> {
  const { names = {}, levels = [] } = shapeOf(name);
  const roles = new Set([...rolesIn(names), ...levels.flatMap(rolesOf)]);
  if ('groupId' in fields) roles.add('group');
  if ('transactionalId' in fields) roles.add('transactionalId');
  return roles;
}
