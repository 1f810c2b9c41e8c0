import * as v from 'valibot';
import { membersOf } from '../../base/json-members.ts';
import { isInternalTopic } from '../../wire/kafka/topic-name.ts';
import type { ExpectedRecord, NewRecord, TestRecord } from '../cluster/records.ts';
import type { Routes } from './cluster-pool.ts';
import { TOPIC_OPTIONS } from './cluster-request.ts';
import { asWritten, content, decodeContent, exactlyExpected, memberText } from './content.ts';
import { integer, mapOf, optionalInteger, route, within } from './route.ts';

const TOPIC = '/clusters/:cluster/topics/:topic';

const text = v.nullable(v.string());
const HEADER_VALUE = v.union([text, v.strictObject({ $base64: v.string() })]);
const RECORD_FIELDS = {
  key: v.exactOptional(content),
  headers: v.exactOptional(mapOf(HEADER_VALUE)),
  addedHeaders: v.exactOptional(
    v.pipe(
      v.array(v.strictObject({ key: v.string(), value: HEADER_VALUE })),
      v.description('They follow `headers`, and their keys may repeat'),
    ),
  ),
  partition: optionalInteger,
  timestamp: optionalInteger,
};
const NEW_RECORD = v.union([v.string(), v.strictObject({ value: content, ...RECORD_FIELDS })]);
const EXPECTED_RECORD = v.union([
  v.string(),
  v.strictObject({ value: v.exactOptional(content), offset: optionalInteger, ...RECORD_FIELDS }),
]);
const RECORD = v.object({
  partition: integer,
  offset: integer,
  timestamp: integer,
  key: text,
  value: text,
  headers: mapOf(text),
  raw: v.pipe(
    v.object({ key: text, value: text, headers: v.array(v.object({ key: v.string(), value: text })) }),
    v.description("The key, the value and the headers' values in base64"),
  ),
});
const isolationLevel = v.exactOptional(v.picklist(['read_committed', 'read_uncommitted']));
const ASSERTION_OPTIONS = { partial: v.exactOptional(v.boolean()), isolationLevel, within };

function decodeRecord(given: v.InferOutput<typeof EXPECTED_RECORD>): ExpectedRecord {
  if (typeof given === 'string') return { value: given };
  // Valibot takes an empty array for an object, which would match every record.
  if (Array.isArray(given)) throw new TypeError('a record is a string or an object, not a list');
  const decodeAll = (fields: object): object =>
    Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, decodeContent(value)]));
  const { headers, addedHeaders, ...fields } = given;
  return {
    ...decodeAll(fields),
    ...(headers && { headers: decodeAll(headers) }),
    ...(addedHeaders && { addedHeaders: addedHeaders.map(decodeAll) }),
  } as ExpectedRecord;
}

function decodeNewRecords(records: v.InferOutput<typeof NEW_RECORD>[], bodyText: string): NewRecord[] {
  const sources = [...membersOf(memberText(bodyText.trim(), 'records'))];
  return records.map((record, index) => {
    if (typeof record === 'string') return { value: record };
    const exact = { ...record };
    for (const field of ['key', 'value'] as const)
      if (field in record) exact[field] = asWritten(record[field], sources[index]?.text ?? '', field);
    return decodeRecord(exact) as NewRecord;
  });
}

function encodeRecord({ raw, ...record }: TestRecord): v.InferOutput<typeof RECORD> {
  const base64 = (bytes: Buffer | null): string | null => bytes?.toString('base64') ?? null;
  const headers = raw.headers.map(({ key, value }) => ({ key, value: base64(value) }));
  return { ...record, raw: { key: base64(raw.key), value: base64(raw.value), headers } };
}

export const TOPIC_ROUTES: Routes = {
  'GET /clusters/:cluster/topics': route(
    { summary: 'List the topics, except internal ones', gives: { topics: v.array(v.string()) } },
    ({ cluster }) => {
      const names = [...cluster.image.topics()].map(({ name }) => name);
      return { topics: names.filter((name) => !isInternalTopic(name)).sort() };
    },
  ),
  [`GET ${TOPIC}`]: route(
    {
      summary: 'Get the leader of each partition',
      gives: { exists: v.boolean(), leaders: v.array(v.nullable(integer)) },
    },
    ({ cluster, name }) => {
      const topic = cluster.topic(name);
      const length = cluster.image.topic(name)?.partitions.size ?? 0;
      return {
        exists: topic.exists,
        leaders: Array.from({ length }, (_, each) => topic.leaderOf(each) ?? null),
      };
    },
  ),
  [`DELETE ${TOPIC}`]: route({ summary: 'Delete the topic' }, ({ cluster, name }) =>
    cluster.topic(name).delete(),
  ),
  [`POST ${TOPIC}/create`]: route(
    { summary: 'Create the topic', takes: TOPIC_OPTIONS },
    ({ cluster, name }, options) => cluster.topic(name).create(options),
  ),
  [`POST ${TOPIC}/produce`]: route(
    {
      summary: 'Produce records in order',
      takes: { records: v.array(NEW_RECORD) },
      gives: { records: v.array(v.object({ partition: integer, offset: integer })) },
    },
    async ({ cluster, name, bodyText }, { records }) => {
      const written = await cluster.topic(name).produce(decodeNewRecords(records, bodyText));
      return { records: written.map(({ partition, offset }) => ({ partition, offset })) };
    },
  ),
  [`POST ${TOPIC}/read`]: route(
    { summary: 'Read all records', takes: { isolationLevel }, gives: { records: v.array(RECORD) } },
    async ({ cluster, name }, options) => ({
      records: (await cluster.topic(name).read(options)).map(encodeRecord),
    }),
  ),
  [`POST ${TOPIC}/should-have`]: route(
    {
      summary: 'Wait until the topic has exactly these records, or this many',
      takes: { expected: v.union([integer, v.array(EXPECTED_RECORD)]), ...ASSERTION_OPTIONS },
      gives: { records: v.array(RECORD) },
    },
    async ({ cluster, name, bodyText }, { expected, ...options }) => {
      const wanted =
        typeof expected === 'number'
          ? expected
          : exactlyExpected<typeof expected>(bodyText).map(decodeRecord);
      return { records: (await cluster.topic(name).shouldHave(wanted, options)).map(encodeRecord) };
    },
  ),
  [`POST ${TOPIC}/should-contain`]: route(
    {
      summary: 'Wait until the topic has this record, among any others',
      takes: { expected: EXPECTED_RECORD, ...ASSERTION_OPTIONS },
      gives: { record: RECORD },
    },
    async ({ cluster, name, bodyText }, { expected, ...options }) => {
      const wanted = decodeRecord(exactlyExpected<typeof expected>(bodyText));
      const found = await cluster.topic(name).shouldContain(wanted, { partial: true, ...options });
      return { record: encodeRecord(found) };
    },
  ),
  [`POST ${TOPIC}/move-leader`]: route(
    {
      summary: "Make another in-sync replica a partition's leader",
      takes: { partition: integer, to: optionalInteger },
      gives: { leader: integer },
    },
    async ({ cluster, name }, { partition, to }) => ({
      leader: await cluster.topic(name).moveLeader(partition, to),
    }),
  ),
};
