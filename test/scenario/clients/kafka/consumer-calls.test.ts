import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Admin } from '../../../../src/clients/kafka/admin/admin.ts';
import { ApiKey } from '../../../../src/wire/kafka/apis.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { HandlerWorld, numbered } from './handler-world.ts';

describe('a consumer', () => {
  it('delivers all committed records when it is paused behind an aborted transaction', () =>
    HandlerWorld.tell(async (world) => {
      const producer = world.producer({ transactionalId: 'x' });
      const send = (value: string) => producer.send({ topic: 'in', partition: 0, value });
      await producer.initTransactions();
      producer.beginTransaction();
      await send('aborted');
      await producer.abortTransaction();
      for (const value of numbered('v', 4)) await producer.transaction(() => send(value));
      await world.sleep(100);
      const consumer = world.member('a', { maxPollRecords: 2 });
      const records = await consumer.poll();
      consumer.pause(consumer.assignment(), { resumeAfter: 200 });
      records.push(...(await consumer.poll({ timeoutMs: 3000 })));
      assert.deepEqual(
        records.map(({ value }) => value),
        numbered('v', 4),
      );
    }));

  it('gives up a partition that the coordinator takes back while onAssigned runs', () =>
    HandlerWorld.tell(async (world) => {
      let delayMs = 0;
      const join = (name: string, onAssigned = async () => {}) => {
        const consumer = world.member(name, { groupProtocol: 'consumer', rebalanceListener: { onAssigned } });
        void consumer.poll();
        return consumer;
      };
      const a = join('a', () => world.sleep(delayMs));
      const b = join('b');
      await world.until(() => a.assignment().length === 1 && b.assignment().length === 1);
      delayMs = 15_000;
      await b.close();
      await world.until(() => a.assignment().length === 2);
      delayMs = 0;
      const c = join('c');
      await world.until(() => c.assignment().length === 1);
      assert.equal(a.assignment().length, 1);
    }));

  it('retries many failing partitions together', () =>
    HandlerWorld.tell(async (world) => {
      let requests = 0;
      const partitions = Array.from({ length: 40 }, (_, partition) => ({ topic: 'wide', partition }));
      await world.servers.createTopic(
        'wide',
        partitions.map(() => [1]),
      );
      world.servers.interceptors.push(async (_request, { apiKey }, next) => {
        const response = await next();
        if (apiKey !== ApiKey.OffsetFetch) return response;
        requests++;
        return {
          groups: [{ groupId: 'group', errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, topics: [] }],
        };
      });
      const consumer = world.member('a', { retryBackoffMs: 100, retryBackoffMaxMs: 100 });
      await consumer.unsubscribe();
      consumer.assign(partitions);
      await consumer.poll({ timeoutMs: 3000 });
      assert.ok(requests > 10 && requests < 40, `${requests} requests`);
    }));

  it('keeps a subscription that follows an unsubscribe that was not awaited', () =>
    HandlerWorld.tell(async (world) => {
      await world.send(['first']);
      const consumer = world.member();
      await consumer.poll();
      await consumer.commit();
      void consumer.unsubscribe();
      assert.throws(() => consumer.assign([]), /unsubscribe is in progress/);
      consumer.subscribe('in');
      await world.send(['second']);
      assert.equal((await consumer.poll({ timeoutMs: 5000 }))[0]?.value, 'second');
    }));

  it('calls onRevoked once when it unsubscribes during a rebalance', () =>
    HandlerWorld.tell(async (world) => {
      let revocations = 0;
      const onRevoked = () => world.sleep(100 * ++revocations);
      const consumer = world.member('a', { rebalanceListener: { onRevoked } });
      await consumer.poll({ timeoutMs: 500 });
      consumer.enforceRebalance();
      await Promise.all([consumer.poll({ timeoutMs: 1000 }), consumer.unsubscribe()]);
      assert.deepEqual([revocations, consumer.assignment()], [1, []]);
    }));

  it('calls no handler for a partition whose onRevoked is running', () =>
    HandlerWorld.tell(async (world) => {
      await world.send(['first', 'second']);
      const rebalanceListener = { onRevoked: () => world.sleep(1000) };
      const consumer = world.member('a', { maxPollRecords: 1, rebalanceListener });
      await consumer.poll();
      const left = consumer.unsubscribe();
      await world.sleep(100);
      let calls = 0;
      void consumer.run(() => calls++);
      await left;
      await consumer.stop();
      assert.equal(calls, 0);
    }));

  it('joins with a later read once the group accepts its assignor', () =>
    HandlerWorld.tell(async (world) => {
      const other = world.member('a', { partitionAssignors: ['sticky'] });
      await other.poll({ timeoutMs: 500 });
      const consumer = world.member('b');
      await assert.rejects(consumer.poll(), { code: 'INCONSISTENT_GROUP_PROTOCOL' });
      await other.close();
      await consumer.poll({ timeoutMs: 1000 });
      assert.equal(consumer.assignment().length, 2);
    }));

  it('keeps its partitions when its generation is an epoch of a group of both protocols', () =>
    HandlerWorld.tell(async (world) => {
      let losses = 0;
      const classic = world.member('a', {
        partitionAssignors: ['cooperative-sticky'],
        rebalanceListener: { onLost: () => void losses++ },
      });
      await classic.poll({ timeoutMs: 500 });
      const before = classic.groupMetadata().generationId;
      for (const name of ['b', 'c']) void world.member(name, { groupProtocol: 'consumer' }).poll();
      await classic.poll({ timeoutMs: 15_000 });
      assert.ok(classic.groupMetadata().generationId > before + 1);
      assert.equal(losses, 0);
    }));

  it('completes commits that were not awaited before it gives up their partitions', () =>
    HandlerWorld.tell(async (world) => {
      await world.send(['a', 'b']);
      const consumer = world.member('a', { enableAutoCommit: false });
      await consumer.poll();
      const commit = (offset: number) => consumer.commit([{ topic: 'in', partition: 0, offset }]);
      const first = commit(1);
      await world.sleep(0);
      await Promise.all([first, commit(2), consumer.close()]);
      assert.equal(await world.committed(), 2);
    }));

  it('does not replace a queued commit with the auto-commit of close()', () =>
    HandlerWorld.tell(async (world) => {
      await world.send(['a', 'b']);
      const consumer = world.member('a', { autoCommitIntervalMs: 60_000 });
      assert.equal((await consumer.poll()).length, 2);
      await Promise.all([consumer.commit(), consumer.close()]);
      assert.equal(await world.committed(), 2);
    }));

  it('does not auto-commit an older offset while a commit is in flight', () =>
    HandlerWorld.tell(async (world) => {
      const consumer = world.member('a', { autoCommitIntervalMs: 1, maxPollRecords: 1 });
      await world.send(['a', 'b']);
      await consumer.poll();
      await consumer.poll();
      await consumer.commit([{ topic: 'in', partition: 0, offset: 2, metadata: 'explicit' }]);
      await world.sleep(1000);
      const [stored] = await consumer.committed([{ topic: 'in', partition: 0 }]);
      assert.deepEqual([stored?.offset, stored?.metadata], [2, 'explicit']);
    }));

  for (const [rule, offset, next, expected] of [
    ['keeps a commit beyond the delivered records', 5, 'nothing', 5],
    ['replaces such a commit after a seek', 5, 'seek', 1],
    ['replaces such a commit after more records are processed', 5, 'poll', 3],
    ['keeps a commit before the processed records', 0, 'nothing', 0],
    ['keeps that earlier commit after more records are processed', 0, 'poll', 0],
    ['replaces that earlier commit after a seek', 0, 'seek', 1],
    ['advances from a commit of the delivered records', 2, 'poll', 3],
  ] as const)
    it(`has an auto-commit that ${rule}`, () =>
      HandlerWorld.tell(async (world) => {
        await world.send(numbered('v', 6));
        const consumer = world.member('a', { autoCommitIntervalMs: 100, maxPollRecords: 1 });
        const place = { topic: 'in', partition: 0 };
        await consumer.poll();
        await consumer.poll();
        await consumer.commit([{ ...place, offset }]);
        if (next === 'seek') consumer.seek(place, 1);
        if (next === 'poll') for (let count = 0; count < 2; count++) await consumer.poll();
        // Longer than the interval at which unchanged offsets are committed again.
        await world.sleep(61_000);
        await consumer.close();
        assert.equal(await world.committed(), expected);
      }));

  it('auto-commits nothing after its first commit, before the processed records, has failed', () =>
    HandlerWorld.tell(async (world) => {
      await world.send(numbered('v', 3));
      const consumer = world.member('a', { autoCommitIntervalMs: 5000, maxPollRecords: 1 });
      for (let count = 0; count < 3; count++) await consumer.poll();
      const place = { topic: 'in', partition: 0 };
      await assert.rejects(consumer.commit([{ ...place, offset: 1, metadata: 'x'.repeat(5000) }]), {
        code: 'OFFSET_METADATA_TOO_LARGE',
      });
      await world.sleep(70_000);
      await consumer.close();
      await using admin = new Admin(world.sim.host('admin').env, { bootstrapServers: 'broker-1:9092' });
      assert.equal((await admin.listConsumerGroupOffsets(['group'])).get('group')?.get('in-0'), undefined);
    }));

  it('auto-commits the processed records on close() if the commit before it fails', () =>
    HandlerWorld.tell(async (world) => {
      await world.send(['a', 'b']);
      const consumer = world.member('a', { autoCommitIntervalMs: 60_000, maxPollRecords: 1 });
      await consumer.poll();
      await consumer.poll();
      const commit = consumer.commit([{ topic: 'in', partition: 0, offset: 2, metadata: 'x'.repeat(5000) }]);
      await Promise.all([assert.rejects(commit, { code: 'OFFSET_METADATA_TOO_LARGE' }), consumer.close()]);
      assert.equal(await world.committed(), 1);
    }));

  it('is not disconnected by a request that waits behind a long fetch', () =>
    HandlerWorld.tell(async (world) => {
      await world.send(['first']);
      const timing = { fetchMaxWaitMs: 3000, requestTimeoutMs: 500, metadataMaxAgeMs: 300 };
      const consumer = world.member('a', { fetchMinBytes: 10_000, ...timing });
      assert.equal((await consumer.poll({ timeoutMs: 15_000 })).length, 1);
    }));

  it('leads a rebalance without waiting for its own fetch', () =>
    HandlerWorld.tell(async (world) => {
      let assignments = 0;
      const rebalanceListener = { onAssigned: () => void assignments++ };
      const consumer = world.member('a', { fetchMaxWaitMs: 20_000, rebalanceListener });
      await consumer.poll({ timeoutMs: 500 });
      consumer.enforceRebalance();
      await consumer.poll({ timeoutMs: 500 });
      assert.equal(assignments, 2);
    }));
});
