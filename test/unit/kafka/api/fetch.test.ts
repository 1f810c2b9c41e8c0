import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fetchHandler } from '../../../../src/kafka/api/01-fetch.ts';
import { MetadataCache } from '../../../../src/kafka/metadata/metadata-cache.ts';
import { type FetchParams, failedFetch } from '../../../../src/kafka/replica/fetch.ts';
import { FetchSessions } from '../../../../src/kafka/replica/fetch-session.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import type { FetchResponse } from '../../../../src/wire/kafka/messages/01-fetch.ts';
import type { Infer } from '../../../../src/wire/kafka/schema/index.ts';
import { requestContext } from '../../../support/kafka/call-handler.ts';
import { logEnv } from '../../../support/kafka/log-env.ts';
import { state } from '../../../support/kafka/replica-bed.ts';
import { fake, itEach } from '../../../support/kafka/rule-tables.ts';

interface Fetcher {
  apiVersion?: number;
  replicaId?: number;
  replicaEpoch?: number;
  rackId?: string;
  principal?: string;
  clientHost?: string;
}

const TOPICS = ['a', 'b', 'c', 'd'];
const EMPTY = { ...failedFetch(ErrorCode.NONE), highWatermark: 0 };

/** A session with one idle partition in each topic, except that `changedTopic` cannot be watched. */
async function idleSession(changedTopic?: string) {
  const env = logEnv();
  const metadata = new MetadataCache();
  metadata.apply({
    topicIds: new Map(TOPICS.map((topic) => [topic, topic])),
    partitions: TOPICS.map((topic) => ({ ...state({ topic, topicId: topic }), offlineReplicas: [] })),
  });
  const sessions = new FetchSessions({ ...env, slots: 1, evictionMs: 1000 });
  const denied = new Set<unknown>();
  const allows = (...asked: unknown[]) => !asked.some((each) => denied.has(each));
  const authorizer = { revision: 0, allows, allowsSome: allows };
  const watches = new Map<string, () => void>();
  const last: { topics?: string[]; params?: FetchParams } = {};
  const handler = fetchHandler({
    env,
    metadata,
    sessions,
    maxBytes: 100,
    settingsFor: () => assert.fail(),
    replicas: {
      clock: env.clock,
      counts: fake({ fetched() {} }),
      fetch(params, requests) {
        last.params = params;
        last.topics = requests.map(({ topicPartition }) => topicPartition.topic);
        return requests.map(() => EMPTY);
      },
      watchIdle({ request }, onChange) {
        if (request.topicPartition.topic === changedTopic) return undefined;
        watches.set(request.topicPartition.topic, onChange);
        return { cancel() {}, confirm: () => true };
      },
    },
  });
  let [sessionId, sessionEpoch] = [0, 0];
  async function fetch({
    apiVersion = 15,
    replicaId = -1,
    replicaEpoch = -1,
    rackId = '',
    ...from
  }: Fetcher = {}) {
    env.time.advance(250);
    const partitions = [{ partition: 0, fetchOffset: 0 }];
    const topics = sessionEpoch === 0 ? TOPICS.map((topicId) => ({ topicId, partitions })) : [];
    const response = (await handler.handle(
      {
        sessionId,
        sessionEpoch: sessionEpoch++,
        replicaState: { replicaId, replicaEpoch },
        rackId,
        minBytes: 1,
        maxBytes: 100,
        topics,
        forgottenTopicsData: [],
      },
      requestContext({ apiVersion, authorizer }, from),
    )) as Infer<typeof FetchResponse>;
    sessionId = response.sessionId;
    return response.responses.map(({ topicId, partitions }) => [topicId, partitions[0]?.errorCode]);
  }
  await fetch();
  await fetch();
  return { fetch, last, metadata, authorizer, denied, watches, sessions };
}

describe('a fetch of idle partitions', () => {
  itEach(
    async (change: Fetcher | 'metadata') => {
      const { fetch, last, metadata } = await idleSession();
      if (change === 'metadata') metadata.apply({});
      await fetch(change === 'metadata' ? {} : change);
      return last.topics;
    },
    [
      ['reads only one while nothing changes', {}, ['a']],
      ['reads all after new metadata', 'metadata', TOPICS],
      ['reads all for another principal', { principal: 'User:other' }, TOPICS],
      ['reads all for another host', { clientHost: 'other' }, TOPICS],
      ['reads all in another version', { apiVersion: 16 }, TOPICS],
      ['reads all for another replica', { replicaId: 2 }, TOPICS],
      ['reads all in another broker epoch', { replicaEpoch: 2 }, TOPICS],
      ['reads all for another rack', { rackId: 'other' }, TOPICS],
    ],
  );

  it('also reads a partition that changed before it could be watched', async () => {
    const { fetch, last } = await idleSession('d');
    await fetch();
    assert.deepEqual(last.topics, ['d', 'a']);
  });

  it('reports the revoked ACL of one topic among many after 250 ms', async () => {
    const { fetch, authorizer, denied } = await idleSession();
    denied.add('d');
    authorizer.revision += 1;
    assert.deepEqual(await fetch(), [['d', ErrorCode.TOPIC_AUTHORIZATION_FAILED]]);
  });

  it('stops waiting when one that it has left out changes', async ({ mock }) => {
    const { fetch, last, watches } = await idleSession();
    await fetch();
    const endWait = mock.fn();
    last.params?.onWait?.(endWait);
    assert.equal(endWait.mock.callCount(), 0);
    watches.get('d')?.();
    assert.equal(endWait.mock.callCount(), 1);
  });
});

it("only a follower's fetch session is privileged, including that of broker 0", async ({ mock }) => {
  const { fetch, sessions } = await idleSession();
  const begin = mock.method(sessions, 'begin').mock;
  for (const replicaId of [-1, 0]) await fetch({ replicaId });
  assert.deepEqual(
    begin.calls.map((call) => call.arguments[0].privileged),
    [false, true],
  );
});
