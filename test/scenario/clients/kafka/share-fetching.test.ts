import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ApiKey } from '../../../../src/wire/kafka/apis.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { runShareScenario, TOPIC, take, type World } from '../../../support/kafka/share-consumer-world.ts';
import { runGroupReset } from '../../../support/streams/reset.ts';

/** The times of the requests of one type. With an error code, partition 0 fails with it. */
function watch({ cluster, sim }: World, key: number, errorCode?: number): number[] {
  const times: number[] = [];
  let topicId: string | undefined;
  cluster.interceptors.push((request, { apiKey }, next) => {
    if (apiKey !== key) return next();
    times.push(sim.nowMs);
    if (errorCode === undefined) return next();
    const asked = request as { topics: { topicId: string }[] };
    topicId ??= asked.topics[0]?.topicId;
    const currentLeader = { leaderId: -1, leaderEpoch: -1 };
    const partition = {
      partitionIndex: 0,
      errorCode,
      acknowledgeErrorCode: 0,
      currentLeader,
      records: Buffer.alloc(0),
      acquiredRecords: [],
    };
    return Promise.resolve(next({ ...asked, maxWaitMs: 0, topics: [] })).then((response) => ({
      ...(response as object),
      responses: [{ topicId, partitions: [partition] }],
    }));
  });
  return times;
}

describe('a share consumer with a long fetch wait', () => {
  it('returns a record in its first delivery when the fetch waits for longer than a lock lasts', async () => {
    await runShareScenario(async ({ append, member }) => {
      await append(0, 1);
      const records = await member({ fetchMinBytes: 65_536, fetchMaxWaitMs: 2500 }).poll({
        timeoutMs: 10_000,
      });
      assert.equal(records[0]?.deliveryCount, 1);
    });
  });

  it('commits and closes without waiting for the fetch', async () => {
    await runShareScenario(async ({ sim, append, member, results }) => {
      await append(0, 1);
      const consumer = member({ fetchMaxWaitMs: 100_000 });
      await take(consumer);
      await consumer.poll({ timeoutMs: 100 });
      const startMs = sim.nowMs;
      await consumer.commit();
      await consumer.close();
      assert.ok(sim.nowMs - startMs < 100);
      assert.deepEqual(results, [{ topic: TOPIC, partition: 0, offsets: [0], error: undefined }]);
    });
  });
});

describe('a share consumer that gets errors', () => {
  it('backs off and reports the cause when the state of its group is lost, until the offsets are reset', async () => {
    await runShareScenario(async (world) => {
      const { sim, append, member } = world;
      await append(0, 1);
      const first = member();
      await take(first);
      await first.close();
      await using admin = world.admin();
      await admin.deleteTopics(['__share_group_state']);
      await sim.advance(2000);
      const fetches = watch(world, ApiKey.ShareFetch);
      const second = member();
      await assert.rejects(second.poll({ timeoutMs: 12_000 }), /jobs-0: .*INVALID_REQUEST.* has no state/);
      assert.ok(fetches.length < 15, `${fetches.length} fetches`);
      assert.equal(
        sim.logLines.filter(({ text }) => text.includes('a share group cannot read a partition')).length,
        1,
      );
      await second.close();
      await admin.alterShareGroupOffsets('workers', [{ topic: TOPIC, partition: 0, startOffset: 0 }]);
      assert.equal((await take(member())).length, 1);
    });
  });

  for (const name of [
    'NOT_LEADER_OR_FOLLOWER',
    'UNKNOWN_LEADER_EPOCH',
    'TOPIC_AUTHORIZATION_FAILED',
  ] as const) {
    it(`backs off after ${name} for a partition`, async () => {
      await runShareScenario(async (world) => {
        const fetches = watch(world, ApiKey.ShareFetch, ErrorCode[name]);
        const consumer = world.member();
        for (const endMs = world.sim.nowMs + 3000; world.sim.nowMs < endMs && fetches.length < 10; )
          await consumer.poll({ timeoutMs: 50 }).catch((error) => assert.equal(error.code, name));
        assert.ok(fetches.length > 2 && fetches.length < 10, `${fetches.length} fetches`);
      });
    });
  }

  it('backs off before it repeats an acknowledgement', async () => {
    await runShareScenario(async (world) => {
      await world.append(0, 1);
      const consumer = world.member();
      await take(consumer);
      const times = watch(world, ApiKey.ShareAcknowledge, ErrorCode.COORDINATOR_NOT_AVAILABLE);
      assert.equal((await consumer.commit())[0]?.error?.code, 'COORDINATOR_NOT_AVAILABLE');
      assert.ok(Math.max(...times) - Math.min(...times) > 1000);
    });
  });

  it('does not repeat a renewal that was refused', async () => {
    await runShareScenario(async (world) => {
      await world.append(0, 4);
      const loop = world.member().records();
      await loop.next();
      const times = watch(world, ApiKey.ShareAcknowledge, ErrorCode.INVALID_RECORD_STATE);
      await world.sim.advance(3000);
      assert.equal(times.length, 1);
    });
  });
});

