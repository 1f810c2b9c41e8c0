import { ApiKey, type ApiName } from '../../wire/kafka/apis.ts';
import { ErrorCode, errorOf } from '../../wire/kafka/errors.ts';
import { defaultOf } from '../../wire/kafka/schema/defaults.ts';
import type { Fields } from '../../wire/kafka/schema/index.ts';
import { inVersions } from '../../wire/kafka/schema/version-range.ts';
import { fitsSubject, type RequestFilter, rolesIn } from '../requests/request-filter.ts';
import { type Level, requestField, responseField, shapeOf } from '../requests/shapes.ts';
import {
  type DecodedRequest,
  fieldOf,
  hasField,
  itemsOf,
  levelsOf,
  responseLevel,
  rolesOf,
  type Struct,
  type Subject,
  subjectOf,
  subjectsOf,
  wholeSubjectOf,
} from '../requests/subjects.ts';
import { OF_FETCH_SESSIONS } from './fetch-sessions.ts';

const ERROR_FIELDS = ['errorCode', 'partitionErrorCode'];

/** Fields that are -1 in an error response, although their schema default is 0. */
const UNKNOWN_NUMBERS: ReadonlySet<string> = new Set([
  'baseOffset',
  'highWatermark',
  'lowWatermark',
  'committedOffset',
  'startOffset',
  'nodeId',
  'port',
  'leaderId',
  'leaderEpoch',
  'producerEpoch',
  'issueTimestampMs',
  'expiryTimestampMs',
  'maxTimestampMs',
]);

/** Fields that are null in an error response, in versions where they are nullable. */
const UNKNOWN_VALUES: ReadonlySet<string> = new Set(['protocolName', 'entries']);

/** Before the listed version, a broker returns an older error code instead (`KafkaApis`, 3.9). */
const OLDER_NAMES: readonly (readonly [ApiName, since: number, code: number, older: number])[] = [
  ['Fetch', 6, ErrorCode.KAFKA_STORAGE_ERROR, ErrorCode.NOT_LEADER_OR_FOLLOWER],
  ['ListOffsets', 5, ErrorCode.OFFSET_NOT_AVAILABLE, ErrorCode.LEADER_NOT_AVAILABLE],
  ['Metadata', 6, ErrorCode.LISTENER_NOT_FOUND, ErrorCode.LEADER_NOT_AVAILABLE],
  ['InitProducerId', 4, ErrorCode.PRODUCER_FENCED, ErrorCode.INVALID_PRODUCER_EPOCH],
  ['AddPartitionsToTxn', 2, ErrorCode.PRODUCER_FENCED, ErrorCode.INVALID_PRODUCER_EPOCH],
  ['AddOffsetsToTxn', 2, ErrorCode.PRODUCER_FENCED, ErrorCode.INVALID_PRODUCER_EPOCH],
  ['EndTxn', 2, ErrorCode.PRODUCER_FENCED, ErrorCode.INVALID_PRODUCER_EPOCH],
  ['TxnOffsetCommit', 2, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, ErrorCode.COORDINATOR_NOT_AVAILABLE],
];

/**
 * Builds an error response for the part of a request that a filter selects. Like `getErrorResponse` in
 * Apache's request classes (3.9), it uses the outermost error field that covers no more than the selection.
 * As on a real broker, Fetch errors go on the partitions, and LeaderAndIsr and StopReplica errors only at the
 * top level.
 */
export class ErrorResponse {
  readonly #decoded: DecodedRequest;
  readonly #filter: RequestFilter;
  readonly #code: number;
  readonly #levels: readonly Level[];
  readonly #whole: Subject;

  constructor(requested: DecodedRequest, filter: RequestFilter, code: number) {
    this.#decoded = requested;
    this.#filter = filter;
    const renamed = OLDER_NAMES.find(
      ([api, since, newer]) => newer === code && api === requested.api.name && requested.version < since,
    );
    this.#code = renamed?.[3] ?? code;
    this.#levels = levelsOf(requested);
    this.#whole = wholeSubjectOf(requested);
  }

