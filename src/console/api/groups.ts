import * as v from 'valibot';
import { change, type Failure, read } from './call.ts';
import { listed, type Paged, whole, wireName, wireText } from './lists.ts';
import { topicName } from './topics.ts';

export interface GroupRow {
  readonly id: string;
  /** `classic`, `consumer`, `share`, `streams`, or what members of another protocol call it, such as `connect`. */
  readonly kind: string;
  readonly state: string;
  /** Null, here and below, for what is not known. */
  readonly members: number | null;
  readonly topics: number | null;
  readonly lag: number | null;
  /** Why it is not. */
  readonly failure: Failure | null;
}

export interface PositionRow {
  readonly topic: string;
  readonly partition: number;
  /** Committed; of a share group, its start. */
  readonly offset: number | null;
  readonly end: number | null;
  readonly lag: number | null;
  /** The client ids of the first few members that read it. */
  readonly readers: readonly string[];
}

export interface MemberRow {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly host: string;
  readonly partitions: number;
  /** The first hundred of them. */
  readonly assignment: readonly { readonly topic: string; readonly partition: number }[];
}

export interface GroupDetails extends GroupRow {
  readonly assignor: string;
  readonly coordinator: number | null;
  /** The first thousand. */
  readonly topicNames: readonly string[];
  readonly positions: Paged<PositionRow>;
  readonly memberRows: Paged<MemberRow>;
  readonly lagHistory: readonly { readonly atMs: number; readonly value: number }[];
}

export interface ResetRow {
  readonly topic: string;
  readonly partition: number;
  readonly before: number | null;
  readonly after: number;
  readonly lagBefore: number | null;
  readonly lagAfter: number;
}

export const MAX_RESET_PARTITIONS = 20_000;

/** Old consumers commit under the empty one. */
const id = wireText;
const offset = whole(0, Number.MAX_SAFE_INTEGER);
const partition = whole(0, 2 ** 31 - 1);

export const groupCalls = {
  /** With `topic`, those that read it, and their lag in it alone. */
  groups: read(v.strictObject({ ...listed, topic: v.optional(topicName) })).gives<
    Paged<GroupRow> & { readonly failure: Failure | null }
  >(),
  group: read(v.strictObject({ id, ...listed })).gives<GroupDetails>(),
  previewReset: read(
    v.strictObject({
      id,
      /** Without one, all partitions of the group. */
      topic: v.optional(topicName),
      partitions: v.optional(v.pipe(v.array(partition), v.nonEmpty(), v.maxLength(MAX_RESET_PARTITIONS))),
      target: v.variant('to', [
        v.strictObject({ to: v.picklist(['earliest', 'latest']) }),
        v.strictObject({ to: v.picklist(['time', 'offset']), value: offset }),
        v.strictObject({ to: v.literal('shift'), value: v.pipe(v.number(), v.safeInteger()) }),
      ]),
    }),
  ).gives<readonly ResetRow[]>(),
  /** Takes the rows of a preview. */
  resetGroup: change(
    v.strictObject({
      id,
      rows: v.pipe(
        v.array(v.object({ topic: wireName, partition, before: v.nullable(offset), after: offset })),
        v.nonEmpty(),
        v.maxLength(MAX_RESET_PARTITIONS),
      ),
    }),
  ).gives(),
  deleteGroup: change(v.strictObject({ id })).gives(),
  deleteGroupOffsets: change(v.strictObject({ id, topic: topicName })).gives(),
};
