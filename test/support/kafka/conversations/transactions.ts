import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { buildBatch } from '../../../../src/wire/kafka/records/builder.ts';
import type { Conversation } from '../conversation.ts';
import {
  AddOffsetsToTxn,
  AddPartitionsToTxn,
  DescribeTransactions,
  EndTxn,
  Fetch,
  FindCoordinator,
  InitProducerId,
  ListOffsets,
  ListTransactions,
  OffsetFetch,
  Produce,
  TxnOffsetCommit,
  WriteTxnMarkers,
} from '../pairs.ts';
import type { Talk } from '../talk.ts';
import { makeTopic, produceDraft, someRecords } from './common.ts';

const TIMEOUT_MS = 60_000;

export interface Producer {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

export const init = (transactionalId: string | null, more: object = {}) => ({
  transactionalId,
  transactionTimeoutMs: TIMEOUT_MS,
  ...more,
});

/** The first producer of a transactional id, once its coordinator is available. */
export async function begin(talk: Talk, transactionalId: string): Promise<Producer> {
  const key = { key: transactionalId, keyType: 1 };
  await talk.until(FindCoordinator, 2, key, ({ errorCode }) => errorCode === ErrorCode.NONE);
  let producer: Producer = { producerId: -1n, producerEpoch: -1 };
  await talk.until(InitProducerId, 4, init(transactionalId), ({ errorCode, ...identity }) => {
    producer = identity;
    return errorCode === ErrorCode.NONE;
  });
  return producer;
}

/** Waits until a transaction's markers have reached its partitions. */
export function isOver(talk: Talk, transactionalId: string): Promise<void> {
  return talk.until(
    DescribeTransactions,
    0,
    { transactionalIds: [transactionalId] },
    ({ transactionStates }) =>
      ['CompleteCommit', 'CompleteAbort', 'Empty'].includes(transactionStates[0]?.transactionState ?? ''),
  );
}

export const add = (transactionalId: string, { producerId, producerEpoch }: Producer, topics: object[]) => ({
  v3AndBelowTransactionalId: transactionalId,
  v3AndBelowProducerId: producerId,
  v3AndBelowProducerEpoch: producerEpoch,
  v3AndBelowTopics: topics as { name: string; partitions: number[] }[],
});

export const inTransaction = (
  topic: string,
  { producerId, producerEpoch }: Producer,
  baseSequence: number,
  partition = 0,
) => {
  const batch = buildBatch(someRecords(1), { producerId, producerEpoch, baseSequence, transactional: true });
  return { transactionalId: 'tx', ...produceDraft(topic, batch, { partition }) };
};

const TIMES = { mask: ['transactionStartTimeMs'] };

/** Which producers may write, and how they are reported. */
export const transactions: Conversation = {
  name: 'transactions',
  async hold(talk) {
    await makeTopic(talk, 'ledger', {}, 3);
    const ledger = (...partitions: number[]) => ({ name: 'ledger', partitions });
    const describe = (step: string, ...transactionalIds: string[]) =>
      talk.ask(step, DescribeTransactions, 0, { transactionalIds }, TIMES);
    const first = await begin(talk, 'tx');
    await talk.ask('no name', InitProducerId, 4, init(''));
    await talk.ask('no time', InitProducerId, 4, init('other', { transactionTimeoutMs: 0 }));
    await talk.ask('too much time', InitProducerId, 4, init('other', { transactionTimeoutMs: 900_001 }));
    await talk.ask('half an identity', InitProducerId, 4, init('tx', { producerId: first.producerId }));
    await describe('an empty one, none, and no name', 'tx', 'none', '');
    const next = await talk.ask('the next epoch', InitProducerId, 4, init('tx'));
    const second = { producerId: first.producerId, producerEpoch: next?.producerEpoch ?? -1 };
    for (const version of [0, 1, 2, 3])
      await talk.ask(
        `a fenced one adds ${version}`,
        AddPartitionsToTxn,
        version,
        add('tx', first, [ledger(0)]),
      );
    await talk.ask(
      'another id adds',
      AddPartitionsToTxn,
      3,
      add('tx', { ...second, producerId: 99n }, [ledger(0)]),
    );
    await talk.ask('nobody adds', AddPartitionsToTxn, 3, add('nobody', second, [ledger(0)]));
    await talk.ask('no name adds', AddPartitionsToTxn, 3, add('', second, [ledger(0)]));
    await talk.ask(
      'what is not there',
      AddPartitionsToTxn,
      3,
      add('tx', second, [ledger(0, 7), { name: 'nowhere', partitions: [0] }]),
    );
    await talk.ask('records before', Produce, 9, inTransaction('ledger', second, 0));
    await talk.ask('records before, for newer clients', Produce, 11, inTransaction('ledger', second, 0));
    await talk.ask('a partition', AddPartitionsToTxn, 3, add('tx', second, [ledger(0)]));
    await talk.ask('the same again', AddPartitionsToTxn, 3, add('tx', second, [ledger(0)]));
    await describe('under way', 'tx');
    await talk.ask('records', Produce, 9, inTransaction('ledger', second, 0));
    await talk.ask(
      'records of a partition that was not added',
      Produce,
      9,
      inTransaction('ledger', second, 0, 2),
    );
    await talk.ask('records without a name', Produce, 9, {
      ...inTransaction('ledger', second, 1),
      transactionalId: null,
    });
    await talk.ask('records of the fenced one', Produce, 9, inTransaction('ledger', first, 1), {
      without: ['errorMessage'],
    });
    const [own, other] = [inTransaction('ledger', second, 1), inTransaction('ledger', first, 0, 1)];
    const partitionData = [own, other].flatMap(({ topicData }) =>
      topicData.flatMap((topic) => topic.partitionData),
    );
    await talk.ask(
      'records of both at once',
      Produce,
      9,
      { ...own, topicData: [{ name: 'ledger', partitionData }] },
      { without: ['errorMessage'] },
    );
    const verify = (producer: Producer, ...partitions: number[]) => ({
      transactions: [
        { transactionalId: 'tx', ...producer, verifyOnly: true, topics: [ledger(...partitions)] },
      ],
    });
    await talk.ask('does it have them', AddPartitionsToTxn, 4, verify(second, 0, 1, 2));
    await talk.ask('does the fenced one', AddPartitionsToTxn, 4, verify(first, 0));
    const where = (timestamp: number, isolationLevel: number) => ({
      replicaId: -1,
      isolationLevel,
      topics: [{ name: 'ledger', partitions: [{ partitionIndex: 0, timestamp }] }],
    });
    await talk.ask('the end for who reads all', ListOffsets, 5, where(-1, 0));
    await talk.ask('the end for who reads what is committed', ListOffsets, 5, where(-1, 1));
    const list = (step: string, filters: object) =>
      talk.ask(step, ListTransactions, 1, { stateFilters: [], producerIdFilters: [], ...filters });
    await list('all', {});
    await list('by state', { stateFilters: ['Ongoing', 'Strange'] });
    await list('by other states', { stateFilters: ['Empty'] });
    await list('by id', { producerIdFilters: [second.producerId] });
    await list('by another id', { producerIdFilters: [99n] });
    await list('old ones', { durationFilter: 3_600_000 });
    await talk.ask('another begins meanwhile', InitProducerId, 4, init('tx'));
    await isOver(talk, 'tx');
    await describe('aborted for it', 'tx');
    await talk.ask('and begins', InitProducerId, 4, init('tx'));
    await talk.ask('who was there commits', EndTxn, 3, { transactionalId: 'tx', ...second, committed: true });
  },
};

/** Commits and aborts, and what readers see of them. */
export const endingTransactions: Conversation = {
  name: 'ending-transactions',
  async hold(talk) {
    await makeTopic(talk, 'ledger', {}, 2);
    const producer = await begin(talk, 'tx');
    const end = (committed: boolean) => ({ transactionalId: 'tx', ...producer, committed });
    const partitions = add('tx', producer, [{ name: 'ledger', partitions: [0] }]);
    for (const committed of [true, false])
      await talk.ask(`nothing to end ${committed}`, EndTxn, 3, end(committed));
    const read = async (step: string) => {
      for (const isolationLevel of [0, 1]) {
        await talk.ask(
          `${step}, isolation ${isolationLevel}`,
          Fetch,
          11,
          {
            maxWaitMs: 0,
            minBytes: 0,
            isolationLevel,
            topics: [
              { topic: 'ledger', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 100_000 }] },
            ],
            forgottenTopicsData: [],
          },
          { mask: ['records'] },
        );
      }
    };
    let sequence = 0;
    for (const committed of [true, false]) {
      await talk.ask(`partitions ${committed}`, AddPartitionsToTxn, 3, partitions);
      await talk.ask(`records ${committed}`, Produce, 9, inTransaction('ledger', producer, sequence++));
      await read(`before ${committed}`);
      await talk.ask(`the end ${committed}`, EndTxn, 3, end(committed));
      await isOver(talk, 'tx');
      await talk.ask(`the end again ${committed}`, EndTxn, 3, end(committed));
      await talk.ask(`another end ${committed}`, EndTxn, 3, end(!committed));
      await read(`after ${committed}`);
    }
    for (const version of [0, 1, 2, 3, 4]) {
      const old = { ...end(true), producerEpoch: producer.producerEpoch + 1 };
      await talk.ask(`of another epoch ${version}`, EndTxn, version, old);
    }
    await talk.ask('of another id', EndTxn, 3, { ...end(true), producerId: 99n });
    await talk.ask('of nobody', EndTxn, 3, { ...end(true), transactionalId: 'nobody' });
    await talk.ask('of no name', EndTxn, 3, { ...end(true), transactionalId: '' });
    const marker = (
      producerId: bigint,
      producerEpoch: number,
      coordinatorEpoch: number,
      topic = 'ledger',
    ) => ({
      markers: [
        {
          ...{ producerId, producerEpoch, coordinatorEpoch, transactionResult: true },
          topics: [{ name: topic, partitionIndexes: [0, 9] }],
        },
      ],
    });
    await talk.ask('a marker', WriteTxnMarkers, 1, marker(500n, 3, 5));
    await talk.ask('a marker of an old epoch', WriteTxnMarkers, 1, marker(500n, 2, 5));
    await talk.ask('a marker of an old coordinator', WriteTxnMarkers, 1, marker(500n, 3, 4));
    await talk.ask('a marker for nowhere', WriteTxnMarkers, 0, marker(500n, 3, 5, 'nowhere'));
    await talk.ask('no markers', WriteTxnMarkers, 1, { markers: [] });
    const ofProducer = { producerId: 501n, producerEpoch: 0, coordinatorEpoch: 0, transactionResult: true };
    await talk.ask('several markers of one producer', WriteTxnMarkers, 1, {
      markers: [0, 9, 0].map((index) => ({
        ...ofProducer,
        topics: [{ name: 'ledger', partitionIndexes: [index] }],
      })),
    });
  },
};

