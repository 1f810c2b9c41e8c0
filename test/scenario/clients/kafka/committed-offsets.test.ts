import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Cluster } from '../../../../src/clients/kafka/cluster/cluster.ts';
import { Consumer } from '../../../../src/clients/kafka/consumer/consumer.ts';
import { CommittedOffsets } from '../../../../src/clients/kafka/consumer/group/committed-offsets.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import {
  OffsetCommitRequest,
  OffsetCommitResponse,
} from '../../../../src/wire/kafka/messages/08-offset-commit.ts';
import {
  OffsetFetchRequest,
  OffsetFetchResponse,
} from '../../../../src/wire/kafka/messages/09-offset-fetch.ts';
import { BrokerSimulation } from '../../../support/kafka/broker-simulation.ts';
import { ScriptedBrokers } from '../../../support/kafka/scripted-brokers.ts';

const MEMBER = { groupId: 'g', memberId: 'm', generationId: 4, groupInstanceId: null };
const NOBODY = { ...MEMBER, memberId: '', generationId: -1 };

describe('offsets that a consumer commits', () => {
  // An empty group accepts commits without a member id, which would overwrite offsets that an operator has
  // set in the meantime.
  it("carry the member's identity, even if it is evicted at that moment", async () => {
    const brokers = new ScriptedBrokers();
    const committers: [memberId: string, generation: number][] = [];
    brokers.on(OffsetCommitRequest, OffsetCommitResponse, (request) => {
      committers.push([request.memberId, request.generationIdOrMemberEpoch]);
      return { topics: [] };
    });
    await brokers.sim.run(async () => {
      await brokers.listen();
      const { env } = brokers.sim.host('client');
      const cluster = new Cluster(env, { bootstrapServers: brokers.bootstrapServers });
      let identity = MEMBER;
      const offsets = new CommittedOffsets({
        cluster,
        groupId: 'g',
        hasEpochs: false,
        identity: () => identity,
        settled: async () => {
          const member = identity;
          identity = NOBODY;
          return member;
        },
        refused: () => undefined,
      });
      const offset = { topic: 'orders', partition: 0, offset: 7, isValid: () => true };
      await offsets.commit(new Map([['orders-0', offset]]));
      cluster.close();
    });
    assert.deepEqual(committers, [['m', 4]]);
  });
});

it('a member that reads by a stream is warned once that its transactions are not fenced', async () => {
  const servers = new BrokerSimulation(5, {
    'offsets.topic.replication.factor': '1',
    'offsets.topic.num.partitions': '1',
  });
  const { sim } = servers;
  await servers.run(async () => {
    await using consumer = new Consumer(sim.host('client').env, {
      bootstrapServers: 'broker:9092',
      groupId: 'g',
      enableAutoCommit: false,
    });
    const warnings = (): number => {
      consumer.groupMetadata();
      return sim.logLines.filter(({ text }) => text.includes('with stream()')).length;
    };
    consumer.subscribe('orders');
    await consumer.poll({ timeoutMs: 5000 });
    assert.equal(warnings(), 0);
    consumer.stream().read();
    assert.deepEqual([warnings(), warnings()], [1, 1]);
  });
});

it('offsets of an open transaction are waited for, also with read_uncommitted', async () => {
  const brokers = new ScriptedBrokers();
  let asked = 0;
  brokers.on(OffsetFetchRequest, OffsetFetchResponse, ({ requireStable }) => {
    const isOpen = ++asked < 3;
    const errorCode = isOpen && requireStable ? ErrorCode.UNSTABLE_OFFSET_COMMIT : ErrorCode.NONE;
    const partitions = [{ partitionIndex: 0, committedOffset: isOpen ? 3 : 7, metadata: '', errorCode }];
    return { groups: [{ groupId: 'g', topics: [{ name: 'orders', partitions }] }] };
  });
  await brokers.sim.run(async () => {
    await brokers.listen();
    const { sim, bootstrapServers } = brokers;
    await using consumer = new Consumer(sim.host('client').env, { bootstrapServers, groupId: 'g' });
    const [found] = await consumer.committed([{ topic: 'orders', partition: 0 }]);
    assert.equal(found?.offset, 7);
  });
});