  /** Whether the error applies to the whole request, regardless of the broker's response. */
  get isOfWhole(): boolean {
    const { api } = this.#decoded;
    if (!this.#hasError(api.response.fields)) return false;
    if (api.key === ApiKey.Fetch) return OF_FETCH_SESSIONS.has(this.#code);
    // Clients read no other error at the top level of Metadata 13 (KIP-1102).
    if (api.key === ApiKey.Metadata) return this.#code === ErrorCode.REBOOTSTRAP_REQUIRED;
    return !this.#levels.some((level) => this.#isNarrowedIn(level));
  }

  /**
   * Whether the response has a field for the error. It may not if the request is empty, such as a
   * brokers-only Metadata.
   */
  get hasPlace(): boolean {
    const { request } = this.#decoded;
    if (this.isOfWhole || this.#levels.length === 0) return true;
    if (this.#levels.some((level) => itemsOf(request, level.asked).length > 0)) return true;
    return subjectsOf(this.#decoded).some(({ open }) => open !== undefined);
  }

  /** Returns the part of the request that the broker must still handle, or undefined if none remains. */
  rest(): Struct | undefined {
    const { api, request } = this.#decoded;
    if (this.isOfWhole) return undefined;
    if (this.#overwrites) return request;
    const lists = this.#levels.map(
      (level) => [level.asked, this.#spared(level, request, this.#whole)] as const,
    );
    if (lists.some(([, items]) => items.length > 0)) return { ...request, ...Object.fromEntries(lists) };
    // The response must still list the brokers, and in version 0 an empty topic list means all topics.
    return api.key === ApiKey.Metadata ? { ...request, allowAutoTopicCreation: false } : undefined;
  }

  /** Merges the error with the broker's response for the unselected items. */
  response(served?: Struct): Struct {
    const { api, request } = this.#decoded;
    const { fields } = api.response;
    const { tellsItemsToo } = shapeOf(api.name);
    const { isOfWhole } = this;
    const response = isOfWhole || served === undefined ? this.#blank(fields, isOfWhole) : { ...served };
    if (isOfWhole && !tellsItemsToo) return { ...response, ...this.#knownVersions() };
    // Early versions have an error field only per directory, and the request names no directories.
    if (api.key === ApiKey.DescribeLogDirs)
      response.results = [this.#blank(fieldsWithin(fields, 'results'), true)];
    for (const level of this.#levels) {
      const { answered } = responseLevel(level);
      if (this.#overwrites && !isOfWhole) {
        response[answered] = this.#overwritten(level, fields, response, this.#whole);
        continue;
      }
      const refused = this.#refused(level, fields, request, this.#whole);
      response[answered] = this.#merged(responseLevel(level), itemsOf(response, answered), refused);
    }
    return response;
  }

  /**
   * Whether to forward the full request and overwrite the response. Not done for a Metadata request that
   * could auto-create the selected topic.
   */
  get #overwrites(): boolean {
    const { api, request } = this.#decoded;
    if (api.key === ApiKey.Metadata)
      return itemsOf(request, 'topics').length === 0 || this.#filter.partition !== undefined;
    return shapeOf(api.name).lists === true;
  }

  /** An UNSUPPORTED_VERSION response lists the versions that the client can retry with (KIP-511). */
  #knownVersions(): Struct {
    const { key, request } = this.#decoded.api;
    if (key !== ApiKey.ApiVersions || this.#code !== ErrorCode.UNSUPPORTED_VERSION) return {};
    return { apiKeys: [{ apiKey: key, minVersion: 0, maxVersion: request.versions.max }] };
  }

  #hasError(fields: Fields): boolean {
    return ERROR_FIELDS.some((name) => hasField(fields, name, this.#decoded.version));
  }

  #isNarrowedIn(level: Level | undefined): boolean {
    return rolesOf(level).some((role) => rolesIn(this.#filter).includes(role));
  }

  /** Whether the error goes on the entries of this level instead of their nested entries. */
  #takesError(level: Level, fields: Fields): boolean {
    return level.inner === undefined || (this.#hasError(fields) && !this.#isNarrowedIn(level.inner));
  }

  #spared(level: Level, parent: unknown, outer: Subject): unknown[] {
    return itemsOf(parent, level.asked).flatMap((item) => {
      const subject = subjectOf(this.#decoded, outer, level.names, item);
      // A Metadata request has no partitions. Only the response does.
      if (level.inner === undefined || this.#decoded.api.key === ApiKey.Metadata)
        return fitsSubject(this.#filter, subject) ? [] : [item];
      const inner = this.#spared(level.inner, item, subject);
      return inner.length === 0 ? [] : [{ ...(item as Struct), [level.inner.asked]: inner }];
    });
  }

  /** Builds error entries for the selected request items. */
  #refused(level: Level, outerFields: Fields, parent: unknown, outer: Subject): Struct[] {
    const { inner } = level;
    const items = itemsOf(parent, level.asked);
    if (level.answered === '' && inner !== undefined) {
      return items.flatMap((item) => this.#refused(inner, outerFields, item, outer));
    }
    const fields = fieldsWithin(outerFields, level.answered);
    return items.flatMap((item) => {
      const subject = subjectOf(this.#decoded, outer, level.names, item);
      const names = this.#namesOf(level, fields, item, requestField);
      if (inner === undefined || this.#takesError(level, fields)) {
        return fitsSubject(this.#filter, subject) ? [{ ...this.#blank(fields, true), ...names }] : [];
      }
      const entries = this.#refused(inner, fields, item, subject);
      return entries.length === 0
        ? []
        : [{ ...this.#blank(fields, false), ...names, [inner.answered]: entries }];
    });
  }

  /** Returns the broker's entries with the selected ones replaced by errors. */
  #overwritten(level: Level, outerFields: Fields, parent: unknown, outer: Subject): unknown[] {
    const { inner } = level;
    const fields = fieldsWithin(outerFields, level.answered);
    return itemsOf(parent, level.answered).map((entry) => {
      const subject = subjectOf(this.#decoded, outer, level.names, entry, responseField);
      if (inner !== undefined && !this.#takesError(level, fields)) {
        return { ...(entry as Struct), [inner.answered]: this.#overwritten(inner, fields, entry, subject) };
      }
      if (!fitsSubject(this.#filter, subject)) return entry;
      return { ...this.#blank(fields, true), ...this.#namesOf(level, fields, entry, responseField) };
    });
  }

  /** Merges the lists. An error entry replaces the broker's entry for the same item. */
  #merged(level: Level, served: readonly unknown[], refused: readonly unknown[]): unknown[] {
    const { inner, names } = level;
    const isNamed = Object.keys(names).length > 0;
    // Unnamed entries are matched by position, so either all or none are selected.
    if (!isNamed && inner === undefined) return [...refused];
    const keyOf = (entry: unknown) =>
      JSON.stringify([
        subjectOf(this.#decoded, {}, names, entry, responseField),
        ...['user', 'resourceName', ...level.repeats].map((name) => String(fieldOf(entry, name))),
      ]);
    const entries = [...served];
    const places = new Map(entries.map((entry, place) => [keyOf(entry), place]));
    for (const entry of refused) {
      const place = places.get(keyOf(entry)) ?? entries.length;
      places.set(keyOf(entry), place);
      const known = entries[place];
      const within = inner === undefined ? [] : itemsOf(entry, inner.answered);
      if (inner === undefined || known === undefined || within.length === 0) entries[place] = entry;
      else {
        const merged = this.#merged(inner, itemsOf(known, inner.answered), within);
        entries[place] = { ...(known as Struct), [inner.answered]: merged };
      }
    }
    return entries;
  }

  #namesOf(level: Level, fields: Fields, item: unknown, at: typeof requestField): Struct {
    const places = [...Object.values(level.names), ...level.repeats];
    if (typeof item === 'object') places.push('topicId');
    const names: Record<string, unknown> = {};
    for (const place of places) {
      const value = fieldOf(item, at(place));
      const name = responseField(place);
      if (value !== undefined && hasField(fields, name, this.#decoded.version)) names[name] = value;
    }
    return names;
  }

  /** Builds a struct of default values, optionally with the error. */
  #blank(fields: Fields, hasError: boolean): Record<string, unknown> {
    const { version } = this.#decoded;
    const struct: Record<string, unknown> = {};
    for (const [name, field] of Object.entries(fields)) {
      const { type, options } = field;
      if (!inVersions(field.versions, version) || options.tag !== undefined) continue;
      const mayBeNull = inVersions(options.nullable ?? 'none', version);
      const { shared, make } = defaultOf(field);
      if (ERROR_FIELDS.includes(name)) struct[name] = hasError ? this.#code : ErrorCode.NONE;
      else if (name === 'errorMessage') struct[name] = hasError ? errorOf(this.#code).text : null;
      else if (UNKNOWN_NUMBERS.has(name)) struct[name] = -1;
      else if (UNKNOWN_VALUES.has(name) && mayBeNull) struct[name] = null;
      else if (make === undefined) struct[name] = shared;
      else
        struct[name] =
          typeof type === 'object' && type.kind === 'struct' ? this.#blank(type.fields, false) : [];
    }
    return struct;
  }
}

function fieldsWithin(fields: Fields, list: string): Fields {
  const type = fields[list]?.type;
  const of = typeof type === 'object' && type.kind === 'array' ? type.of : undefined;
  return typeof of === 'object' ? of.fields : {};
}