describe('a share consumer that changes its subscription', () => {
  for (const how of ['unsubscribe', 'subscribe'] as const) {
    it(`releases the records that wait, at ${how}`, async () => {
      await runShareScenario(async ({ cluster, witness, append, member }) => {
        await cluster.createTopic('other', [[1]]);
        await append(0, 4);
        const consumer = member({ maxPollRecords: 1 });
        await take(consumer);
        if (how === 'unsubscribe') await consumer.unsubscribe();
        consumer.subscribe('other');
        assert.deepEqual(await consumer.poll(), []);
        assert.deepEqual([witness.count('accepted'), witness.count('released')], [1, 3]);
        assert.deepEqual([...witness.deliveries.values()], [1, 1, 1, 1]);
      });
    });
  }

  it('releases the records that a fetch in flight brings', async () => {
    await runShareScenario(async ({ sim, witness, append, member }) => {
      const consumer = member({ fetchMaxWaitMs: 10_000 });
      await consumer.poll({ timeoutMs: 2000 });
      await consumer.unsubscribe();
      await append(0, 2);
      await sim.advance(100);
      assert.equal(witness.count('released'), 2);
    });
  });
});

describe('a share consumer with records in hand', () => {
  it('keeps an idle connection open for as long as their locks last', async () => {
    await runShareScenario(async ({ sim, append, member }) => {
      await append(0, 1);
      const consumer = member({ connectionsMaxIdleMs: 800 });
      await take(consumer);
      await sim.advance(1500);
      assert.equal((await consumer.commit())[0]?.error, undefined);
    });
  });
});

describe('a commit beside a poll', () => {
  it('does not accept the records that the poll has yet to return', async () => {
    await runShareScenario(async ({ witness, append, member }) => {
      await append(0, 4);
      const consumer = member({ maxPollRecords: 1 });
      await take(consumer);
      await Promise.all([consumer.poll(), consumer.commit()]);
      assert.equal(witness.count('accepted'), 1);
    });
  });
});

describe('a new share group', () => {
  for (const [start, records, count] of [
    ['latest', 2, 1],
    ['latest', 0, 0],
    ['earliest', 2, 0],
  ] as const) {
    it(`logs ${count} warnings with ${start} and ${records} existing records`, async () => {
      await runShareScenario(
        async ({ sim, append, member, warnings }) => {
          await append(0, records);
          for (const _ of ['first', 'restarted']) {
            await using consumer = member();
            await consumer.poll({ timeoutMs: 2000 });
          }
          assert.equal(warnings.length, count);
          for (const text of warnings)
            assert.match(text, /workers starts at the end of topic jobs.*share.auto.offset.reset/);
          if (records === 0) return;
          // The advised reset delivers skipped and acknowledged records alike.
          await runGroupReset(sim.host('admin').env, 'workers', { to: 'earliest' });
          assert.deepEqual(
            (await take(member())).map(({ value }) => value),
            ['0:0', '0:1'],
          );
        },
        { partitions: 2, settings: { 'streamkeeper.share.auto.offset.reset': start } },
      );
    });
  }

  it('names the setting that stands for autoOffsetReset', async () => {
    await runShareScenario(async ({ member }) => {
      assert.throws(
        () => member({ autoOffsetReset: 'earliest' } as never),
        /no option autoOffsetReset.*share.auto.offset.reset/,
      );
    });
  });
});