/** Offsets of groups that take effect with a commit. */
export const transactionalOffsets: Conversation = {
  name: 'transactional-offsets',
  async hold(talk) {
    await makeTopic(talk, 'ledger', {}, 2);
    const group = { key: 'readers', keyType: 0 };
    await talk.until(FindCoordinator, 2, group, ({ errorCode }) => errorCode === ErrorCode.NONE);
    const producer = await begin(talk, 'tx');
    const own = { transactionalId: 'tx', ...producer };
    const commit = (committedOffset: number, more: object = {}) => ({
      ...own,
      groupId: 'readers',
      topics: [
        {
          name: 'ledger',
          partitions: [0, 9].map((partitionIndex) => ({
            partitionIndex,
            committedOffset,
            committedMetadata: 'm',
          })),
        },
      ],
      ...more,
    });
    const fetch = async (step: string) => {
      for (const requireStable of [false, true]) {
        await talk.ask(`${step}, stable ${requireStable}`, OffsetFetch, 7, {
          groupId: 'readers',
          topics: [{ name: 'ledger', partitionIndexes: [0] }],
          requireStable,
        });
      }
    };
    for (const version of [0, 3, 4])
      await talk.ask(`offsets before ${version}`, TxnOffsetCommit, version, commit(1));
    for (const committed of [false, true]) {
      await talk.ask(`the group ${committed}`, AddOffsetsToTxn, 3, { ...own, groupId: 'readers' });
      await talk.ask(`offsets ${committed}`, TxnOffsetCommit, 3, commit(committed ? 7 : 5));
      await fetch(`before the end ${committed}`);
      await talk.ask(`the end ${committed}`, EndTxn, 3, { ...own, committed });
      await isOver(talk, 'tx');
      await fetch(`after the end ${committed}`);
    }
    const fenced = { ...own, producerEpoch: producer.producerEpoch + 1, groupId: 'readers' };
    for (const version of [0, 1, 2, 3])
      await talk.ask(`another epoch ${version}`, AddOffsetsToTxn, version, fenced);
    await talk.ask('the group once more', AddOffsetsToTxn, 3, { ...own, groupId: 'readers' });
    await talk.ask(
      'a member that is none',
      TxnOffsetCommit,
      3,
      commit(9, { memberId: 'me', generationId: 3 }),
    );
    await talk.ask('a generation that is none', TxnOffsetCommit, 3, commit(9, { generationId: 3 }));
    await talk.ask('no group', TxnOffsetCommit, 3, commit(9, { groupId: '' }));
  },
};
