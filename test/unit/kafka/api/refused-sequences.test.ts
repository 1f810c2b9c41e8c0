import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type ProduceDependencies, produceHandler } from '../../../../src/kafka/api/00-produce.ts';
import type { RequestContext } from '../../../../src/kafka/api/common/handler.ts';
import { failedAppend } from '../../../../src/kafka/replica/failed-append.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import type { ProduceResponse } from '../../../../src/wire/kafka/messages/00-produce.ts';
import type { Infer } from '../../../../src/wire/kafka/schema/index.ts';
import { testBatch } from '../../../support/kafka/log-batches.ts';

const { NONE, NOT_LEADER_OR_FOLLOWER, NOT_ENOUGH_REPLICAS } = ErrorCode;
const NOT_WRITABLE = ['unknown', 'without a replica', 'a follower', 'below min.insync.replicas'] as const;

/** A Produce handler whose log accepts any sequence. */
class Broker {
  state: (typeof NOT_WRITABLE)[number] | 'writable' = 'unknown';
  knowsProducer = false;
  private readonly produce = produceHandler({
    metadata: {
      image: { topic: () => this.topic(), topicById: () => this.topic(), partition: () => undefined },
    },
    gate: {},
    replicas: {
      lookup: () => this.replica(),
      append: (_: unknown, appends: unknown[]) => appends.map(() => failedAppend(this.appendError())),
    },
  } as unknown as ProduceDependencies);

  send(
    baseSequence: number,
    { apiVersion = 9, id = 1, receivedMs = 0, index = 0, producerId = 1n, producerEpoch = 0 } = {},
  ): number | undefined {
    const records = testBatch({ producerId, producerEpoch, baseSequence });
    const topicData = [{ name: 't', topicId: 'id', partitionData: [{ index, records }] }];
    const context = { apiVersion, connection: { id }, receivedMs } as RequestContext;
    const response = this.produce.handle({ transactionalId: null, acks: -1, topicData }, context);
    return (response as Infer<typeof ProduceResponse>).responses[0]?.partitionResponses[0]?.errorCode;
  }

  private topic(): object | undefined {
    return this.state === 'unknown' ? undefined : { name: 't', partitions: new Map([{}, {}].entries()) };
  }

  private replica(): object {
    if (this.state === 'unknown' || this.state === 'without a replica')
      return { error: NOT_LEADER_OR_FOLLOWER };
    const leadership = this.state === 'a follower' ? undefined : { isUnderMinIsr: this.state !== 'writable' };
    return { leadership, localLog: { hasProducer: () => this.knowsProducer }, isOfTopic: () => true };
  }

  private appendError(): ErrorCode {
    if (this.state === 'writable') return NONE;
    return this.state === 'below min.insync.replicas' ? NOT_ENOUGH_REPLICAS : NOT_LEADER_OR_FOLLOWER;
  }
}

function afterRefusal(sequence = 0): Broker {
  const broker = new Broker();
  broker.send(sequence);
  broker.state = 'writable';
  return broker;
}

describe("an idempotent producer's refused batch", () => {
  for (const state of NOT_WRITABLE) {
    for (const apiVersion of [9, 13]) {
      it(`is not overtaken after the partition was ${state}, in version ${apiVersion}`, () => {
        const broker = new Broker();
        const send = (sequence: number): number | undefined => broker.send(sequence, { apiVersion });
        broker.state = state;
        const error = send(0);
        assert.notEqual(error, NONE);
        assert.equal(send(1), error);
        broker.state = 'writable';
        assert.deepEqual([2, 1].map(send), [NOT_LEADER_OR_FOLLOWER, NOT_LEADER_OR_FOLLOWER]);
        assert.deepEqual([0, 1, 2].map(send), [NONE, NONE, NONE]);
      });
    }
  }

  it('is not overtaken when the sequence continues in a recreated topic', () => {
    const broker = afterRefusal(40);
    assert.deepEqual(
      [41, 40, 41].map((sequence) => broker.send(sequence)),
      [NOT_LEADER_OR_FOLLOWER, NONE, NONE],
    );
  });

  it('delays no other connection, partition, producer or epoch', () => {
    for (const other of [{ id: 2 }, { index: 1 }, { producerId: 2n }, { producerEpoch: 1 }])
      assert.equal(afterRefusal().send(1, other), NONE);
  });

  it('delays nothing once the log has it from another leader', () => {
    const broker = afterRefusal();
    broker.knowsProducer = true;
    assert.equal(broker.send(1), NONE);
  });

  it('is forgotten after 5 s', () => {
    const broker = afterRefusal();
    assert.equal(broker.send(1, { receivedMs: 4999 }), NOT_LEADER_OR_FOLLOWER);
    assert.equal(broker.send(1, { receivedMs: 5000 }), NONE);
  });

  it('is forgotten after 10,000 later refusals', () => {
    const broker = new Broker();
    for (let id = 0; id <= 10_000; id++) broker.send(0, { id });
    broker.state = 'writable';
    assert.deepEqual(
      [0, 1].map((id) => broker.send(1, { id })),
      [NONE, NOT_LEADER_OR_FOLLOWER],
    );
  });
});
