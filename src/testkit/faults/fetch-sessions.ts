import { getOrPut } from '../../base/get-or-put.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import type { ShareFetchRequest } from '../../wire/kafka/messages/78-share-fetch.ts';
import { decodedAs, type Struct } from '../requests/subjects.ts';
import type { KafkaEffect } from './fault-registry.ts';

/*
 * Within a session a request names only the partitions of which something has changed, so a fault could not tell whether it is
 * about the partition that it waits for. Here they are made to name all.
 */

const FINAL_EPOCH = -1;

/** The only errors that a Fetch is answered with as a whole; clients look for all others at the partitions. */
export const OF_FETCH_SESSIONS: ReadonlySet<number> = new Set([
  ErrorCode.FETCH_SESSION_ID_NOT_FOUND,
  ErrorCode.INVALID_FETCH_SESSION_EPOCH,
  ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR,
]);

export const isAboutSession = (effect: KafkaEffect): boolean =>
  effect.kind === 'error' && OF_FETCH_SESSIONS.has(effect.code);

/** What a broker answers whose cache has dropped the session: every client then asks in full. */
export const NO_SUCH_SESSION: Struct = { errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND, responses: [] };

export const isWithinSession = (fetch: Struct): boolean => (fetch.sessionEpoch as number) > 0;

/** Served as by a broker that has no room for one more session. */
export const withoutSession = (fetch: Struct): Struct => ({ ...fetch, sessionEpoch: FINAL_EPOCH });

const asShareFetch = decodedAs<typeof ShareFetchRequest>;

/** The partitions of the share sessions of one connection. Those cannot be done without, for they hold the locks of records. */
export class ShareSessions {
  /** Member -> id of topic -> partitions. */
  readonly #sessions = new Map<string, Map<string, Set<number>>>();

  /** Notes what a request changes, and gives it with every partition of its session, which means the same. */
  inFull(given: Struct): Struct {
    const request = asShareFetch(given);
    const member = JSON.stringify([request.groupId, request.memberId]);
    if (request.shareSessionEpoch <= 0) this.#sessions.delete(member);
    if (request.shareSessionEpoch === FINAL_EPOCH) return given;
    const session = getOrPut(this.#sessions, member, () => new Map<string, Set<number>>());
    for (const { topicId, partitions } of request.topics) {
      for (const { partitionIndex } of partitions)
        getOrPut(session, topicId, () => new Set()).add(partitionIndex);
    }
    for (const { topicId, partitions } of request.forgottenTopicsData) {
      for (const partition of partitions) session.get(topicId)?.delete(partition);
    }
    // A request that renews locks fetches nothing.
    if (request.isRenewAck) return given;
    const topics = [...session].flatMap(([topicId, all]) => {
      const named = request.topics
        .filter((topic) => topic.topicId === topicId)
        .flatMap((topic) => topic.partitions);
      const silent = [...all]
        .filter((index) => !named.some(({ partitionIndex }) => partitionIndex === index))
        .map((partitionIndex) => ({ partitionIndex, partitionMaxBytes: 0, acknowledgementBatches: [] }));
      return named.length + silent.length === 0 ? [] : [{ topicId, partitions: [...named, ...silent] }];
    });
    return { ...request, topics };
  }
}

/** `rest` of a ShareFetch, which has the broker leave out for once what only `whole` names. */
export function forgettingOthers(whole: Struct, rest: Struct): Struct {
  const [all, kept] = [asShareFetch(whole), asShareFetch(rest)];
  if (all.shareSessionEpoch <= 0) return rest;
  const forgotten = all.topics.map(({ topicId, partitions }) => {
    const served = kept.topics.find((topic) => topic.topicId === topicId)?.partitions ?? [];
    return {
      topicId,
      partitions: partitions.filter((each) => !served.includes(each)).map((each) => each.partitionIndex),
    };
  });
  return { ...rest, forgottenTopicsData: [...all.forgottenTopicsData, ...forgotten] };
}
